namespace Pipeline.Storage;

/// <summary>The table that COPY INTO loads files into.</summary>
/// <param name="Columns">Its columns.</param>
/// <param name="Known">The types with which they are read.</param>
/// <param name="AddsColumns">Whether it gains the columns that only files have. All rows of all files are read to find them.</param>
internal sealed record LoadTarget(IReadOnlyList<DatasetColumn> Columns, KnownColumns Known, bool AddsColumns)
{
    /// <summary>How the table's files are read.</summary>
    public required LoadOptions Options { get; init; }

    /// <summary>Whether files may lack columns whatever the options say, because the files are loaded already.</summary>
    public bool AllowsMissingColumns { get; init; }

    /// <summary>Whether the file at a mounted path must have every column that has no default.</summary>
    public bool NeedsAllColumns(string path) =>
        !AllowsMissingColumns && Options.For(LoadOptions.FileAt(path)).MissingColumns == LoadPolicy.Reject;

    /// <summary>The error for a file that has not.</summary>
    public static StorageException LacksColumns(string path, IReadOnlyList<string> missing) => new(
        $"'{ConnectedStore.FileOf(path)}' lacks {FileNames.Some(missing)}. Correct it, or change the table's option missing_columns.");

    /// <summary>The error for columns that the table lacks.</summary>
    public static StorageException UnknownColumns(
        string source, IReadOnlyList<string> unknown, IEnumerable<string> known, string advice = "")
    {
        var message = $"The target table has no column {FileNames.Some(unknown)}, which '{source}' has."
            + $"{NearestName.Hint(unknown[0], known)}{advice} To add columns, use ALTER TABLE, or COPY_OPTIONS ('mergeSchema' = 'true').";
        return new StorageException(message) { Code = ErrorCodes.UnknownColumn };
    }

    /// <summary>The error for a file that is rather no part of the table.</summary>
    public static StorageException NoCommonColumn(string path) =>
        new($"'{ConnectedStore.FileOf(path)}' has none of the table's columns. Correct it, or leave it out with a glob.");

    /// <summary>The warning for columns without a default that a file lacks.</summary>
    public static string MissingColumns(IReadOnlyList<string> missing) =>
        $"Some files lack columns of the table, which are null in their rows: {FileNames.Some(missing)}.";
}
