using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Finds the numbers and dates that a JSON file has in quotes: they are read as those of a text file.</summary>
internal static class JsonTexts
{
    private static readonly string s_words = SqlText.Literals(["", "true", "false", .. TextValues.Nothing.Select(word => word.ToLowerInvariant())]);

    /// <summary>Gives the texts of a table their types.</summary>
    /// <param name="session">A session that may read files.</param>
    /// <param name="table">The table, a Parquet file.</param>
    /// <param name="columns">Its columns.</param>
    /// <param name="options">What the file does not say.</param>
    /// <param name="folder">Where files go.</param>
    /// <param name="ct">Stops the work.</param>
    /// <returns>The Parquet file with the types, and what should be looked at.</returns>
    /// <exception cref="FormatException">A column can be read in two ways, or does not have the type that is asked for.</exception>
    public static async Task<(string Parquet, string? Hint)> ReadAsync(DuckDbSession session, string table, IReadOnlyList<ColumnSchema> columns, TextOptions options, TaskFolder folder, CancellationToken ct)
    {
        var texts = columns.Where(c => c.Type == "VARCHAR").ToList();
        if (texts.Count == 0) return (table, null);
        var source = $"read_parquet({SqlText.File(table)})";
        var tests = texts.Select(c => MayBeMore(SqlText.Name(c.Name)));
        var found = await session.RunAsync($"SELECT {string.Join(", ", tests)} FROM {source}", reader => reader.Read() ? texts.Where((_, i) => !reader.IsDBNull(i) && reader.GetBoolean(i)).ToList() : [], ct);
        var asked = texts.Where(c => options.TypeOf(c.Name) is not null);
        texts = [.. found.Union(asked)];
        if (texts.Count == 0) return (table, null);

        // Without a value in each row, it would count as blank.
        var file = folder.File("texts.csv");
        await session.RunAsync($"COPY (SELECT '#' AS \"#\", {string.Join(", ", texts.Select(c => SqlText.Name(c.Name)))} FROM {source}) TO {SqlText.Literal(file)} (FORMAT csv, HEADER, FORCE_QUOTE *)", _ => true, ct);
        var own = options with { Separator = ',', Header = 1, Encoding = null, Types = [.. options.Types.Where(t => texts.Exists(c => c.Name.Equals(t.Key, StringComparison.OrdinalIgnoreCase)))] };
        using var inner = TaskFolder.Create();
        var (typed, layout, encoding) = await TextTable.ConvertAsync(file, own, inner, ct);
        var hint = TextHints.Find(file, encoding, layout);
        var changed = layout.Columns.Where(c => c.Index > 0 && c.Form is not { Type: TextType.Text, Cast: null }).ToDictionary(c => texts[c.Index - 1].Name, c => c.Name, StringComparer.Ordinal);
        if (changed.Count == 0) return (table, hint);

        var target = folder.File("typed.parquet");
        var select = columns.Select(c => changed.TryGetValue(c.Name, out var name) ? $"t.{SqlText.Name(name)}" : $"j.{SqlText.Name(c.Name)}");
        var sql = $"SELECT {string.Join(", ", select)} FROM {source} AS j POSITIONAL JOIN read_parquet({SqlText.File(typed)}) AS t";
        var described = await session.DescribeAsync(sql, ct);
        await session.WriteResultAsync(sql, [.. described.Zip(columns, (d, c) => d with { Name = c.Name })], target, "zstd", [], ct);
        return (target, hint);
    }

    // A value that can be more than a text is short and has a digit, or is one of the words that stand for something else.
    private static string MayBeMore(string column) =>
        $"bool_and(length({column}) <= {SqlText.Number(TextValues.LongestNumber)} AND (regexp_matches({column}, '[0-9０-９]') OR list_contains({s_words}, lower({column})))) AND count({column}) > 0";
}
