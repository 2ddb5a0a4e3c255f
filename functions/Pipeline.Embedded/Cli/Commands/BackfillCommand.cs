using System.CommandLine;
using System.Text.Json;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Embedded.Cli.Uploads;
using Pipeline.Jobs;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>backfill SPEC</c>: runs a spec for each date of a range.</summary>
internal sealed class BackfillCommand : Verb
{
    private readonly Argument<string> _spec =
        new("SPEC") { Description = "Job spec file, - for standard input, or the name of a schedule" };
    private readonly Option<DateOnly?> _from = Date("--from", "The first date that {today} stands for");
    private readonly Option<DateOnly?> _to = Date("--to", "The last date, inclusive");
    private readonly Option<string[]> _set = CommonArguments.Set();
    private readonly Option<int?> _parallel = CommonArguments.Number("--parallel", "N",
        "Run up to N dates at once; by default they run in order, and a failure stops the rest", 1, WorkflowSpec.MaxParallelSteps);
    private readonly Option<bool> _rerun = new("--rerun") { Description = "Also run dates that were backfilled before" };
    private readonly Option<bool> _noWait = new("--no-wait") { Description = "Print the job ID without waiting for the runs" };

    public BackfillCommand()
        : base("backfill", "Run a spec or a schedule for each date of a range; repeat the command to continue after a failure")
    {
        Arguments.Add(_spec);
        foreach (var option in new Option[] { _from, _to, _set, _parallel, _rerun, _noWait })
            Options.Add(option);
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
        [("backfill daily.json --from 2026-11-01 --to 2026-11-30", "run a spec for each day of November, in order")];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var (argument, parameters) = (parsed.GetRequiredValue(_spec), QueryFile.Parameters(parsed.GetValue(_set)));
        var range = new BackfillRange(
            parsed.GetValue(_from)!.Value, parsed.GetValue(_to)!.Value, parsed.GetValue(_parallel) ?? 1, parsed.GetValue(_rerun));
        var isSchedule = JobId.Fault(argument) is null && Path.GetFullPath(argument, context.Environment.WorkingFolder) is var path
            && !File.Exists(path) && !SqlProject.Is(path);
        if (isSchedule && parameters.Count > 0)
            throw new CliException(CliFault.Usage($"--set only applies to spec files, and there is no file {argument}."));
        var spec = isSchedule ? null : await SpecFile.ReadAsync(argument, context, parameters);
        spec?.Expect(stream: false);

        await using var app = await context.ConnectAsync(startsPrograms: true);
        if (spec is not null)
        {
            await TorchDownload.EnsureAsync(context, app, spec);
            spec = await NearbyData.UploadMissingAsync(context, app.Client, spec);
        }
        var json = spec?.Json
            ?? JsonSerializer.SerializeToUtf8Bytes((await app.Client.GetScheduleAsync(argument, context.Interrupted)).Spec);
        context.Interrupted.ThrowIfCancellationRequested();
        var accepted = await app.Client.BackfillAsync(json, range, CancellationToken.None);
        if (parsed.GetValue(_noWait))
        {
            await StartedJob.ShowAsync(context, app, accepted, wait: false);
            return;
        }
        if ((await app.Client.GetJobAsync(accepted.Id, CancellationToken.None)) is { Status: JobStatus.Completed })
            context.Note("These dates have been backfilled already; --rerun runs them again.");
        var job = await JobRunner.WaitOrCancelAsync(context, app, accepted.Id);
        JobText.Answer(context, job);
        await WorkflowText.ShowAsync(context, app.Client, job);
    }

    private static Option<DateOnly?> Date(string name, string description) => new(name)
    {
        Description = description,
        HelpName = "DATE",
        Required = true,
        CustomParser = result =>
        {
            var date = BackfillSpec.Date(result.Tokens[0].Value);
            if (date is null)
                result.AddError($"{name} must be a date such as 2026-11-01; got '{result.Tokens[0].Value}'.");
            return date;
        },
    };
}
