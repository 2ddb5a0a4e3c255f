using System.Text;
using System.Text.RegularExpressions;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Makes Parquet of JSON: an object a line, a list of objects, or one object with such a list, as APIs answer. All objects tell the columns and their types.</summary>
internal static partial class JsonTable
{
    /// <summary>Writes the table as Parquet.</summary>
    /// <param name="file">The file, which is not compressed.</param>
    /// <param name="options">What the file does not say.</param>
    /// <param name="folder">Where the Parquet file goes.</param>
    /// <param name="ct">Stops the work.</param>
    /// <returns>The Parquet file, and what should be looked at.</returns>
    /// <exception cref="FormatException">It is no table.</exception>
    public static async Task<(string Parquet, string? Hint)> ConvertAsync(string file, TextOptions options, TaskFolder folder, CancellationToken ct)
    {
        file = await ToUtf8Async(file, options, folder, ct);
        await CheckDepthAsync(file, ct);
        using var session = DuckDbSession.Open(new DuckDbSessionOptions
        {
            Threads = Environment.ProcessorCount,
            TempDirectory = folder.Path,
        });
        try
        {
            // DuckDB would guess the order and century of other dates silently. They stay strings for JsonTexts.
            var sql = $"SELECT * FROM read_json({SqlText.File(file)}, sample_size = -1, compression = 'uncompressed', dateformat = 'iso')";
            var columns = await session.DescribeAsync(sql, ct);
            if (columns.Where(c => DuckDbType.Parse(c.Type) is { Name: "LIST", Children: [{ Type.Name: "STRUCT" }] }).ToList() is [var list] && await IsOneRowAsync(session, sql, ct))
            {
                sql = $"SELECT UNNEST(x) FROM (SELECT UNNEST({SqlText.Name(list.Name)}) AS x FROM ({sql}))";
                columns = await session.DescribeAsync(sql, ct);
            }

            if (columns is [{ Name: "json" }])
                throw new FormatException(
                    "It contains no objects to take column names from. Save it as an array of objects, or as one object per line.");
            if (options.Types.FirstOrDefault(t => !columns.Any(c => Same(c.Name, t.Key))) is { Key: not null } unknown)
                throw new FormatException($"There is no column '{unknown.Key}' to convert to {unknown.Value}.{NearestName.Hint(unknown.Key, columns.Select(c => c.Name))}");
            // Where a column has numbers and texts, it is one of texts, too.
            var mixed = columns.Where(c => c.Type == "JSON").Select(c => $"{SqlText.Name(c.Name)}->>'$' AS {SqlText.Name(c.Name)}").ToList();
            if (mixed.Count > 0) sql = $"SELECT * REPLACE ({string.Join(", ", mixed)}) FROM ({sql})";
            var typed = columns.Select(c => c with { Type = c.Type is "JSON" or "VARCHAR" ? "VARCHAR" : options.TypeOf(c.Name) ?? c.Type }).ToList();
            var target = folder.File("table.parquet");
            await session.WriteResultAsync(sql, typed, target, "zstd", [], ct);
            return await JsonTexts.ReadAsync(session, target, typed, options, folder, ct);
        }
        catch (Exception e) when (e is SqlException or SqlExecutionException)
        {
            // What follows is advice for those who call DuckDB.
            throw new FormatException(Advice().Replace(InFile().Replace(e.Message, ""), "").Trim(), e);
        }
    }

    /// <summary>Checks the nesting of UTF-8 JSON. DuckDB's type detection recurses without a limit.</summary>
    /// <exception cref="FormatException">It is nested too deeply.</exception>
    public static async Task CheckDepthAsync(string file, CancellationToken ct)
    {
        await using var content = File.OpenRead(file);
        if (await JsonDepthScanner.FindAsync(content, ct) is { } offset)
            throw new FormatException($"It is {Nesting.TooDeep} at byte {offset + 1}. Flatten the data, or check for unclosed brackets.");
    }

    private static async Task<bool> IsOneRowAsync(DuckDbSession session, string sql, CancellationToken ct) =>
        (await session.ReadRowsAsync($"SELECT 1 FROM ({sql}) LIMIT 2", [new("n", "INTEGER")], 2, ct)).Rows.Count == 1;

    private static async Task<string> ToUtf8Async(string file, TextOptions options, TaskFolder folder, CancellationToken ct)
    {
        var encoding = options.Encoding is { } name ? TextEncodings.Named(name) : await TextEncodings.FindAsync(file, ct);
        await using (var content = File.OpenRead(file))
        {
            if (encoding is UTF8Encoding && content.ReadByte() != 0xEF) return file;
        }

        var target = folder.File("utf8.json");
        using var reader = TextEncodings.Read(file, encoding);
        await using var writer = new StreamWriter(target);
        var buffer = new char[1 << 16];
        for (int read; (read = await reader.ReadAsync(buffer, ct)) > 0;) await writer.WriteAsync(buffer.AsMemory(0, read), ct);
        return target;
    }

    private static bool Same(string a, string b) => string.Equals(a, b, StringComparison.OrdinalIgnoreCase);

    [GeneratedRegex(@"(in file )?""[^""]*"",? ?")]
    private static partial Regex InFile();

    [GeneratedRegex(@"\s*(Try |Please |If the file|\(while reading).*$", RegexOptions.Singleline)]
    private static partial Regex Advice();
}
