using System.Data.Common;
using System.Globalization;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>What a task of an evaluation has counted.</summary>
/// <param name="Rows">The rows that have a label and a prediction of every version.</param>
/// <param name="Unlabelled">The rows whose label is missing, or a class that no version knows.</param>
/// <param name="Unscored">For each version, the labelled rows that it has no prediction for.</param>
/// <param name="Drift">For each version, the unusual values of its inputs.</param>
internal sealed record EvaluationCounts(long Rows, long Unlabelled, IReadOnlyList<int> Unscored, IReadOnlyList<DriftCounts> Drift)
{
    public static string NameOf(int task) => $"counts-{task}";
}

/// <summary>Scores a task's test rows with every version, as a scoring job would, and stores the predictions.</summary>
internal sealed class EvaluationScorer(ModelRuntime runtime, ParquetFetcher fetcher, JobPlans plans, IObjectStore store, TimeProvider time)
{
    public async Task ScoreAsync(EvaluationPlan plan, JobRun run, int task, CancellationToken ct)
    {
        using var folder = TaskFolder.Create();
        var labels = new List<double>();
        var paths = new List<string>();
        foreach (var file in plan.Tasks[task])
        {
            paths.Add(folder.File($"{paths.Count}.parquet"));
            await SelectAsync(plan, file, paths[^1], ct);
            labels.AddRange(await ReadLabelsAsync(plan, paths[^1], ct));
            plan.CheckSize(labels.Count);
        }
        var versions = new List<(TestPredictions Predictions, DriftCounts Drift)>();
        foreach (var model in plan.Models)
            versions.Add(await PredictAsync(plan, await runtime.LoadAsync(model.Name, model.Version, ct), paths, ct));

        var labelled = Enumerable.Range(0, labels.Count).Where(row => float.IsFinite((float)labels[row])).ToList();
        var common = labelled.FindAll(row => versions.TrueForAll(version => version.Predictions.Chosen[row] != TestPredictions.None));
        foreach (var (index, version) in versions.Index())
        {
            using var content = new MemoryStream(version.Predictions.ToBytes(common, labels));
            await store.WriteAsync(JobFiles.Container, EvaluationPlan.PredictionsPath(run, task, index), content, WriteCondition.None, ct);
        }
        var unscored = versions.ConvertAll(version => labelled.Count(row => version.Predictions.Chosen[row] == TestPredictions.None));
        var counts = new EvaluationCounts(common.Count, labels.Count - labelled.Count, unscored, versions.ConvertAll(one => one.Drift));
        await plans.WriteAsync(run, counts, ct, EvaluationCounts.NameOf(task));
    }

    private async Task<(TestPredictions, DriftCounts)> PredictAsync(
        EvaluationPlan plan, LoadedModel model, List<string> paths, CancellationToken ct)
    {
        var predictions = new TestPredictions(plan.Label);
        var drift = DriftCounts.Empty;
        using var session = new ScoringSession(model, plan.Columns, time);
        foreach (var path in paths)
        {
            var before = predictions.Chosen.Count;
            await session.PredictAsync(path, () => predictions.Truncate(before), batch => predictions.Add(model.Document, batch), ct);
            drift = drift.Add(session.Drift ?? DriftCounts.Empty);
        }
        return (predictions, drift);
    }

    // Writes the test rows of a file to a local one.
    private async Task SelectAsync(EvaluationPlan plan, DataFile file, string path, CancellationToken ct)
    {
        var source = plan.Source;
        using var folder = TaskFolder.Create();
        var slice = new ParquetSlice(DatasetFolders.Container, file.Path, file.ETag, source.Stored(), file.RowGroups)
        {
            Deletes = file.Deletes,
        };
        var local = await fetcher.FetchAsync(slice, folder, ct);
        using var session = DuckDbSession.Rent(new DuckDbSessionOptions { TempDirectory = folder.Path }, time);
        session.AddTable(source.ReadSchema(), [local.ToFile(source.PartitionColumns, file.Partition)]);
        session.Confine(path);
        await session.WriteResultAsync(source.Sql, plan.Columns, path, "snappy", [], ct);
        await fetcher.EnsureUnchangedAsync(slice, local, ct);
    }

    private async Task<List<double>> ReadLabelsAsync(EvaluationPlan plan, string path, CancellationToken ct)
    {
        using var session = DuckDbSession.Rent(time: time);
        session.AddTable(new TableSchema("labels", [plan.Columns[^1]]), [new ParquetFile(path)]);
        session.Confine();
        return await session.RunAsync("SELECT * FROM labels", rows => ReadLabels(rows, plan.Label), ct);
    }

    // The quantity, or the index of the class; NaN for neither.
    private static List<double> ReadLabels(DbDataReader rows, LabelSpec label)
    {
        var classes = label.Classes.Index().ToDictionary(one => one.Item, one => (double)one.Index);
        var labels = new List<double>();
        while (rows.Read())
        {
            if (rows.IsDBNull(0))
                labels.Add(double.NaN);
            else if (classes.Count == 0)
                labels.Add(rows.GetDouble(0));
            else
                labels.Add(classes.GetValueOrDefault(Convert.ToString(rows.GetValue(0), CultureInfo.InvariantCulture)!, double.NaN));
        }
        return labels;
    }
}
