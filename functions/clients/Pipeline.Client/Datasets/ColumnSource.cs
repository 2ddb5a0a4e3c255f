namespace Pipeline.Sql;

/// <summary>How a column is read from files that store it under a different name.</summary>
/// <param name="Column">The column's name in the files.</param>
/// <param name="Sql">The SQL expression that produces its values.</param>
public sealed record ColumnSource(string Column, string Sql);
