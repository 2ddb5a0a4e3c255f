using System.Globalization;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>Writes the rows of <c>GET /api/jobs/{id}/result</c>: the epochs, or the candidates of a search.</summary>
public sealed class TrainingResults(JobPlans plans, EpochRunner epochs, IObjectStore store, TimeProvider time)
{
    /// <summary>Writes the rows.</summary>
    /// <param name="job">The training whose model is published.</param>
    /// <param name="reports">Its epochs.</param>
    /// <param name="cancellationToken">Stops it.</param>
    internal async Task<(IReadOnlyList<ColumnSchema> Columns, string Path, int Rows, long Bytes)> WriteAsync(TrainingJob job, IReadOnlyList<EpochReport> reports, CancellationToken cancellationToken)
    {
        var metrics = job.Spec.Metrics.Select(m => new ColumnSchema(m.Replace('-', '_'), "DOUBLE"));
        if (job.Run == job.Run.Whole)
        {
            return await WriteAsync(job, "epochs",
                [
                    new("epoch", "INTEGER"), new("train_loss", "DOUBLE"), new("loss", "DOUBLE"), .. metrics,
                    new("learning_rate", "DOUBLE"), new("seconds", "DOUBLE"), new("samples_per_s", "BIGINT"), new("bytes_exchanged", "BIGINT"),
                ],
                [.. reports.Select(r => (IReadOnlyList<string>)
                [
                    SqlText.Number(r.Epoch), Digits(r.TrainLoss, 6), Digits(r.Loss, 6), .. job.Spec.Metrics.Select(m => Digits(r.Metrics[m], 6)),
                    Digits(r.LearningRate, 8), Digits(r.Seconds, 2), SqlText.Number((long)(r.Samples / Math.Max(r.Seconds, 1e-3))), SqlText.Number(r.Bytes),
                ])], cancellationToken);
        }
        var trials = (await plans.ReadAsync<TrainingPlan>(job.Run.Whole, cancellationToken)).Trials!;
        var rows = new List<IReadOnlyList<string>>();
        foreach (var (number, trial) in trials.Index())
        {
            var run = job.Run.Whole.Trial(number);
            var last = await epochs.LastReportAsync(run, cancellationToken);
            var best = last is null || job.Spec.Stopping is null ? last : await epochs.ReadReportAsync(run, last.Best, cancellationToken);
            rows.Add(
            [
                SqlText.Number(number + 1), .. trial.Values.Values.Select(v => SqlText.Literal(v.Trim('"'))), SqlText.Number(last?.Epoch ?? 0),
                best is null ? "NULL" : Digits(best.Loss, 6), .. job.Spec.Metrics.Select(m => best is null ? "NULL" : Digits(best.Metrics[m], 6)), run == job.Run ? "true" : "false",
            ]);
        }
        return await WriteAsync(job, "trials",
            [new("trial", "INTEGER"), .. trials[0].Values.Keys.Select(name => new ColumnSchema(name, "VARCHAR")), new("epochs", "INTEGER"), new("loss", "DOUBLE"), .. metrics, new("chosen", "BOOLEAN")],
            rows, cancellationToken);
    }

    private async Task<(IReadOnlyList<ColumnSchema> Columns, string Path, int Rows, long Bytes)> WriteAsync(
        TrainingJob job, string name, IReadOnlyList<ColumnSchema> columns, List<IReadOnlyList<string>> rows, CancellationToken cancellationToken)
    {
        using var folder = TaskFolder.Create();
        var local = folder.File($"{name}.parquet");
        using (var session = DuckDbSession.Rent(time: time))
        {
            session.Confine(local);
            await session.WriteResultAsync(
                $"SELECT * FROM (VALUES {string.Join(", ", rows.Select(r => $"({string.Join(", ", r)})"))}) AS {name}({string.Join(", ", columns.Select(c => SqlText.Name(c.Name)))})", columns, local, "zstd", [], cancellationToken);
        }
        var path = $"{JobFiles.Result(job.Run.JobId)}{job.Run.Whole.Run}-{name}.parquet";
        await using var content = PortableFile.OpenRead(local);
        var written = await store.WriteAsync(JobFiles.Results, path, content, WriteCondition.None, cancellationToken);
        return (columns, path, rows.Count, written.Length);
    }

    private static string Digits(double value, int digits) => Math.Round(value, digits).ToString("0.############", CultureInfo.InvariantCulture);
}
