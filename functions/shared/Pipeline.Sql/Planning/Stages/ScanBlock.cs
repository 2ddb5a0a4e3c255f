using System.Text.Json.Serialization;

namespace Pipeline.Sql;

/// <summary>
/// A stage with any number of tasks. Each runs <see cref="PartialSql"/> over its split of one table, under that table's own name, or
/// over one partition of the <see cref="Shuffled"/> outputs of earlier stages; partials merge in any tree that keeps the order of tasks.
/// </summary>
/// <param name="Name">The name under which merges and later steps read this block's partials.</param>
/// <param name="Kind">What the partials are.</param>
/// <param name="PartialSql">Rows of the large table to one partial.</param>
/// <param name="MergeSql">
/// Reads any number of partials as table <paramref name="Name"/> (see <see cref="StageInputs"/>) and gives one partial of the same columns. Associative.
/// Later steps read merged or unmerged partials alike, so merging is optional: it only bounds what the last step reads.
/// </param>
/// <param name="Columns">The columns of a partial, with exact types.</param>
/// <param name="Large">What is read of the large table.</param>
/// <param name="Inputs">Names of the small tables and derived tables that <paramref name="PartialSql"/> reads whole.</param>
/// <param name="Description">For people: keys, aggregates, filters, one line each.</param>
public sealed record ScanBlock(
    string Name,
    ScanBlockKind Kind,
    string PartialSql,
    string MergeSql,
    IReadOnlyList<ColumnSchema> Columns,
    TableRead Large,
    IReadOnlyList<string> Inputs,
    IReadOnlyList<string> Description)
{
    /// <summary>Whether merged partials are smaller than what they were merged from. If not, merging only costs time.</summary>
    public bool MergeShrinks { get; init; } = Kind != ScanBlockKind.Rows;

    /// <summary>Whether its output is only an input of other stages, even where that of other blocks is the result.</summary>
    [JsonInclude]
    internal bool IsIntermediate { get; init; }

    /// <summary>Whether its rows have random values, so that a task which runs again emits others.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool IsRandom { get; init; }

    /// <summary>For a LIMIT without an order, how many rows of its first tasks make the others needless; otherwise null.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal long? EnoughRows { get; init; }

    /// <summary>Another form of <see cref="PartialSql"/> for tasks whose keys hardly repeat; null if there is none.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal UnaggregatedRows? Unaggregated { get; init; }

    /// <summary>What prunes the files of <see cref="Large"/> once earlier stages have run.</summary>
    [JsonInclude]
    internal IReadOnlyList<RuntimeFilter> RuntimeFilters { get; init; } = [];

    /// <summary>The tables that its tasks read as far as their keys overlap those of their splits; null for none.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyList<ColocatedTable>? Colocated { get; init; }

    /// <summary>The condition of the partials of some groups; null where the block makes none.</summary>
    /// <param name="number">Which part of the groups.</param>
    /// <param name="of">How many parts there are.</param>
    internal string? PartOf(int number, int of) => Columns.Where((c, i) => Kind == ScanBlockKind.Aggregate && c.Name == SplitNames.Group(i)).Select(c => c.Name).ToList() is { Count: > 0 } groups
        ? $"hash({string.Join(", ", groups)}) % 65536 * {SqlText.Number(of)} // 65536 = {SqlText.Number(number)}" : null;

    /// <summary>The place of a partial's row in the order of the SELECT, as an expression whose values compare like the rows; null where it has no order, or another step is needed for it.</summary>
    public string? Place { get; init; }

    /// <summary>The tables that are dealt out by a key, the large one first, so that each task reads one partition of them; none where tasks share out the rows of the large table as they come.</summary>
    public IReadOnlyList<ShuffledTable> Shuffled { get; init; } = [];
}
