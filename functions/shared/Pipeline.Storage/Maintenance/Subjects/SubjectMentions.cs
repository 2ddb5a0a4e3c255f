using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// Finds a value outside the columns that a request names: in renamed columns, free text, lists, file names, or another letter case. Such
/// rows may be about somebody else, such as an employee with the person as manager, so they are reported and not erased.
/// </summary>
internal sealed class SubjectMentions(IObjectStore store, FooterReader footers, ParquetFetcher fetcher, TimeProvider time)
{
    private const int ChunkChars = 1 << 16;

    private static readonly HashSet<string> s_strings = ["VARCHAR", "JSON", "UUID", "ENUM"];
    private static readonly HashSet<string> s_numbers = ["INTEGER", "BIGINT", "HUGEINT", "UINTEGER", "UBIGINT", "DECIMAL"];

    private readonly SubjectFiles _files = new(store, footers, fetcher, time);

    /// <summary>The columns of a Parquet file that mention the value, in rows that an erasure leaves.</summary>
    public async Task<IReadOnlyList<string>> InColumnsAsync(ObjectInfo file, DataSubject subject, CancellationToken ct)
    {
        var (loaded, schema) = await _files.LoadAsync(file, ct);
        var tests = schema.Columns.Select(column => (Column: column, Sql: Condition(column, subject))).Where(t => t.Sql.Length > 0)
            .ToList();
        if (tests.Count == 0) return [];
        var erased = SubjectSql.For(subject, schema.Columns);
        var sql = $"SELECT {string.Join(", ", tests.Select(t => $"coalesce(bool_or({t.Sql}), false)"))} FROM t "
            + $"WHERE NOT {erased?.Condition ?? "false"}";
        return await _files.ReadAsync<IReadOnlyList<string>>(
            loaded, schema, [.. tests.Select(t => t.Column).Union(erased?.Columns ?? [])], sql,
            reader => reader.Read() ? [.. tests.Where((_, i) => reader.GetBoolean(i)).Select(t => t.Column.Name)] : [], ct);
    }

    /// <summary>Whether an object mentions the value as UTF-8 text.</summary>
    public async Task<bool> InTextAsync(ObjectInfo file, DataSubject subject, CancellationToken ct)
    {
        var distinctive = new DataSubject([.. subject.Keys.Where(key => SubjectText.IsDistinctive(key.Value))]);
        if (distinctive.Keys.Count == 0) return false;
        var overlap = distinctive.Keys.SelectMany(key => SubjectText.Spellings(key.Value)).Max(value => value.Length);
        using var reader = new StreamReader(await store.OpenReadAsync(file.Container, file.Path, ct));
        var (chunk, text) = (new char[(int)Math.Min(ChunkChars, file.Length + 1)], "");
        while (await reader.ReadBlockAsync(chunk, ct) is > 0 and var read)
        {
            text = string.Concat(text.AsSpan(Math.Max(0, text.Length - overlap)), chunk.AsSpan(0, read));
            if (SubjectText.Names(text, distinctive)) return true;
        }

        return false;
    }

    /// <summary>Reports columns that mention the value.</summary>
    /// <param name="columns">Their names.</param>
    /// <param name="of">What they belong to.</param>
    /// <param name="otherwise">What else removes the value.</param>
    public static SubjectRest Rest(IEnumerable<string> columns, string of, string otherwise) => new(
        $"the value, in any letter case or within text, in {string.Join(", ", columns.Select(c => $"column '{c}'"))} of {of}",
        $"until you erase it by that column and spelling, or {otherwise}");

    /// <summary>Whether an error of <see cref="InColumnsAsync"/> is caused by the file, and must not fail the erasure.</summary>
    public static bool IsUnreadable(Exception e) =>
        e is CorruptParquetException or SqlException or SqlExecutionException { IsTransient: false }
            or SqlMemoryException { IsTransient: false };

    private static bool CanHold(DuckDbType type, string value) => s_strings.Contains(type.Name)
        || (s_numbers.Contains(type.Name) && value.All(char.IsAsciiDigit)) || type.Children.Any(child => CanHold(child.Type, value));

    // Empty where the column cannot mention the value.
    private static string Condition(ColumnSchema column, DataSubject subject)
    {
        var (type, name, tests) = (DuckDbType.Parse(column.Type), SqlText.Name(column.Name), new List<string>());
        var isNested = type.Children.Count > 0;
        var text = isNested ? $"lower(CAST(to_json({name}) AS VARCHAR))" : $"lower(CAST({name} AS VARCHAR))";
        foreach (var key in subject.Keys)
        {
            var value = $"lower({SqlText.Literal(key.Value)})";
            if (!SubjectText.IsDistinctive(key.Value))
            {
                if (type.Name == "VARCHAR" && column.Name.Equals(key.Column, StringComparison.OrdinalIgnoreCase))
                    tests.Add($"{text} = {value}");
            }
            else if (CanHold(type, key.Value))
            {
                var word = SqlText.Literal(
                    $@"(?i)(^|[^\pL\pN])\Q{key.Value.Replace(@"\E", @"\E\\E\Q", StringComparison.Ordinal)}\E($|[^\pL\pN])");
                tests.Add($"CASE WHEN contains({text}, {value}) THEN regexp_matches({text}, {word}) END");
            }
        }

        return string.Join(" OR ", tests.Distinct());
    }
}
