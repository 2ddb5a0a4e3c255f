using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>How a column of cells gets its type.</summary>
/// <param name="Name">The column's name.</param>
/// <param name="Type">The type.</param>
internal sealed record ColumnCast(string Name, string Type)
{
    private const int MaxShownCharacters = 60;

    /// <summary>The type of the cells; null for strings as <see cref="CellSpeller"/> writes them.</summary>
    public string? From { get; init; }

    /// <summary>Where the type comes from; null if it was inferred from the cells, which therefore fit it.</summary>
    public TypeSource? Source { get; init; }

    /// <summary>The type that the column has if a cell does not fit; null if that is an error.</summary>
    public string? Fallback { get; init; }

    /// <summary>The cast for a column of a text or JSON file.</summary>
    public static ColumnCast Of(CellColumn column) => column.Wanted is not { } wanted ? new ColumnCast(column.Name, column.Form.SqlType)
        : new ColumnCast(column.Name, wanted.Type) { Source = wanted.Source, Fallback = column.IsStrict ? null : column.Form.SqlType };

    /// <summary>The error for a value that the type cannot store.</summary>
    /// <param name="place">Where the value is, such as "line 7".</param>
    /// <param name="value">The value.</param>
    public FormatException Misfit(string place, string value)
    {
        var shown = value.Length > MaxShownCharacters ? $"{value[..MaxShownCharacters]}…" : value;
        var cause = $"{place} has '{shown}' in column '{Name}', which {Type} cannot store without changing it";
        return new FormatException(Source switch
        {
            TypeSource.Option => $"Cannot convert to the requested types: {cause}. Correct the value, or choose another type.",
            TypeSource.Sample => $"It differs from the sampled files: {cause}. To read any value, use --types {Name}=JSON.",
            TypeSource.Hub => $"Cannot convert to the source's types: {cause}. Correct the value, or change the column's type.",
            _ => $"Cannot convert to the table's types: {cause}. Correct the value, or widen the column: "
                + $"ALTER TABLE … ALTER COLUMN {SqlText.Name(Name)} TYPE ….",
        });
    }
}

/// <summary>Casts the columns of a file to their types, by the rules of INSERT: a value that would change is an error.</summary>
internal static class CellCast
{
    private static readonly DuckDbType s_string = DuckDbType.Parse("VARCHAR");

    /// <summary>Casts the columns of one Parquet file into another.</summary>
    /// <param name="session">A session that may read and write files.</param>
    /// <param name="cells">The file with the cells.</param>
    /// <param name="columns">A cast for each of its columns.</param>
    /// <param name="target">The new file.</param>
    /// <param name="ct">Stops the work.</param>
    /// <param name="hasLines">Whether a further column has the line of each row.</param>
    /// <exception cref="FormatException">A value does not fit.</exception>
    public static async Task WriteAsync(
        DuckDbSession session, string cells, IReadOnlyList<ColumnCast> columns, string target, CancellationToken ct, bool hasLines = false)
    {
        var aliases = string.Join(", ", columns.Select((_, i) => $"c{i}"));
        var source = $"{session.Scan(cells)} AS cells({aliases})";
        try
        {
            var casts = new List<ColumnCast>();
            foreach (var (index, column) in columns.Index())
                casts.Add(await CheckAsync(session, source, $"c{index}", column, hasLines, ct));
            var values = casts.Select((column, i) => $"CAST({Parsed($"c{i}", column)} AS {column.Type})");
            await session.WriteTypedAsync(
                $"SELECT {string.Join(", ", values)} FROM {source}", casts.ConvertAll(c => new ColumnSchema(c.Name, c.Type)), target, ct);
        }
        catch (Exception e) when (e is SqlException or SqlExecutionException { IsTransient: false })
        {
            throw new FormatException($"Its values cannot be converted: {e.Message.Split('\n')[0]}", e);
        }
    }

    /// <summary>Checks that the values of one column fit its type.</summary>
    /// <param name="session">The session.</param>
    /// <param name="source">The table.</param>
    /// <param name="value">The column in it.</param>
    /// <param name="column">The cast.</param>
    /// <param name="hasLines">Whether the table has the column <c>line</c>.</param>
    /// <param name="ct">Stops the work.</param>
    /// <returns>The cast, or the one to its fallback.</returns>
    /// <exception cref="FormatException">A value does not fit.</exception>
    public static async Task<ColumnCast> CheckAsync(
        DuckDbSession session, string source, string value, ColumnCast column, bool hasLines, CancellationToken ct)
    {
        if (column.Source is null || column.Type == (column.From ?? s_string.Text)) return column;
        var type = DuckDbType.Parse(column.Type);
        var isRejected = column.From is { } from ? LosslessCast.Rejects(value, DuckDbType.Parse(from), type)
            : Rejects(Parsed(value, column), type, depth: 0);
        var place = hasLines ? "'line ' || line" : "'a row'";
        var misfit = await session.RunAsync(
            $"SELECT {place}, CAST({value} AS VARCHAR) FROM {source} WHERE {isRejected} LIMIT 1",
            reader => reader.Read() ? column.Misfit(reader.GetString(0), reader.GetString(1)) : null, ct);
        if (misfit is null) return column;
        return column.Fallback is { } fallback ? column with { Type = fallback } : throw misfit;
    }

    private static string Parsed(string cell, ColumnCast column)
    {
        var type = DuckDbType.Parse(column.Type);
        if (column.From is { } from) return LosslessCast.Operand(cell, DuckDbType.Parse(from), type);
        // A nested cell is JSON with strings for all scalars, so that no number passes through a DOUBLE.
        return type.Children.Count > 0 ? $"CAST(CAST({cell} AS JSON) AS {WithStrings(type)})" : cell;
    }

    private static string WithStrings(DuckDbType type) => type.Name switch
    {
        "LIST" or "ARRAY" => $"{WithStrings(type.Children[0].Type)}[]",
        "MAP" => $"MAP(VARCHAR, {WithStrings(type.Children[1].Type)})",
        "STRUCT" => $"STRUCT({string.Join(", ", type.Children.Select(c => $"{SqlText.Name(c.Field!)} {WithStrings(c.Type)}"))})",
        _ => "VARCHAR",
    };

    private static string Rejects(string value, DuckDbType type, int depth)
    {
        return type.Name switch
        {
            "LIST" => Any(value, type.Children[0].Type),
            "ARRAY" => $"(len({value}) <> {type.Text[(type.Text.LastIndexOf('[') + 1)..^1]} OR {Any(value, type.Children[0].Type)})",
            "MAP" => $"({Any($"map_keys({value})", type.Children[0].Type)} OR {Any($"map_values({value})", type.Children[1].Type)})",
            "STRUCT" => $"({string.Join(" OR ", type.Children.Select(c =>
                Rejects($"struct_extract({value}, {SqlText.Literal(c.Field!)})", c.Type, depth)))})",
            _ => LosslessCast.Rejects(value, s_string, type),
        };

        string Any(string list, DuckDbType element) =>
            $"list_contains(list_transform({list}, lambda x{depth}: {Rejects($"x{depth}", element, depth + 1)}), true)";
    }
}
