namespace Pipeline.Storage;

/// <summary>What a file says about a value, apart from its characters.</summary>
internal enum CellKind
{
    /// <summary>There is no value.</summary>
    Null,

    /// <summary>A field of delimited text without quotes.</summary>
    Unquoted,

    /// <summary>A field of delimited text in quotes, which may be any type all the same.</summary>
    Quoted,

    /// <summary>A string in a format that has types: JSON or Excel.</summary>
    String,

    /// <summary>A number, boolean or date in such a format. Its spelling is not ambiguous.</summary>
    Literal,

    /// <summary>A JSON object or array.</summary>
    Nested,
}

/// <summary>A value as it was written, without the quotes and escapes of its format.</summary>
internal readonly ref struct Cell(CellKind kind, ReadOnlySpan<char> text)
{
    public CellKind Kind { get; } = kind;

    public ReadOnlySpan<char> Text { get; } = text;
}

/// <summary>Reads the rows of a file as cells. It neither converts nor changes them.</summary>
internal interface ICellReader : IDisposable
{
    /// <summary>The line in which the current row begins.</summary>
    long Line { get; }

    /// <summary>A cell of the current row, valid until the next one is read. Cells beyond the row's end are null.</summary>
    Cell this[int column] { get; }

    /// <summary>Moves to the next row.</summary>
    /// <exception cref="FormatException">The file is corrupt.</exception>
    bool Read();
}
