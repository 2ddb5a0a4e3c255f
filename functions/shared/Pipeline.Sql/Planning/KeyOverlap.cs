namespace Pipeline.Sql;

/// <summary>The key column of a table that tasks split, and that of a table which they join it with.</summary>
internal sealed record KeyPair(string SplitTable, string SplitKey, string Table, string Key);

/// <summary>How much of the second table of a <see cref="KeyPair"/> has keys in the ranges of the first, by their statistics.</summary>
/// <param name="Copies">How often all splits together overlap it: about 1 if both tables are in the order of their keys.</param>
/// <param name="MaxShare">The largest share of it that one row group of the first table overlaps.</param>
internal sealed record KeyOverlap(double Copies, double MaxShare);
