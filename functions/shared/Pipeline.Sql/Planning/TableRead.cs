namespace Pipeline.Sql;

/// <summary>What a step reads of a table.</summary>
/// <param name="Table">The name of the table.</param>
/// <param name="Columns">The columns that are needed, in the table's order; may be empty (a bare <c>count(*)</c>).</param>
/// <param name="Filter">Which partitions and row groups can be skipped; null when all are needed.</param>
public sealed record TableRead(string Table, IReadOnlyList<string> Columns, ScanFilter? Filter)
{
    /// <summary>How many of the table's first rows are enough; null if all are needed. It is not stored.</summary>
    internal long? MaxRows { get; init; }

    /// <summary>How many of the row groups that pass the filter are read; null for all. It is not stored.</summary>
    internal int? MaxRowGroups { get; init; }

    /// <summary>The period of the rows that are needed; null for all time. It is not stored.</summary>
    internal PeriodFilter? Period { get; init; }
}
