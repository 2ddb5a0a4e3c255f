namespace Pipeline.Grid.Applications.Modules;

/// <summary>A column of a module's output.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Type">One of <see cref="Types"/>.</param>
internal sealed record ModuleColumn(string Name, string Type)
{
    private static readonly Dictionary<string, Type> s_types = new(StringComparer.Ordinal)
    {
        ["text"] = typeof(string),
        ["integer"] = typeof(long),
        ["number"] = typeof(double),
        ["boolean"] = typeof(bool),
    };

    /// <summary>The types of values.</summary>
    public static IReadOnlyCollection<string> Types => s_types.Keys;

    /// <summary>The column of an output whose spec declares none.</summary>
    public static ModuleColumn Line { get; } = new("line", "text");

    /// <summary>The first line of a result.</summary>
    public static byte[] Header(IReadOnlyList<ModuleColumn> columns) => RowText.Header([.. columns.Select(column => column.ToField())]);

    /// <summary>Reads a result. Without declared columns, a line is what it is.</summary>
    /// <exception cref="InvalidDataException">It is of another form; the message says where.</exception>
    public static ResultTable Read(IReadOnlyList<ModuleColumn> columns, ReadOnlySpan<byte> result) =>
        RowText.Read([.. columns.Select(column => column.ToField())], result, isPlain: columns is [var only] && only == Line);

    private ResultField ToField() => s_types.TryGetValue(Type, out var type) ? new ResultField(Name, type) : throw new InvalidDataException($"There is no column type '{Type}'.");
}
