using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>
/// Recomputes the ranges of one result column that the changed files have values in. The logs' statistics tell those ranges, the files of
/// the sources that they need, and the files of the view that hold them, so planning reads no rows.
/// </summary>
/// <param name="Key">The view's column.</param>
/// <param name="Ranges">Its values that are recomputed.</param>
/// <param name="Sources">The sources, with the files that are needed.</param>
/// <param name="Touched">The view, with the files that are rewritten.</param>
internal sealed record PartialRefresh(
    string Key, KeyRanges Ranges, IReadOnlyDictionary<string, DatasetSnapshot> Sources, DatasetSnapshot Touched)
{
    /// <summary>The name under which the query reads <see cref="Touched"/>.</summary>
    public const string ViewTable = "(view)";

    // Of the cost of a full refresh. Beyond it, filtering and copying outweigh what is saved.
    private const double MaxShare = 0.7;

    // A key that saves so much is not worth improving on.
    private const double GoodShare = 0.05;

    // A wide view would take longer to plan than a better key saves.
    private const int MaxKeys = 16;

    // Rows of the view are read and written.
    private double Cost => Sources.Values.Sum(Rows) + (2 * Rows(Touched));

    /// <summary>A cheap one; null if none costs clearly less than a full refresh.</summary>
    public static async Task<PartialRefresh?> FindAsync(
        IEnumerable<RangeKey> keys, IReadOnlyList<OpenTable> tables, IReadOnlyDictionary<string, SourceChanges> changes,
        DatasetSnapshot view, CancellationToken ct)
    {
        var full = tables.Sum(table => Rows(table.Dataset)) + Rows(view);
        var (best, cost) = ((PartialRefresh?)null, MaxShare * full);
        foreach (var key in keys.Take(MaxKeys).TakeWhile(_ => cost > GoodShare * full))
        {
            var column = view.Columns[key.Position];
            var changed = changes.SelectMany(table =>
                new[] { table.Value.Added, table.Value.Removed }.Select(files => StatisticsOf(files, key.Sources[table.Key])));
            if (await KeyRanges.OfAsync([.. changed], column.Type, ct) is not { } ranges) continue;
            var sources = new Dictionary<string, DatasetSnapshot>();
            foreach (var (name, dataset) in tables.Select(table => (table.Schema.Name, table.Dataset)))
                sources[name] = key.Sources.TryGetValue(name, out var source) ? await PruneAsync(dataset, source, ranges, ct) : dataset;
            var refresh = new PartialRefresh(column.Name, ranges, sources, await PruneAsync(view, new KeySource(column.Name), ranges, ct));
            if (refresh.Cost < cost) (best, cost) = (refresh, refresh.Cost);
        }

        return best;
    }

    /// <summary>The rows that replace the touched files: their own outside the ranges, and those of the query within them.</summary>
    public string Select(string query)
    {
        var names = Touched.Columns.Select(column => SqlText.Name(column.Name)).ToList();
        var casts = Touched.Columns.Zip(names, (column, name) => $"CAST({name} AS {column.Type}) AS {name}");
        var within = Ranges.Contains(SqlText.Name(Key));
        return $"SELECT * FROM {SqlText.Name(ViewTable)} WHERE NOT coalesce({within}, false)\n"
            + $"UNION ALL SELECT {string.Join(", ", casts)} FROM (\n{query}\n) AS q({string.Join(", ", names)}) WHERE {within}";
    }

    // Another engine's log may not count them.
    private static double Rows(DatasetSnapshot dataset) => dataset.Files.Sum(file => (double)(file.Rows ?? file.Object.Length));

    private static async Task<DatasetSnapshot> PruneAsync(DatasetSnapshot dataset, KeySource source, KeyRanges ranges, CancellationToken ct)
    {
        var overlaps = await ranges.OverlapsAsync(StatisticsOf(dataset, source), ct);
        return dataset with { Files = [.. dataset.Files.Where((_, i) => overlaps[i])] };
    }

    private static KeyStatistics StatisticsOf(DatasetSnapshot dataset, KeySource source)
    {
        var column = dataset.Table("t").Columns.First(own => own.Name == source.Column);
        var partition = dataset.PartitionColumns.ToList().FindIndex(name => SqlNames.Same(name, column.Name));
        return new KeyStatistics(source, column.Type, [.. dataset.Files.Select(file =>
            partition < 0 ? DeltaStatistics.Read(file.Statistics, [column]) ?? Of(new(null, null, null))
            : Of(file.Partition[partition] switch
            {
                null => new(null, null, 1),
                "" => new(null, null, null), // Engines differ in whether it is null.
                var value => new(value, value, 0),
            }))]);

        RowGroupStatistics Of(ColumnStatistics known) => new(1, new Dictionary<string, ColumnStatistics> { [column.Name] = known });
    }
}
