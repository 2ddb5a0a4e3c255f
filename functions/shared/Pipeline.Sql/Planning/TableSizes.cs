namespace Pipeline.Sql;

/// <summary>How much a query reads of a table.</summary>
/// <param name="Bytes">How many bytes.</param>
/// <param name="Tasks">How many tasks can share them out.</param>
/// <param name="Columns">What the columns take of a part of the table: those with more different values take more.</param>
/// <param name="Rows">How many rows that part has; 0 if that is not known.</param>
public sealed record TableSize(long Bytes, int Tasks, IReadOnlyDictionary<string, long> Columns, long Rows = 0)
{
    private const double UnknownWidth = 4;

    // Of a few thousand different values, each takes less.
    private const int BitsOfFewValues = 12;

    // Of some ten thousand groups, merging takes next to no time.
    private const int BitsOfFewGroups = 16;

    // Sorted numbers that are all different take less than that, but more than a few numbers that are repeated.
    private const int BitsOfRepeated = 2;

    /// <summary>The columns that are stored without a dictionary of their values.</summary>
    public IReadOnlySet<string> Plain { get; init; } = new HashSet<string>();

    /// <summary>Whether a column may have so many different values that sets of them are large.</summary>
    public bool HasManyValues(string column) => IsDiverse(column, BitsOfFewValues);

    /// <summary>Whether a column may make so many groups that one task should not merge all.</summary>
    public bool HasManyGroups(string column) => IsDiverse(column, BitsOfFewGroups);

    /// <summary>Upper bounds of the number of distinct values of some columns, from their minimum and maximum.</summary>
    internal IReadOnlyDictionary<string, double> Ranges { get; init; } = new Dictionary<string, double>();

    /// <summary>The minimum and maximum of some columns.</summary>
    internal IReadOnlyDictionary<string, ValueRange> Bounds { get; init; } = new Dictionary<string, ValueRange>();

    /// <summary>The columns of which most files or row groups have only a narrow range of values.</summary>
    internal IReadOnlySet<string> Clustered { get; init; } = new HashSet<string>();

    /// <summary>How many rows are read in all.</summary>
    internal double TotalRows { get => field > 0 ? field : Math.Max(1, Bytes / UnknownWidth); init; }

    /// <summary>The bytes that a row has in a column.</summary>
    internal double WidthOf(string column) => Rows == 0 ? UnknownWidth : (double)Columns.GetValueOrDefault(column) / Rows;

    /// <summary>
    /// About how many distinct values a column has. Keys are dense as a rule; a dictionary's indexes take as many bits as it needs.
    /// </summary>
    internal double DistinctOf(string column) => Math.Clamp(
        Ranges.TryGetValue(column, out var range) && range <= TotalRows ? range
        : HasManyGroups(column) ? TotalRows : Math.Pow(2, 8 * WidthOf(column)), Math.Min(2, TotalRows), TotalRows);

    private bool IsDiverse(string column, int least) =>
        Rows == 0 || 8.0 * Columns.GetValueOrDefault(column) / Rows is var bits && (bits >= least || (bits >= BitsOfRepeated && Plain.Contains(column)));
}

/// <summary>How much a query reads of its tables, by which the planner chooses between giving a table whole to every task and dealing it out.</summary>
/// <param name="Tables">The tables by name.</param>
/// <param name="FitOneTask">Whether one task can hold all of them in its memory. It then needs less processor time than several that shuffle.</param>
public sealed record TableSizes(IReadOnlyDictionary<string, TableSize> Tables, bool FitOneTask)
{
    /// <summary>To start a task costs about as much as to scan this many bytes.</summary>
    internal const long TaskOverheadBytes = 4 << 20;

    /// <summary>However well Parquet compresses a broadcast row, each task pays this much for it in its hash table.</summary>
    internal const int HashedRowBytes = 4;

    /// <summary>The cost of a shuffled byte over that of a scanned one: it is read, written and read again.</summary>
    internal const int CostOfShuffle = 3;

    private static readonly TableSize s_none = new(0, 0, new Dictionary<string, long>());

    /// <summary>Whether tables and groups are dealt out even if that costs more.</summary>
    public bool AlwaysShuffled { get; init; }

    /// <summary>False where rows can only be gathered and broadcast, as in a stream.</summary>
    internal bool MayShuffle { get; private init; } = true;

    /// <summary>The max bytes of a scan task.</summary>
    internal double TaskBytes { get; init; } = Tables.Values.Select(t => (double)t.Bytes / Math.Max(1, t.Tasks)).Append(1).Max();

    /// <summary>Up to how many bytes one task processes an input that would otherwise be shuffled.</summary>
    internal double OneTaskBytes { get => AlwaysShuffled ? -1 : field; init; } = FitOneTask ? double.PositiveInfinity : 0;

    /// <summary>The max bytes of a broadcast input.</summary>
    internal double BroadcastBytes { get => AlwaysShuffled ? -1 : field > 0 ? field : 2 * TaskBytes; init; }

    /// <summary>The most partitions of a shuffle in one level.</summary>
    internal int MaxDirectPartitions { get; init; } = int.MaxValue;

    /// <summary>The columns of the result by which its dataset is partitioned.</summary>
    internal IReadOnlyList<string> OutputPartitions { get; init; } = [];

    /// <summary>Compares the keys of two tables, if their ranges can tell anything. Null where there are no statistics.</summary>
    internal Func<KeyPair, KeyOverlap?>? KeyOverlaps { get; init; }

    /// <summary>How the result must be spread over tasks; null leaves that to the planner.</summary>
    internal ResultDistribution? Distribution { get; init; }

    /// <summary>Sizes for a caller that has none: one table is split, and all others are small.</summary>
    internal static TableSizes Unmeasured(string large) => new(
        new Dictionary<string, TableSize>(StringComparer.OrdinalIgnoreCase) { [large] = s_none with { Bytes = 1L << 30, Tasks = 100 } },
        true)
    {
        MayShuffle = false,
    };

    /// <summary>Whether tasks split a table.</summary>
    internal bool IsSplit(string table) => AlwaysShuffled || Of(table).Tasks > 1 || Of(table).Bytes > TaskBytes;

    /// <summary>The tables that several tasks can share out, or deal out, largest first.</summary>
    public IEnumerable<string> Large => Tables.Where(t => AlwaysShuffled || t.Value.Tasks > 1).OrderByDescending(t => t.Value.Bytes).Select(t => t.Key);

    /// <summary>The size of a table; nothing for other names.</summary>
    public TableSize Of(string table) => Tables.GetValueOrDefault(table) ?? s_none;

    /// <summary>Whether a column of that name may make so many groups that one task should not merge all.</summary>
    public bool HaveManyGroups(string column) => AlwaysShuffled || Tables.Values.Any(t => t.HasManyGroups(column));

    /// <summary>The same sizes beside those of joined rows, which are about as many as the largest table has.</summary>
    /// <param name="name">The name of the joined rows.</param>
    /// <param name="columns">Their columns, and the tables and columns that these are from.</param>
    public TableSizes WithJoined(string name, IReadOnlyList<(string Name, string Table, string Column)> columns)
    {
        var largest = columns.Select(c => Of(c.Table)).MaxBy(t => t.Bytes)!;
        var joined = largest with { Columns = columns.ToDictionary(c => c.Name, c => Of(c.Table) is var of && of.Rows > 0 ? of.Columns.GetValueOrDefault(c.Column) * largest.Rows / of.Rows : 0) };
        return this with { Tables = new Dictionary<string, TableSize>(Tables, StringComparer.OrdinalIgnoreCase) { [name] = joined } };
    }

    /// <summary>Whether it costs less to deal a table out, together with the large one, than to have every task read all of it.</summary>
    public bool IsShuffled(string table, string large)
    {
        var (other, spread) = (Of(table), Of(large));
        return (AlwaysShuffled && Tables.ContainsKey(table)) || (double)other.Bytes * spread.Tasks > CostOfShuffle * (double)(other.Bytes + spread.Bytes);
    }
}
