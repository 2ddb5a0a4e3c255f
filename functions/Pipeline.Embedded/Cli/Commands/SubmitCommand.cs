using System.CommandLine;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Embedded.Cli.Uploads;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>submit SPEC</c>: hands a job in and gives its id, or makes its schedule.</summary>
internal sealed class SubmitCommand : Verb
{
    private readonly Argument<string> _spec = CommonArguments.Spec();
    private readonly Option<string[]> _set = CommonArguments.Set();
    private readonly WorkflowOptions _workflow = new();
    private readonly Option<bool> _replaceData = CommonArguments.ReplaceData();
    private readonly Option<bool> _wait = new("--wait") { Description = "Wait until the job ends; the exit code reflects the outcome" };

    public SubmitCommand()
        : base("submit", "Start a job and print its ID; or create or update its schedule if the spec has one")
    {
        Arguments.Add(_spec);
        Options.Add(_set);
        _workflow.AddTo(this);
        Options.Add(_replaceData);
        Options.Add(_wait);
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
    [
        ("submit query.json --url https://app.example.net --key KEY", "start a job in a remote app"),
    ];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var spec = await SpecFile.ReadAsync(parsed.GetRequiredValue(_spec), context, QueryFile.Parameters(parsed.GetValue(_set)));
        spec.Expect(stream: false);
        spec = _workflow.Apply(spec, parsed);
        if (parsed.GetValue(_replaceData))
            spec = spec with { Updates = DataUpdates.All };
        if (spec.HasSchedule && parsed.GetValue(_wait))
            throw new CliException(
                CliFault.Usage("--wait only applies to jobs, but this spec has a schedule. To run it once now, use 'run SPEC'."));
        await using var app = await context.ConnectAsync(startsPrograms: parsed.GetValue(_wait));
        spec = await NearbyData.UploadMissingAsync(context, app.Client, spec);
        context.Interrupted.ThrowIfCancellationRequested();
        if (spec.HasSchedule)
        {
            ScheduleText.Answer(context, await app.Client.ScheduleAsync(spec.Json, CancellationToken.None));
            if (app.InProcess)
                context.Note("It starts jobs while an app is running: start 'serve'. It then catches up on missed runs.");
            return;
        }
        var accepted = await app.Client.SubmitAsync(spec.Json, CancellationToken.None);
        await StartedJob.ShowAsync(context, app, accepted, parsed.GetValue(_wait));
    }
}
