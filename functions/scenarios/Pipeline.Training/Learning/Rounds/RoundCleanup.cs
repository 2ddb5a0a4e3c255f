using System.Globalization;

namespace Pipeline.Training;

/// <summary>
/// Deletes old training state on several instances. A task that is redelivered repeats all its rounds, so nothing is deleted as they
/// pass: the first worker of the next task deletes it.
/// </summary>
internal static class RoundCleanup
{
    /// <summary>Deletes what precedes the checkpoint before the last, on which workers fall back if the last is corrupt.</summary>
    public static async Task RunAsync(TrainingBlobs state, TrainingJob job, RoundTask task, CancellationToken cancellationToken)
    {
        var (run, every) = (job.Run, job.Spec.CheckpointEvery);
        var oldest = ((task.Round / every) - 1) * every;
        // Tasks with a channel have a checkpoint only at their ends.
        if (job.Spec.IsExact && task.Round > 0)
            oldest = (await state.RoundsAsync(run.Checkpoints, cancellationToken)).Where(r => r <= task.Round).SkipLast(1).LastOrDefault();
        if (oldest <= 0)
            return;
        // Checkpoints first, so that none is left without the rounds that follow it.
        await state.RemoveAsync(run.Checkpoints, path => string.CompareOrdinal(path, run.Checkpoint(oldest)) < 0, cancellationToken);
        await state.RemoveAsync(run.Rounds, path => string.CompareOrdinal(path, run.Round(oldest)) < 0, cancellationToken);
        if (job.Spec.Exchange.Encoding == "top-k")
            await state.RemoveAsync(run.AllResiduals, path => RoundOf(path) < oldest - 1, cancellationToken);
    }

    private static int RoundOf(string path) => int.Parse(Path.GetFileNameWithoutExtension(path), CultureInfo.InvariantCulture);
}
