namespace Pipeline.Sql;

/// <summary>Lets a scan skip the files and row groups that have none of the keys that an earlier stage has written.</summary>
/// <param name="Column">The column of the scanned table.</param>
/// <param name="Stage">The name of the block or derived table with the keys.</param>
/// <param name="Key">Its column with the keys.</param>
internal sealed record RuntimeFilter(string Column, string Stage, string Key)
{
    /// <summary>How the line begins that describes one.</summary>
    public const string Title = "runtime filter";
}
