using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Where the type of a column comes from, if not from the file.</summary>
internal enum TypeSource
{
    /// <summary>An earlier file or job gave it to the table. It is widened if the values do not fit.</summary>
    Table,

    /// <summary>CREATE TABLE declared it.</summary>
    Declaration,

    /// <summary>The option <c>types</c> names it.</summary>
    Option,

    /// <summary>A sample of the files that are read in place has it, and it cannot be widened.</summary>
    Sample,

    /// <summary>A source or a stream declares it for the events of a hub.</summary>
    Hub,
}

/// <summary>A type that a column has before the file is read.</summary>
/// <param name="Type">The type, as DuckDB prints it.</param>
/// <param name="Source">Where it comes from.</param>
internal sealed record KnownType(string Type, TypeSource Source);

/// <summary>The columns that the options and the target table have, by their names in any case.</summary>
internal sealed class KnownColumns(IEnumerable<KeyValuePair<string, KnownType?>> columns)
{
    private readonly Dictionary<string, KnownType?> _columns =
        columns.DistinctBy(column => column.Key, StringComparer.OrdinalIgnoreCase).ToDictionary(StringComparer.OrdinalIgnoreCase);

    /// <summary>No columns.</summary>
    public static KnownColumns None { get; } = new([]);

    /// <summary>Their names.</summary>
    public IEnumerable<string> Names => _columns.Keys;

    /// <summary>
    /// Whether they are for JSON behind a connection, which services write and users cannot edit. A file may then have no rows, and the
    /// seventh decimal of Azure's timestamps is truncated and reported for a declared type too.
    /// </summary>
    public bool AreForConnectedJson { get; init; }

    /// <summary>Whether there is such a column, with or without a type.</summary>
    public bool Contains(string name) => _columns.ContainsKey(name);

    /// <summary>The type of a column; null if the file decides it.</summary>
    public KnownType? TypeOf(string name) => _columns.GetValueOrDefault(name);

    /// <summary>These columns, with the types of the options in place of their own.</summary>
    /// <exception cref="FormatException">An option names no type.</exception>
    public async Task<KnownColumns> WithAsync(TextOptions options, CancellationToken ct)
    {
        if (options.Types.Count == 0) return this;
        using var session = DuckDbSession.Rent();
        var given = new List<KeyValuePair<string, KnownType?>>();
        foreach (var (name, type) in options.Types)
        {
            try
            {
                _ = DuckDbType.Parse(type);
                var described = await session.DescribeAsync(SqlText.EmptySelect([new ColumnSchema("value", type)]), ct);
                given.Add(new(name, new KnownType(described[0].Type, TypeSource.Option)));
            }
            catch (SqlException e) when (e.Kind == SqlErrorKind.TooLarge)
            {
                throw new FormatException($"The type for column '{name}' is {Nesting.TooDeep}. Choose a flatter type.", e);
            }
            catch (Exception e) when (e is SqlException or SqlExecutionException)
            {
                throw new FormatException($"Cannot convert to the requested types: {e.Message.Split('\n')[0]}", e);
            }
        }

        return new KnownColumns([.. given, .. _columns]) { AreForConnectedJson = AreForConnectedJson };
    }
}

/// <summary>What all steps of reading one file share.</summary>
/// <param name="Options">What the user says about the file.</param>
/// <param name="Known">The types that its columns are to have.</param>
internal sealed record ReadContext(TextOptions Options, KnownColumns Known)
{
    /// <summary>Takes what is guessed, skipped or changed.</summary>
    public ReadReport Report { get; init; } = new();

    /// <summary>Whether the file is JSON, so that each of its cells is a JSON value as it is.</summary>
    public bool IsJson { get; init; }

    /// <summary>Whether the file is a workbook, whose strings people have typed or pasted like the fields of a CSV file.</summary>
    public bool IsWorkbook { get; init; }

    /// <summary>The file's name; empty if it is not known.</summary>
    public string Name { get; init; } = "";

    /// <summary>The positions of the columns in which a workbook has durations.</summary>
    public IReadOnlyCollection<int> DurationColumns { get; init; } = [];
}
