namespace Pipeline.Embedded.Cli.Uploads;

/// <summary>
/// Checks that the files of a glob are one table. A file may lack columns that another has, as when a column was added one day. If each
/// has a column that the other lacks, a column was renamed or the glob matches too much, and the rows would silently get nulls.
/// </summary>
internal static class GlobColumns
{
    /// <exception cref="CliException">Two files disagree.</exception>
    public static void Check(string glob, IEnumerable<(string File, IReadOnlyList<string> Columns)> files)
    {
        foreach (var (one, next) in Pairs(files))
        {
            if (Missing(one.Columns, next.Columns) is not { Count: > 0 } missing) continue;
            throw new CliException(CliFault.InvalidInput(
                $"The files of {glob} have different columns: {LocalDataset.Named(missing)} in {one.File}, "
                + $"but {LocalDataset.Named(Missing(next.Columns, one.Columns))} in {next.File}.",
                "Correct the headers, or narrow the glob. To combine different columns, name the folder instead."));
        }
    }

    private static IEnumerable<((string File, IReadOnlyList<string> Columns) One, (string File, IReadOnlyList<string> Columns) Next)> Pairs(
        IEnumerable<(string File, IReadOnlyList<string> Columns)> files)
    {
        var ordered = files.OrderBy(file => file.Columns.Count).ThenBy(file => file.File, StringComparer.Ordinal).ToList();
        return ordered.Zip(ordered.Skip(1));
    }

    private static List<string> Missing(IReadOnlyList<string> columns, IReadOnlyList<string> other) =>
        [.. columns.Except(other, StringComparer.OrdinalIgnoreCase).Select(name => $"'{name}'")];
}
