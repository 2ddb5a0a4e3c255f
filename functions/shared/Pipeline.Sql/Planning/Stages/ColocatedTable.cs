namespace Pipeline.Sql;

/// <summary>A table of which each task of a scan reads the row groups whose keys overlap those of its split.</summary>
/// <param name="Name">Its name in the stage's SQL.</param>
/// <param name="Read">What is read of it.</param>
/// <param name="Key">Its key column.</param>
/// <param name="SplitKey">That of the table that the tasks split.</param>
internal sealed record ColocatedTable(string Name, TableRead Read, string Key, string SplitKey);
