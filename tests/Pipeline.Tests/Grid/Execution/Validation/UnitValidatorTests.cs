using System.Text;
using Pipeline.Grid.State;
using Pipeline.Grid.Units;
using Pipeline.Grid.Validation;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Grid.Validation;

/// <summary>A result that arrives after the quorum earns credit only if it agrees with the canonical result.</summary>
public sealed class UnitValidatorTests
{
    [Fact]
    public async Task LateResults_AreComparedWithTheCanonicalResult()
    {
        var verdicts = await JudgeLateResultsAsync(canonical: "49", "49", "50", "no number");

        Assert.Equal([new(1, ValidateState.Valid), new(2, ValidateState.Invalid), new Verdict(3, null)], verdicts);
    }

    [Fact]
    public async Task LateResult_WhoseCanonicalFileIsGone_IsTooLate() =>
        Assert.Equal([new Verdict(1, ValidateState.TooLate)], await JudgeLateResultsAsync(canonical: null, "49"));

    private static async Task<List<Verdict>> JudgeLateResultsAsync(string? canonical, params string[] late)
    {
        var unit = new WorkUnit("job", GridRuns.Unit(7))
        {
            Replicated = true,
            Canonical = 0,
            Results = [Success(0, canonical) with { Validate = ValidateState.Valid }, .. late.Select((text, i) => Success(i + 1, text))],
        };
        var validator = new UnitValidator(new ResultFiles(new MemoryStore(TimeProvider.System)));

        var judgement = await validator.JudgeAsync(new SquareApplication(), new JobRow(GridRuns.Job(), 0), unit, _ => false, default);

        Assert.Equal(0, judgement.Canonical);
        return [.. judgement.Verdicts.OrderBy(verdict => verdict.Ordinal)];
    }

    private static UnitResult Success(int ordinal, string? content) => new(ordinal)
    {
        State = ServerState.Over,
        Outcome = ResultOutcome.Success,
        Content = content is null ? null : Encoding.ASCII.GetBytes(content),
    };
}
