using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Embedded.Cli.Uploads;
using Pipeline.Jobs;
using Pipeline.Sql;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>plan SPEC</c>: how a job would run.</summary>
internal sealed class PlanCommand : Verb
{
    private readonly Argument<string> _spec = CommonArguments.Spec();
    private readonly Option<string[]> _set = CommonArguments.Set();
    private readonly WorkflowOptions _workflow = new();
    private readonly Option<bool> _cost = new("--cost") { Description = "Also estimate the cost of a run on Azure" };

    public PlanCommand()
        : base("plan", "Show how a job would run: stages, tasks, and what is read and pruned")
    {
        Arguments.Add(_spec);
        Options.Add(_set);
        _workflow.AddTo(this);
        Options.Add(_cost);
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
    [
        ("plan samples/batch/flights-by-month.json", "explain a job without running it"),
        ("plan samples/batch/flights-by-month.json --cost", "estimate what a run costs on Azure"),
    ];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var spec = await SpecFile.ReadAsync(parsed.GetRequiredValue(_spec), context, QueryFile.Parameters(parsed.GetValue(_set)));
        spec.Expect(stream: false);
        spec = _workflow.Apply(spec, parsed);
        await ExplainAsync(context, spec, parsed.GetValue(_cost));
    }

    /// <summary>Shows the plan of a job.</summary>
    internal static async Task ExplainAsync(CliContext context, SpecFile spec, bool withCost = false)
    {
        await using var app = MayDefineStream(spec) ? await context.ConnectAsync() : context.ConnectToData();
        spec = await NearbyData.UploadMissingAsync(context, app.Client, spec with { Updates = DataUpdates.None });
        var plan = await app.Client.PlanAsync(spec.Json, context.Interrupted);
        if (!withCost)
            plan = plan with { Cost = null };
        else if (plan.Cost is null)
            throw new CliException(CliFault.Usage(
                $"--cost only supports batch and scoring jobs, but this spec is of kind '{plan.Kind}'. "
                + "functions/docs/operate/azure-costs.md has formulas for the other kinds."));
        context.Answer(plan, CliJson.Readable.JobPlan, PlanText.WriteCsv, one => PlanText.Write(context.Out, one));
    }

    // To plan a stream, the app needs its hubs.
    private static bool MayDefineStream(SpecFile spec) =>
        spec.Document.ValueKind == JsonValueKind.Object && JobNode.AllIn(JsonObject.Create(spec.Document)!)
            .Any(job => job.Script is not null || job.Statement is { Stream: not null } or ViewStatement { Query: not null });
}
