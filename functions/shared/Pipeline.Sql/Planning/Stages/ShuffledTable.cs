using System.Text.Json.Serialization;

namespace Pipeline.Sql;

/// <summary>
/// A table whose rows are dealt out by the hash of a key. Each task of the block that names it reads one partition of it, and the same
/// partition of all others: rows with equal keys meet there.
/// </summary>
/// <param name="Names">The names under which the block reads its partition: several where it reads the table more than once.</param>
/// <param name="Read">What is read of the table itself; or the name of the block whose rows are dealt out.</param>
/// <param name="Sql">Rows of the table, under its own name, to those that are dealt out; the last column is the hash of the key.</param>
/// <param name="Columns">The columns of <paramref name="Sql"/>, but for the last.</param>
/// <param name="Key">The column that holds the key.</param>
public sealed record ShuffledTable(IReadOnlyList<string> Names, TableRead Read, string Sql, IReadOnlyList<ColumnSchema> Columns, string Key)
{
    /// <summary>Those of the names under which a part of a partition will do, if the task reads all of the others.</summary>
    public IReadOnlyList<string> Sliceable { get; init; } = [];

    /// <summary>Whether conditions leave only some of its rows.</summary>
    [JsonIgnore]
    public bool IsFiltered { get; init; }

    /// <summary>Whether readers also see <see cref="SplitNames.Order"/>, the order of the tasks that wrote its rows.</summary>
    [JsonInclude]
    internal bool HasOrder { get; init; }

    /// <summary>A pessimistic estimate of its size, while it is planned.</summary>
    internal long MaxBytes { get; init; }

    /// <summary>The hash of a key that is an expression; null where it is the column.</summary>
    [JsonInclude]
    internal string? ComputedHash { get; init; }

    /// <summary>If rows are partitioned by ranges of an order, the number of those, which stands for the hash; otherwise 0.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal int Ranges { get; init; }

    /// <summary>Whether its writers have <see cref="ScanBlock.Unaggregated"/>.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool MayBeUnaggregated { get; init; }

    /// <summary>What people call the key.</summary>
    public string Title { get; init; } = Key;

    /// <summary>The condition of a part of a partition, with all rows of each of its keys.</summary>
    internal string PartOf(int partitions, int number, int of) =>
        $"({ComputedHash ?? $"hash(CAST({SqlText.Name(Key)} AS {JoinKey.HashedAs(Columns.First(c => c.Name == Key).Type)}))"}"
        + $" // {SqlText.Number(partitions)}) % 65536 * {SqlText.Number(of)} // 65536 = {SqlText.Number(number)}";

    /// <summary>The rows with the number of their partition as the last column.</summary>
    /// <param name="partitions">How many there are.</param>
    /// <param name="pass">Only those partitions whose number leaves this one when divided by <paramref name="passes"/>.</param>
    /// <param name="passes">In how many passes the rows are dealt out.</param>
    /// <param name="rows">What makes the rows, where they are those of a block.</param>
    internal string Deal(int partitions, int pass = 0, int passes = 1, string? rows = null) =>
        (rows is null ? "" : $"WITH {SplitNames.Joined} AS ({rows}) ")
        + $"SELECT * REPLACE ({SplitNames.PartitionNumber} % {SqlText.Number(partitions)} AS {SplitNames.PartitionNumber}) FROM ({Sql})"
        + (passes == 1 ? "" : $" WHERE {SplitNames.PartitionNumber} % {SqlText.Number(partitions)} % {SqlText.Number(passes)} = {SqlText.Number(pass)}");
}
