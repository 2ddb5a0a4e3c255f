using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// Converts a CSV, JSON or Excel file with the types of the dataset that it is added to. A column whose values do not all fit keeps its
/// inferred type; the commit then widens the dataset's column or rejects the file.
/// </summary>
internal sealed class TypedConversion(DatasetCatalog catalog, DatasetSnapshot? dataset, IReadOnlyList<string> pseudonymised)
{
    /// <inheritdoc cref="TableFile.ConvertAsync"/>
    public async Task<(string Parquet, TableFacts Facts)> ConvertAsync(
        string file, string path, TextOptions options, TaskFolder folder, CancellationToken ct)
    {
        var (parquet, facts) = await TableFile.ConvertAsync(file, path, options, folder, ct);
        if (dataset is null || facts.Format is "Arrow" or "Parquet")
            return (parquet, facts);
        var columns = (await FooterReader.ReadAsync(parquet, path, ct)).Columns;
        if (await StringsAsync(columns.Select(column => (column.Name, column.Type)), options, ct) is { Count: > 0 } strings)
        {
            // Read again rather than cast, so that values keep their spelling.
            using var scratch = TaskFolder.Create();
            var typed = options with { Types = [.. options.Types, .. strings.Select(name => KeyValuePair.Create(name, "VARCHAR"))] };
            (var again, facts) = await TableFile.ConvertAsync(file, path, typed, scratch, ct);
            File.Move(again, parquet, overwrite: true);
        }
        return (await NarrowAsync(parquet, path, options, folder, ct), facts);
    }

    /// <summary>A layout in which the dataset's string columns are strings.</summary>
    public async Task<TextLayout> WithStringsAsync(TextLayout layout, TextOptions options, CancellationToken ct)
    {
        var strings =
            await StringsAsync(layout.Columns.Select(c => (c.Name, c.Form.Type == TextType.Text ? "VARCHAR" : "DOUBLE")), options, ct);
        return layout with { Columns = [.. layout.Columns.Select(c => strings.Contains(c.Name) ? c with { Form = default } : c)] };
    }

    /// <summary>Casts the columns of a converted file to the dataset's types where that loses nothing.</summary>
    /// <returns>The file, or a new one.</returns>
    public async Task<string> NarrowAsync(string parquet, string path, TextOptions options, TaskFolder folder, CancellationToken ct)
    {
        var columns = (await FooterReader.ReadAsync(parquet, path, ct)).Columns.ToTable("t", []).Columns;
        var wanted = WantedTypes(columns.Select(column => (column.Name, column.Type)), options)
            .Where(c => c.Wanted != "VARCHAR" && CommonType.Of(c.Wanted, c.Inferred) != c.Wanted).ToList();
        if (wanted.Count == 0)
            return parquet;

        var target = folder.File("narrowed.parquet");
        using var session = DuckDbSession.Open(new DuckDbSessionOptions { TempDirectory = folder.Path });
        session.AddTable(new TableSchema("t", columns), [new ParquetFile(parquet)]);
        session.Confine(target);
        var losses = wanted.Select(c => $"count(*) FILTER (WHERE {IsLost(SqlText.Name(c.Name), c.Inferred, c.Wanted)})");
        var fitting = await session.RunAsync(
            $"SELECT {string.Join(", ", losses)} FROM t",
            reader =>
                wanted.Where((_, i) => (i > 0 || reader.Read()) && reader.GetInt64(i) == 0).ToDictionary(c => c.Name, c => c.Wanted), ct);
        if (fitting.Count == 0)
            return parquet;
        var typed = columns.Select(column => column with { Type = fitting.GetValueOrDefault(column.Name, column.Type) });
        await session.WriteResultAsync("SELECT * FROM t", [.. typed], target, "zstd", [], ct);
        return target;
    }

    // Inference knows no UUID, TIME or the like, so those are parsed. All other values must survive the round trip: 01067 is no integer.
    private static string IsLost(string value, string inferred, string wanted) =>
        inferred == "VARCHAR" && DuckDbType.Parse(wanted).Name is "UUID" or "TIME" or "INTERVAL" or "JSON" or "LIST" or "STRUCT" or "MAP"
            ? $"{value} IS NOT NULL AND TRY_CAST({value} AS {wanted}) IS NULL"
            : $"TRY_CAST(TRY_CAST({value} AS {wanted}) AS {inferred}) IS DISTINCT FROM {value}";

    // A column that has been empty so far is a string only for lack of values.
    private async Task<List<string>> StringsAsync(
        IEnumerable<(string Name, string Type)> columns, TextOptions options, CancellationToken ct)
    {
        var empty = WantedTypes(columns, options).Where(column => column.Wanted == "VARCHAR").Select(column => column.Name).ToList();
        var strings = new List<string>();
        foreach (var file in dataset?.Files.TakeWhile(_ => empty.Count > 0) ?? [])
        {
            var loaded = (await catalog.LoadAsync([file], ct))[0];
            strings.AddRange(empty.Where(name => !DatasetSchema.HasOnlyNulls(loaded, name)));
            empty = [.. empty.Except(strings)];
        }
        return strings;
    }

    // Pseudonyms are strings whatever the values were, and depend on the type that the values are read as.
    private IEnumerable<(string Name, string Inferred, string Wanted)> WantedTypes(
        IEnumerable<(string Name, string Type)> columns, TextOptions options)
    {
        var known = (dataset?.Columns ?? []).ToLookup(column => column.Name, column => column.Type, StringComparer.OrdinalIgnoreCase);
        return from column in columns
               from type in known[column.Name]
               where type != column.Type && options.TypeOf(column.Name) is null && DuckDbType.Parse(column.Type).Children.Count == 0
               where !pseudonymised.Contains(column.Name, StringComparer.OrdinalIgnoreCase)
               select (column.Name, column.Type, type);
    }
}
