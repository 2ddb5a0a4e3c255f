using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Finds the lineage of what a job writes or exports.</summary>
internal static class OutputSources
{
    /// <summary>The sources; null if the job has only a result.</summary>
    /// <param name="spec">The job's spec.</param>
    /// <param name="open">The tables and views in it.</param>
    /// <param name="plan">Its plan.</param>
    public static IReadOnlyList<DataSource>? Of(BatchSpec spec, IEnumerable<OpenTable> open, BatchPlan plan)
    {
        if (plan.Output is null && spec is { Export: null, Sink: null }) return null;
        var read = plan.Tables.Select(table => table.Dataset).ToHashSet();
        // These read their target only to keep the rows that do not change.
        if (plan.Output is { } output && (output.Mode == BatchOutputSpec.Change || spec.Statement is Sql.ViewStatement))
            read.Remove(output.Dataset);
        var sources = open.Where(table => table.View is not null || read.Contains(table.Dataset.Name))
            .SelectMany(table => DataSource.Of(spec.DatasetOf(table.Schema.Name), table.Dataset.Metadata)
                .Select(source => source.Via is null ? source with { ReadBy = table.HiddenFrom } : source));
        if (spec.Score is { } score) sources = sources.Append(new DataSource(DataUse.Model(score.Model)));
        return [.. sources.Distinct()];
    }
}
