namespace Pipeline.Jobs;

/// <summary>Writes what happens to an offered task into its job's log, under the name of the task's runner.</summary>
internal sealed class OfferLog(RunnerTaskKinds kinds, IJobObserver? observer = null)
{
    public Task WriteAsync(Offer offer, string text) =>
        WriteAsync(offer, [new RunnerLogLine(kinds.Of(offer.Task.Activity).NameOf(offer.Task.Input), null, text)]);

    public async Task WriteAsync(Offer offer, IEnumerable<RunnerLogLine> lines)
    {
        await using var log = new TaskLog(observer, offer.Task.JobId, offer.Lease?.Runner);
        foreach (var line in lines)
            await log.WriteAsync(line.Task, line.Stream, line.Text);
    }
}
