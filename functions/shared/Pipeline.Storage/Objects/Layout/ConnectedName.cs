namespace Pipeline.Storage;

/// <summary>A table behind a connection, written <c>CONNECTION:TABLE</c>. No dataset has a colon in its name.</summary>
/// <param name="Connection">The connection's name in the settings.</param>
/// <param name="Table">A folder in a storage connection, or a table in a database.</param>
internal sealed record ConnectedName(string Connection, string Table)
{
    /// <summary>Splits a name; null if it is not of this form. A single letter is a Windows drive.</summary>
    public static ConnectedName? Parse(string name) =>
        name.IndexOf(':', StringComparison.Ordinal) is >= 2 and <= 100 and var colon
        && name[..colon].All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-')
            ? new ConnectedName(name[..colon], name[(colon + 1)..])
            : null;

    /// <summary>Whether a name is of this form.</summary>
    public static bool Is(string name) => Parse(name) is not null;

    /// <summary>A path in this folder.</summary>
    public ConnectedName Below(string path) => this with { Table = Table.Length == 0 ? path : $"{Table}/{path}" };

    /// <summary>The folder that a position of the path is in.</summary>
    public ConnectedName FolderAt(int index) => this with { Table = Table[..Math.Max(0, Table.LastIndexOf('/', index))] };

    public override string ToString() => $"{Connection}:{Table}";
}
