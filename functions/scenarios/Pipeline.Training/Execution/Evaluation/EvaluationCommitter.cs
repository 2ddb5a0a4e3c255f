using System.Globalization;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>Ends an evaluation: computes the metrics, promotes the winner if the spec says so, and writes the result.</summary>
internal sealed class EvaluationCommitter(
    ModelStore models, JobPlans plans, IDataPolicy policy, TrainingBlobs blobs, IObjectStore store, TimeProvider time)
{
    private const string ComparisonName = "comparison";

    public async Task<JobOutput> CommitAsync(EvaluationPlan plan, JobRun run, Owner? owner, CancellationToken ct)
    {
        var counts = new List<EvaluationCounts>();
        for (var task = 0; task < plan.Tasks.Count; task++)
            counts.Add(await plans.ReadAsync<EvaluationCounts>(run, ct, EvaluationCounts.NameOf(task)));
        // Stored, as another attempt no longer finds the predictions.
        var comparison = await plans.FindAsync<Comparison>(run, ComparisonName, ct)
            ?? await plans.WriteAsync(run, await CompareAsync(plan, run, counts, ct), ct, ComparisonName);
        await blobs.RemoveAsync(EvaluationPlan.PredictionsFolder(run), ct);

        var notices = Warnings(plan, comparison, counts).ToList();
        var statistics = new Dictionary<string, long>
        {
            ["testRows"] = counts.Sum(task => task.Rows),
            ["bytesRead"] = plan.Tasks.SelectMany(files => files).Sum(file => file.Bytes),
        };
        // Before the promotion, after which nothing may fail.
        var output = await WriteAsync(plan, run, comparison, statistics, ct);
        await RecordAsync(plan, run, comparison, statistics["testRows"], ct);
        if (plan.Spec.Promote)
        {
            var decision = comparison.Decide(plan.Champion, plan.Promoted is not null, plan.Spec.MinimumChange);
            notices.Insert(0, decision.Summary);
            if (decision.Promote is { } winner)
            {
                await PromoteAsync(plan, run, winner, owner, ct);
                statistics["promoted"] = winner.Version;
            }
        }
        return output with { Statistics = statistics, Warnings = ReadWarnings.Join(null, notices) };
    }

    private async Task<Comparison> CompareAsync(EvaluationPlan plan, JobRun run, List<EvaluationCounts> counts, CancellationToken ct)
    {
        var rows = counts.Sum(task => task.Rows);
        plan.CheckSize(rows);
        if (rows == 0)
        {
            throw new TrainingException($"No test row has both a known value of '{plan.Label.Column}' and a prediction of every version.",
                "Check the condition on rows, and that the label is written as in the training rows.");
        }
        var versions = new List<VersionResult>();
        List<double?>? baseline = null;
        foreach (var (index, model) in plan.Models.Index())
        {
            var parts = AsyncEnumerable.Range(0, plan.Tasks.Count).Select(async (int task, CancellationToken _) =>
                await store.ReadAllAsync(JobFiles.Container, EvaluationPlan.PredictionsPath(run, task, index), ct));
            var predictions = await TestPredictions.ReadAsync(parts, (int)rows, plan.Outputs());
            var metrics = plan.Metrics.Select(metric => Measure(metric, predictions)).ToList();
            if (metrics[0] is null)
            {
                throw new TrainingException(
                    $"The {plan.Metrics[0]} of {model} is undefined: all test rows have the same label, or the model gives no scores.",
                    "Use other rows, or another metric (--metric).");
            }
            versions.Add(new VersionResult(model, metrics, counts.Sum(task => (long)task.Unscored[index])));
            baseline ??= MeasureBaseline(plan, predictions);
        }
        return new Comparison(plan.Metrics[0], versions, baseline!);
    }

    private static List<double?> MeasureBaseline(EvaluationPlan plan, Predictions predictions)
    {
        var prior = new double[predictions.Outputs];
        if (plan.Label.Classes.Count == 0)
        {
            prior[0] = predictions.Origin + predictions.Labels.Average(label => (double)label);
        }
        else
        {
            foreach (var label in predictions.Labels)
                prior[(int)label] += 1.0 / predictions.Count;
        }
        var constant = ModelReview.Baseline(prior, predictions);
        return [.. plan.Metrics.Select(metric => Measure(metric, constant))];
    }

    private static double? Measure(string metric, Predictions predictions)
    {
        var needsScores = metric == "auc" || metric.StartsWith("top-", StringComparison.Ordinal);
        if (needsScores && Array.Exists(predictions.Values, float.IsNaN))
            return null;
        if (metric is "auc" or "r2" && Array.TrueForAll(predictions.Labels, label => label == predictions.Labels[0]))
            return null;
        var value = Metrics.Of(metric, predictions);
        // Without rounding errors and -0, the baseline's r2 is 0.
        return double.IsFinite(value) ? Math.Round(value, 12) + 0.0 : null;
    }

    private static IEnumerable<string> Warnings(EvaluationPlan plan, Comparison comparison, List<EvaluationCounts> counts)
    {
        if (counts.Sum(task => task.Unlabelled) is > 0 and var unlabelled)
            yield return $"Left out {Rows(unlabelled)} whose label is missing or a class that no version knows.";
        foreach (var version in comparison.Versions.Where(version => version.Unscored > 0))
            yield return $"Left out {Rows(version.Unscored)} for all versions, as {version.Model} has no prediction there.";
        foreach (var warning in plan.Warnings)
            yield return warning;
        foreach (var (index, model) in plan.Models.Index())
        {
            var drift = counts.Aggregate(DriftCounts.Empty, (sum, task) => sum.Add(task.Drift[index]));
            foreach (var warning in DriftCounts.WarningsOf(drift.Report(DriftCounts.DefaultTolerance)))
                yield return $"{model}: {warning}";
        }

        static string Rows(long count) => count == 1 ? "1 row" : string.Create(CultureInfo.InvariantCulture, $"{count:N0} rows");
    }

    private async Task RecordAsync(EvaluationPlan plan, JobRun run, Comparison comparison, long rows, CancellationToken ct)
    {
        foreach (var version in comparison.Versions)
        {
            var defined = plan.Metrics.Zip(version.Metrics).Where(metric => metric.Second is not null);
            var metrics = defined.ToDictionary(metric => metric.First, metric => metric.Second!.Value);
            var evaluation = new ModelEvaluation(run.JobId, time.GetUtcNow(), plan.Spec.Dataset, rows, metrics);
            await new ModelEvaluations(store).AddAsync(version.Model.Name, version.Model.Version, evaluation, ct);
        }
    }

    private async Task PromoteAsync(EvaluationPlan plan, JobRun run, ModelReference winner, Owner? owner, CancellationToken ct)
    {
        // Checks the owner's grants again, and tells the audit log that the job does promote a version.
        owner?.ToCaller().Enter();
        await policy.EnsureAsync(plan.Spec.Use(DataFlow.OfJob(run.JobId)) with { Action = "PROMOTE" }, ct);
        await models.EnsureMayPromoteAsync(winner.Name, "/promote", ct);
        if (!await models.TryPromoteAsync(winner.Name, winner.Version, plan.Promoted, ct))
            throw new TrainingException($"Another version of '{winner.Name}' was promoted during the evaluation.", "Evaluate it again.");
    }

    private async Task<JobOutput> WriteAsync(
        EvaluationPlan plan, JobRun run, Comparison comparison, Dictionary<string, long> statistics, CancellationToken ct)
    {
        var metrics = plan.Metrics.Select(metric => new ColumnSchema(metric.Replace('-', '_'), "DOUBLE"));
        List<ColumnSchema> columns = [new("model", "VARCHAR"), .. metrics, new("rows", "BIGINT")];
        var rows = comparison.Ranked().Select(version => Row(version.Model.ToString(), version.Metrics))
            .Append(Row("baseline", comparison.Baseline)).ToList();
        var names = string.Join(", ", columns.Select(column => SqlText.Name(column.Name)));
        using var folder = TaskFolder.Create();
        var local = folder.File("evaluation.parquet");
        using (var session = DuckDbSession.Rent(time: time))
        {
            session.Confine(local);
            var sql = $"SELECT * FROM (VALUES {string.Join(", ", rows)}) AS evaluation({names})";
            await session.WriteResultAsync(sql, columns, local, "zstd", [], ct);
        }
        var path = $"{JobFiles.Result(run.JobId)}{run.Run}-evaluation.parquet";
        await using var content = PortableFile.OpenRead(local);
        var written = await store.WriteAsync(JobFiles.Results, path, content, WriteCondition.None, ct);
        var shown = columns.ConvertAll(column => new ResultColumn(column.Name, column.Type));
        return new JobOutput(shown, JobFiles.Results, [path], 1, rows.Count, written.Length, statistics);

        // Six significant digits: predictions have 32 bits.
        string Row(string model, IReadOnlyList<double?> values)
        {
            var numbers = values.Select(value => value?.ToString("E5", CultureInfo.InvariantCulture) ?? "NULL");
            return $"({SqlText.Literal(model)}, {string.Join(", ", numbers)}, {SqlText.Number(statistics["testRows"])})";
        }
    }
}
