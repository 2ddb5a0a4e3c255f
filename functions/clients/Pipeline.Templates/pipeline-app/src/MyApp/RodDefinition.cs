using Pipeline.Api;
using Pipeline.Simulation;

namespace MyApp;

/// <summary>The rod as jobs name it: "program": "rod".</summary>
internal sealed class RodDefinition : ProgramDefinition
{
    public override string Name => "rod";

    public override string Summary => "heat in a rod whose ends are kept cold";

    private static readonly SpecTable Fields = new();
    private static readonly SpecField<int> Cells = Fields.Integer("cells", 1, 1_000_000, 1_000, "Cells along the rod.");

    public override SpecTable Parameters => Fields;

    public override Task<ProgramPlan?> PlanAsync(SpecReader parameters, RunShape run, ProgramInputs inputs, CancellationToken cancellationToken)
    {
        var cells = parameters.Read(Cells);
        return Task.FromResult<ProgramPlan?>(new ProgramPlan(() => new Rod(cells), run.Supersteps(), []));
    }
}
