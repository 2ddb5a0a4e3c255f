using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>Tells the planner how far the keys of two tables overlap, when the first is split as it is planned to be.</summary>
/// <param name="tables">The tables of a query.</param>
/// <param name="splits">Their splits, by name.</param>
internal sealed class ColocationMeter(IReadOnlyList<OpenTable> tables, IReadOnlyDictionary<string, IReadOnlyList<BatchTask>> splits)
{
    // Every task reads the list of the second table's files.
    private const int MaxFiles = 10_000;

    // More splits are measured by a sample.
    private const int MaxSplits = 256;

    // Where a split overlaps more of the second table, that would only be a broadcast.
    private const double MaxMeanShare = 0.75;

    private readonly Dictionary<KeyPair, KeyOverlap?> _known = [];

    /// <summary>Null unless the statistics of both tables have all ranges, and those rule out some of the second.</summary>
    public KeyOverlap? Measure(KeyPair pair) => _known.TryGetValue(pair, out var known) ? known : _known[pair] = Compute(pair);

    private KeyOverlap? Compute(KeyPair pair)
    {
        var (split, tasks, joined) = (Table(pair.SplitTable), splits[pair.SplitTable], Table(pair.Table));
        if (joined.Dataset.Files.Count > MaxFiles || tasks.Count == 0) return null;
        var own = KeyZones.Of(split, pair.SplitKey, tasks.SelectMany(task => task.Files));
        var other = KeyZones.Of(joined, pair.Key, splits[pair.Table].SelectMany(task => task.Files));
        if (!own.AreKnown || !other.AreKnown) return null;
        var sample = tasks.Where((_, i) => i % (1 + (tasks.Count / MaxSplits)) == 0);
        var copies = tasks.Count * sample.Average(task => other.ShareIn(KeyZones.Of(split, pair.SplitKey, task.Files).Ranges));
        return copies <= MaxMeanShare * tasks.Count ? new KeyOverlap(copies, other.MaxShareIn(own)) : null;
    }

    private OpenTable Table(string name) => tables.First(table => SqlNames.Same(table.Schema.Name, name));
}
