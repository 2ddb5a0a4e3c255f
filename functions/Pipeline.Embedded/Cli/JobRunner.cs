using Pipeline.Commands;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Embedded.Cli.Uploads;
using Pipeline.Jobs;

namespace Pipeline.Embedded.Cli;

/// <summary>Follows jobs for the verbs that wait for one.</summary>
internal static class JobRunner
{
    // A job that is asked to stop when the user is already leaving: long enough for any app that lives.
    private static readonly TimeSpan CancelWithin = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan BetweenKeys = TimeSpan.FromMilliseconds(50);

    /// <summary>Does everything from a job's spec to its rows.</summary>
    /// <param name="context">The command.</param>
    /// <param name="spec">The spec.</param>
    /// <param name="target">Where the rows go.</param>
    /// <param name="volunteers">For a grid job: how many volunteers run in this process.</param>
    public static async Task RunAsync(CliContext context, SpecFile spec, ResultOutput.Target target, int? volunteers)
    {
        await using var app = await context.ConnectAsync(startsPrograms: spec.Kind is CommandSpec.Kind or WorkflowSpec.Kind);
        JobVolunteers.Check(context, app, spec, volunteers);
        await TorchDownload.EnsureAsync(context, app, spec);
        spec = await NearbyData.UploadMissingAsync(context, app.Client, spec);
        context.Interrupted.ThrowIfCancellationRequested();

        // Not given up halfway: the job might have started, and nobody would know its id.
        var accepted = await app.Client.SubmitAsync(spec.Json, CancellationToken.None);
        if (volunteers is { } count)
            await new JobVolunteers(context, app, count).WhileAsync(() => WaitOrCancelAsync(context, app, accepted.Id));
        await FinishAsync(context, app, accepted.Id, target);
        if (spec.Steps.Any(step => CommandSteps.WritesFiles(step.Document) && !step.Document.TryGetProperty("inPlace", out _)))
            context.Note($"Save the files of its steps with: result {accepted.Id} --files FOLDER");
    }

    /// <summary>Waits for a job that belongs to this command, and writes its rows.</summary>
    public static async Task FinishAsync(CliContext context, AppConnection app, string id, ResultOutput.Target target)
    {
        var job = await WaitOrCancelAsync(context, app, id);
        var isForPeople = target is { Format: OutputFormat.Table, File: null };
        // The result of DDL is a row of zeros.
        var ddl = isForPeople && job.Output is { RowsAffected: null } output ? output.Summary : null;
        try
        {
            if (ddl is not null) context.Out.WriteLine(Shown.Text(ddl));
            else if (isForPeople && job.Kind == WorkflowSpec.Kind) await target.WriteAsync(new WorkflowRows(app.Client, job.Id));
            else await target.WriteAsync(new JobRows(app.Client, job.Id));
        }
        catch (CliException e) when (e.Fault.ExitCode == ExitCode.Unreachable)
        {
            var advice = $"Job {id} has completed, so do not submit it again. Get its rows with: pipeline result {id} (and the same --url)";
            throw new CliException(e.Fault with { Advice = advice, Job = id }, e);
        }
        await ModelText.NoteAsync(context, app.Client, job);
        JobText.Warn(context, ModelText.MarkDriftWarnings(job.Output));
        if (job.Output?.Statistics.GetValueOrDefault("files") is > 0 and var files && job.Kind == CommandSpec.Kind)
            context.Note($"Save its {Shown.Count(files, "file")} with: result {id} --files FOLDER");
        context.Note(JobText.Summary(job, withResult: ddl is null));
    }

    /// <summary>Waits for a job and shows its progress.</summary>
    /// <exception cref="CliException">It failed, or somebody cancelled it.</exception>
    /// <exception cref="OperationCanceledException">Ctrl-C; the job goes on.</exception>
    public static async Task<JobView> WaitAsync(CliContext context, AppConnection app, string id)
    {
        var job = await context.Progress.ShowAsync(new ProgressStep("Job", Shown.Text(id), null), progress =>
            app.Client.Watcher(context.Time, app.InProcess).WatchAsync(id, seen => progress.Report(ProgressStep.Of(seen)), context.Interrupted));
        if (job.Status != JobStatus.Completed)
            await WorkflowText.NoteAsync(context, app.Client, job);
        return job.Status == JobStatus.Completed ? job : throw new CliException(CliFault.JobFailed(job));
    }

    /// <summary>The same for a job that belongs to this command: Ctrl-C cancels it, unless the user wants it to go on.</summary>
    public static async Task<JobView> WaitOrCancelAsync(CliContext context, AppConnection app, string id)
    {
        try
        {
            return await WaitAsync(context, app, id);
        }
        catch (OperationCanceledException) when (context.Interrupted.IsCancellationRequested)
        {
            if (await LeavesAsync(context, app, id))
                throw new CliException(CliFault.Interrupted(
                    $"Job {id} will continue{(app.InProcess ? " when an app next runs on the folder" : "")}.",
                    $"See: {(app.InProcess ? "serve" : $"job {id} --watch")}") with
                { Job = id });
            context.Note($"Cancelling job {id} (Ctrl-C again quits immediately)");
            throw new CliException(await CancelAsync(app, id));
        }
    }

    // Only somebody at a keyboard can say so.
    private static async Task<bool> LeavesAsync(CliContext context, AppConnection app, string id)
    {
        if (context.Environment.PressedKey is not { } pressed || !context.Error.IsTerminal)
            return false;
        while (pressed() is not null)
        {
            // Pressed before the question.
        }
        context.Error.WriteLine($"Leave job {id} running{(app.InProcess ? ", to resume when an app next runs here" : "")}? y/N (Ctrl-C again quits immediately)");
        while (true)
        {
            if (pressed() is { } key)
                return key is 'y' or 'Y';
            await Task.Delay(BetweenKeys, context.Time);
        }
    }

    private static async Task<CliFault> CancelAsync(AppConnection app, string id)
    {
        using var limit = new CancellationTokenSource(CancelWithin);
        try
        {
            await app.Client.CancelJobAsync(id, limit.Token);
            return CliFault.Interrupted($"Interrupted; job {id} was cancelled.") with { Job = id };
        }
        catch (CliException e) when (e.Fault.ExitCode == ExitCode.Conflict)
        {
            return CliFault.Interrupted($"Interrupted; job {id} had already ended.", $"See: job {id}") with { Job = id };
        }
        catch (Exception e) when (e is CliException or OperationCanceledException)
        {
            return CliFault.Interrupted($"Interrupted; job {id} could not be cancelled and may still be running: {e.Message}",
                $"Try: cancel {id}") with
            { Job = id };
        }
    }
}
