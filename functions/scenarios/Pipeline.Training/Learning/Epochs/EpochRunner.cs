using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>Tests the network at the end of an epoch, and judges whether it still gets better.</summary>
public sealed class EpochRunner(TrainingWorkspace workspace, TrainingBlobs state, RoundRunner rounds, SampleStore samples, WarmWorkers warm, IObjectStore store)
{
    // A loss that has grown by this much will not come back.
    private const double Hopeless = 1_000;

    /// <summary>Tests on a worker's share of the validation data, and leaves the predictions. The first worker also leaves the weights.</summary>
    public async Task<RoundReport> TestAsync(EpochTask task, CancellationToken cancellationToken)
    {
        var (job, meter, run) = (await workspace.OpenAsync(task.At.Run, cancellationToken), new Meter(), task.At.Run);
        var worker = warm.Take(task.At) ?? new WarmWorker();
        try
        {
            var replica = await rounds.BringToAsync(job, worker, task.At, task.At.Round, meter, cancellationToken);
            var (low, high) = RoundTask.Slices(task.At.Worker, task.Testers, job.Index.Validation.Count);
            var writes = new List<Task>();
            for (var part = low; part < high; part++)
            {
                var parts = new List<Predictions>();
                await foreach (var shard in ValidationAsync(job, worker, part, cancellationToken))
                    parts.Add(meter.Compute(() => Predict(job, replica, shard, cancellationToken)));
                var predictions = parts is [var only] ? only : Predictions.Join(parts);
                writes.Add(state.WriteAsync(run.Predictions(task.Epoch, part), predictions.ToBytes(), cancellationToken));
            }
            if (task.At.Worker == 0)
                writes.Add(state.WriteAsync(run.EpochState(task.Epoch), replica.ToCheckpoint(withOptimizer: false), cancellationToken));
            await Task.WhenAll(writes);
            warm.Return(run, task.At.Worker, worker);
            return meter.Report;
        }
        catch
        {
            worker.Dispose();
            throw;
        }
    }

    /// <summary>Measures all predictions of an epoch.</summary>
    /// <exception cref="TrainingException">The training diverges.</exception>
    public async Task<EpochReport> CloseAsync(EpochEnd end, CancellationToken cancellationToken)
    {
        var job = await workspace.OpenAsync(end.Run, cancellationToken);
        var predictions = await ReadPredictionsAsync(job, end.Epoch, cancellationToken);
        var before = end.Epoch > 1 ? await ReadReportAsync(end.Run, end.Epoch - 1, cancellationToken) : null;
        var (loss, trainLoss) = (predictions.Loss / predictions.Count, end.Loss / Math.Max(1, end.Samples));
        if (!double.IsFinite(loss))
            throw Diverged(job, end.Epoch, string.Create(CultureInfo.InvariantCulture, $"a validation loss of {loss}"));
        if (before is not null && trainLoss > Hopeless * Math.Max(before.TrainLoss, 1e-3))
            throw Diverged(job, end.Epoch, string.Create(CultureInfo.InvariantCulture, $"a loss of {trainLoss:0.###}, after {before.TrainLoss:0.###}"));

        var report = Evaluate(job.Spec, end.Epoch, predictions, before) with
        {
            TrainLoss = trainLoss,
            LearningRate = job.RateAt(end.Round - 1),
            Samples = end.Samples,
            Seconds = end.Seconds,
            Bytes = end.Bytes,
        };
        await store.WriteAsync(JobFiles.Container, end.Run.EpochReport(end.Epoch), new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(report, StoredJson.Options)), WriteCondition.None, cancellationToken);
        // The best epoch is kept, and this one, which may be the last.
        if (before is not null)
        {
            foreach (var old in new[] { end.Epoch - 1, before.Best }.Where(e => e != report.Best && e != end.Epoch).Distinct())
                await RemoveAsync(job, old, cancellationToken);
        }
        return report;
    }

    /// <summary>The part of a report that follows from the validation rows: the metrics, the best epoch, and whether to stop.</summary>
    internal static EpochReport Evaluate(TrainingSpec spec, int epoch, Predictions predictions, EpochReport? before)
    {
        var loss = predictions.Loss / predictions.Count;
        var metrics = spec.Metrics.ToDictionary(m => m, m => Metrics.Of(m, predictions));
        var monitored = spec.Stopping?.Metric ?? "loss";
        var value = monitored == "loss" ? loss : metrics[monitored];
        var report = new EpochReport(epoch, 0, loss, metrics, 0, 0, 0, 0, Best: epoch, BestValue: value, Stop: false);
        var sign = Metrics.GreaterIsBetter(monitored) ? 1 : -1;
        if (before is null || sign * (value - before.BestValue) > (spec.Stopping?.MinimumChange ?? 0))
            return report;
        return report with { Best = before.Best, BestValue = before.BestValue, Stop = epoch - before.Best >= spec.Stopping?.Patience };
    }

    /// <summary>The reports up to an epoch, in order. Trees have them for some rounds only.</summary>
    internal async Task<List<EpochReport>> ReadReportsAsync(TrainingJob job, int last, CancellationToken cancellationToken)
    {
        var numbers = job.Spec.Model.IsEstimator ? await ReportedAsync(job.Run, cancellationToken) : Enumerable.Range(1, last);
        var wanted = numbers.Where(epoch => epoch <= last).ToList();
        return [.. await Concurrent.SelectAsync(wanted, epoch => ReadReportAsync(job.Run, epoch, cancellationToken), cancellationToken)];
    }

    /// <summary>The report of an epoch.</summary>
    internal Task<EpochReport> ReadReportAsync(JobRun run, int epoch, CancellationToken cancellationToken) =>
        store.ReadJsonAsync<EpochReport>(JobFiles.Container, run.EpochReport(epoch), StoredJson.Options, cancellationToken);

    /// <summary>The report of the last epoch that a run has ended; null before the first.</summary>
    internal async Task<EpochReport?> LastReportAsync(JobRun run, CancellationToken cancellationToken)
    {
        var reported = await ReportedAsync(run, cancellationToken);
        return reported.Count == 0 ? null : await ReadReportAsync(run, reported.Max, cancellationToken);
    }

    private async Task<SortedSet<int>> ReportedAsync(JobRun run, CancellationToken cancellationToken)
    {
        var reported = new SortedSet<int>();
        await foreach (var blob in store.ListAsync(JobFiles.Container, run.Epochs, cancellationToken))
        {
            if (blob.Path.EndsWith(".json", StringComparison.Ordinal) && int.TryParse(Path.GetFileNameWithoutExtension(blob.Path), NumberStyles.None, CultureInfo.InvariantCulture, out var epoch))
                reported.Add(epoch);
        }
        return reported;
    }

    /// <summary>All predictions of an epoch, in the order of the validation data.</summary>
    internal async Task<Predictions> ReadPredictionsAsync(TrainingJob job, int epoch, CancellationToken cancellationToken)
    {
        var parts = Enumerable.Range(0, job.Spec.Model.IsEstimator ? 1 : job.Index.Validation.Count);
        var files = await Task.WhenAll(
            parts.Select(part => store.ReadAllAsync(JobFiles.Container, job.Run.Predictions(epoch, part), cancellationToken)));
        return Predictions.Join(Array.ConvertAll(files, Predictions.FromBytes));
    }

    /// <summary>What a network says of samples, with its loss.</summary>
    internal static Predictions Predict(TrainingJob job, Replica replica, Samples shard, CancellationToken cancellationToken)
    {
        var values = new List<float>();
        var (targets, loss) = (new List<float>(), 0.0);
        foreach (var (outputs, wanted) in replica.Predict(job.Batches, shard, cancellationToken))
        {
            loss += Losses.Sum(job.Spec, outputs, wanted, job.Network.Program);
            values.AddRange(outputs);
            targets.AddRange(wanted);
        }
        return Predictions.Of(job.Spec.Loss, job.Spec.Outputs(), [.. targets], [.. values], job.Index.Scaling, loss);
    }

    private async IAsyncEnumerable<Samples> ValidationAsync(
        TrainingJob job, WarmWorker worker, int part, [EnumeratorCancellation] CancellationToken ct)
    {
        if (job.Plan.IsStreamed)
        {
            foreach (var piece in job.Index.Validation[part].Pieces)
                yield return await samples.LoadAsync(job, piece, ct);
            yield break;
        }
        if (!worker.Validation.ContainsKey(part))
            worker.Validation[part] = await samples.LoadAsync(job.Plan, job.Run, job.Index.Validation[part], ct);
        yield return worker.Validation[part];
    }

    private Task RemoveAsync(TrainingJob job, int epoch, CancellationToken ct) => Task.WhenAll(job.Index.Validation
        .Select((_, part) => job.Run.Predictions(epoch, part)).Append(job.Run.EpochState(epoch)).Select(one => state.DeleteAsync(one, ct)));

    private static TrainingException Diverged(TrainingJob job, int epoch, string what) => new(
        $"Training diverged: epoch {epoch} has {what}.",
        $"Lower optimizer.learningRate (currently {job.Spec.Optimizer.LearningRate.ToString(CultureInfo.InvariantCulture)}), set clipNorm, "
            + "or warm up with schedule.warmupEpochs.");
}
