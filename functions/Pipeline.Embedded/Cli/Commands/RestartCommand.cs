using System.CommandLine;
using Pipeline.Embedded.Cli.Programs;
using Pipeline.Embedded.Cli.Uploads;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>restart ID [SPEC]</c>: starts another job with the same or a corrected spec, and gives its id.</summary>
internal sealed class RestartCommand : Verb
{
    private readonly Argument<string> _id = CommonArguments.Id();
    private readonly Argument<string?> _spec = new("SPEC")
    {
        Description = "For a workflow: its corrected spec; changed steps run again, with those after them",
        Arity = ArgumentArity.ZeroOrOne,
    };
    private readonly Option<string[]> _set = CommonArguments.Set();
    private readonly WorkflowOptions _workflow = new();
    private readonly Option<bool> _wait = new("--wait") { Description = "Wait until the job ends; the exit code reflects the outcome" };

    public RestartCommand()
        : base("restart", "Run a job again, as a new job with the same spec; a workflow continues at its failed steps")
    {
        Arguments.Add(_id);
        Arguments.Add(_spec);
        Options.Add(_set);
        _workflow.AddTo(this);
        Options.Add(_wait);
    }

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var id = parsed.GetRequiredValue(_id);
        var parameters = QueryFile.Parameters(parsed.GetValue(_set));
        var spec = parsed.GetValue(_spec) is { } file
            ? _workflow.Apply(await SpecFile.ReadAsync(file, context, parameters), parsed) : null;
        if (spec is null && (parameters.Count > 0 || _workflow.AreIn(parsed)))
            throw new CliException(CliFault.Usage("--set, --select and --prefix apply to a corrected spec. Name it after the job's ID."));
        await using var app = await context.ConnectAsync(startsPrograms: parsed.GetValue(_wait));
        if (spec is not null)
            spec = await NearbyData.UploadMissingAsync(context, app.Client, spec);
        var accepted = spec is null
            ? await new EarlierJobs(context, app.Client).TryRestartAsync(id) ?? await app.Client.RestartAsync(id, context.Interrupted)
            : await app.Client.RestartAsync(id, spec.Json, context.Interrupted);
        await StartedJob.ShowAsync(context, app, accepted, parsed.GetValue(_wait));
    }
}
