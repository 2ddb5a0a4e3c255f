using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Finds the lineage of what a job writes or exports.</summary>
internal static class OutputSources
{
    /// <summary>The sources; null if the job has only a result.</summary>
    /// <param name="job">The job.</param>
    /// <param name="plan">Its plan.</param>
    public static async Task<IReadOnlyList<DataSource>?> FindAsync(LoweredJob job, BatchPlan plan)
    {
        var (query, open, _) = job;
        var spec = query.Spec;
        if (plan.Output is null && spec is { Export: null, Sink: null, Apply: not DistributeSpec }) return null;
        var read = plan.Tables.Select(table => table.Dataset).ToHashSet();
        // These read their target only to keep the rows that do not change.
        if (plan.Output is { } output && (output.Mode == BatchOutputSpec.Change || spec.Statement is ViewStatement))
            read.Remove(output.Dataset);
        var views = open.Where(table => table.View is not null).ToLookup(table => table.Dataset.Name, StringComparer.OrdinalIgnoreCase);
        var named = NamedViews(open).ToList();
        var earlier = query.Tables.Where(table => table.IsPast).ToLookup(table => table.VariantOf, table => table.Dataset);
        var sources = new List<DataSource>();
        foreach (var table in open)
        {
            var name = spec.DatasetOf(table.Schema.Name);
            var isRead = table.View is not null || table.IsPast || read.Contains(table.Dataset.Name);
            var versions = isRead ? earlier[table.Schema.Name].Prepend(table.Dataset) : earlier[table.Schema.Name];
            var isBehindView = ViewDefinition.IsSourceName(table.Schema.Name);
            var through = isBehindView ? await ViewPath.FindAsync(named, name, FindViewAsync) : null;
            // A refresh reads as the view's owner, whoever runs it.
            var owner = query.Statement?.Refresh?.HiddenFromOwner?.GetValueOrDefault(table.Dataset.Name);
            var reader = isBehindView ? owner ?? table.HiddenFrom : null;
            // The sources of a view are among the job's own.
            var own = table.View is null ? versions.SelectMany(version => DataSource.Of(name, version, job.OpenedAt))
                : [new DataSource(DataUse.Dataset(name)) { Revision = 0 }];
            sources.AddRange(own.Select(source => source.Via is null ? source with { ReadBy = reader, Through = through } : source));
        }

        if (spec.Score is { } score) sources.Add(new DataSource(DataUse.Model(score.Model)));
        return [.. sources.Distinct()];

        Task<ViewDefinition?> FindViewAsync(string name) => Task.FromResult(views[name].FirstOrDefault()?.View);
    }

    /// <summary>The plain views that a query names itself.</summary>
    public static IEnumerable<string> NamedViews(IEnumerable<OpenTable> open) =>
        open.Where(table => table.View is not null && !ViewDefinition.IsSourceName(table.Schema.Name)).Select(table => table.Dataset.Name);
}
