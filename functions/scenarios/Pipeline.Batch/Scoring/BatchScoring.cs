using System.Text.Json.Serialization;
using Pipeline.Jobs;
using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>How the rows of a result are scored.</summary>
/// <param name="Model">The model, at the version that was planned with.</param>
/// <param name="As">The column of its predictions.</param>
/// <param name="Columns">The columns that it adds.</param>
public sealed record BatchScore(ModelPin Model, string As, IReadOnlyList<ColumnSchema> Columns)
{
    [JsonInclude]
    internal ScoreOptions Options { get; init; } = ScoreOptions.Default;

    /// <inheritdoc cref="IRowScorer.Dropped"/>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyList<string>? Dropped { get; init; }

    /// <summary>The columns of a query's rows once they are scored.</summary>
    internal IReadOnlyList<ColumnSchema> ApplyTo(IEnumerable<ColumnSchema> query) =>
        [.. query.Where(column => Dropped?.Contains(column.Name, StringComparer.OrdinalIgnoreCase) != true), .. Columns];
}

/// <summary>Has a model score the rows of a job's result.</summary>
public sealed class BatchScoring(IRowScorers models)
{
    /// <summary>Null in an app without monitoring.</summary>
    internal IDriftNotifier? Notifier { get; init; }

    /// <summary>The size of tasks that score images, which cost far more than reading their bytes; null for other tasks.</summary>
    internal static long? TaskSizeFor(BatchSpec spec, IReadOnlyList<OpenTable> tables)
    {
        const long MinBytes = 1 << 20;
        const int TasksPerSlot = 4;
        if (spec.Score is null) return null;
        var bytes = tables.Where(table => table.Schema.Columns.Any(column => column.Type == "BLOB")).Sum(table => table.Bytes);
        return bytes == 0 ? null : Math.Clamp(bytes / (TasksPerSlot * spec.Options.ParallelTasks), MinBytes, TaskPacking.LargestShare);
    }

    /// <summary>Finds the model, and makes sure that it fits the rows.</summary>
    /// <param name="score">What the spec says.</param>
    /// <param name="columns">The columns of the query's result.</param>
    /// <param name="faults">Takes what is wrong.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>Null where something is.</returns>
    internal async Task<BatchScore?> PlanAsync(ScoreSpec score, IReadOnlyList<ColumnSchema> columns, List<SpecFault> faults, CancellationToken cancellationToken)
    {
        try
        {
            if (score.Options.OnDrift == ScoreOptions.Notify && Notifier is not { IsConfigured: true })
                throw new SpecException("/onDrift", "The app has no webhook to notify. Set PipelineNotifyWebhook, or use 'fail'.");
            using var scorer = await models.OpenAsync(score, columns, cancellationToken);
            var pin = new ModelPin(score.Model, scorer.Version, scorer.Fingerprint);
            return new BatchScore(pin, score.As, scorer.Columns) { Options = score.Options, Dropped = scorer.Dropped };
        }
        catch (SpecException e)
        {
            faults.AddRange(e.Faults.Select(f => f with { Pointer = $"/score{f.Pointer}" }));
            return null;
        }
    }

    /// <summary>Replaces a file with rows of the query by one with what the model says of them, too.</summary>
    internal async Task<(long RowsOutsideRange, DriftCounts? Drift)> ScoreAsync(
        BatchScore score, IReadOnlyList<ColumnSchema> columns, string file, string compression, CancellationToken cancellationToken)
    {
        var model = score.Model;
        var pinned = new ScoreSpec(model.Model, model.Version, score.As) { Options = score.Options };
        using var scorer = await models.OpenAsync(pinned, columns, cancellationToken);
        if (scorer.Fingerprint != model.Fingerprint)
            throw new SpecException("/score", $"Version {model.Version} of model '{model.Model}' was deleted and replaced after the job was planned.");
        var drift = await scorer.ScoreAndCountAsync(file, file, compression, cancellationToken);
        return (scorer.RowsOutsideRange, drift);
    }
}
