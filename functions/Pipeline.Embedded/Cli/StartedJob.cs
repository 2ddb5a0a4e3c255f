using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Jobs;

namespace Pipeline.Embedded.Cli;

/// <summary>Tells of a job that has just been started, and waits for its end where that is wanted.</summary>
internal static class StartedJob
{
    public static async Task ShowAsync(CliContext context, AppConnection app, JobAccepted accepted, bool wait)
    {
        if (wait)
        {
            var ended = await JobRunner.WaitAsync(context, app, accepted.Id);
            JobText.Answer(context, ended);
            await WorkflowText.ShowAsync(context, app.Client, ended);
            await ModelText.NoteAsync(context, app.Client, ended);
            JobText.Warn(context, ended.Output?.Warnings);
            return;
        }
        context.Answer(
            accepted, CliJson.Readable.JobAccepted,
            (writer, job) => CsvText.Write(writer, ["id", "kind"], [job], j => [j.Id, j.Kind]),
            job => context.Out.WriteLine(job.Id));
        if (app.InProcess)
            context.Note("Job accepted. It runs while an app is running: start 'serve', or follow it with 'job ID --watch'.");
    }
}
