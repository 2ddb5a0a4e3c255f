namespace Pipeline.Tests.Storage.Delta;

/// <summary>Whatever writers do at once, and wherever they die, a reader sees one committed version, and the next writer goes on from there.</summary>
[Trait("Tier", "Full")]
public sealed class TableHistoryTests
{
    public static TheoryData<int> Seeds => TestTier.Seeds(3, gate: 3);

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Change_BySeveralWritersThatDieAnywhere_IsSeenWholeOrNotAtAll(int seed)
    {
        using var history = new TableHistory(seed);

        var steps = TestTier.Count(gate: 100, inLongRun: 300);
        for (var step = 0; step < steps; step++) await history.StepAsync();

        await history.ReadAsync();
        Assert.True(history.Seen.Commits > steps / 3 && history.Seen.Deaths > steps / 30, $"{history.Seen}");
    }
}
