using System.Buffers;
using System.Text;

namespace Pipeline.Storage;

/// <summary>Makes Parquet of JSON: an object a line, an array of objects, or one object with such an array, as APIs respond.</summary>
internal static class JsonTable
{
    /// <summary>Converts a file, which is not compressed.</summary>
    /// <param name="file">The file.</param>
    /// <param name="isLines">Whether its name says that it is JSON Lines, in which even a single object is a row.</param>
    /// <param name="context">The options, the known types and the report.</param>
    /// <param name="folder">Where the Parquet file goes.</param>
    /// <param name="ct">Stops the work.</param>
    /// <exception cref="FormatException">It is no table.</exception>
    public static async Task<string> ConvertAsync(string file, bool isLines, ReadContext context, TaskFolder folder, CancellationToken ct)
    {
        file = await ToUtf8Async(file, context, folder, ct);
        await CheckDepthAsync(file, ct);
        var member = isLines ? null : FindWrappedRows(file, context);
        var (names, seen) = Profile(file, member, context, ct);
        context = context with { IsJson = true };
        var columns = new TypeChooser(context, seen, prefersPoint: true).Choose([.. names.Select(name => name.Length == 0 ? null : name)]);
        if (columns.Count == 0) throw NoObjects();
        using (var start = new JsonCells(file, member)) TextHints.Report(start, columns, seen, hasHeader: false, context.Report);
        using var reader = new JsonCells(file, member);
        var target = folder.File("table.parquet");
        await CellConverter.ConvertAsync(reader, columns, context, target, folder, ct);
        return target;
    }

    /// <summary>Opens the rows of a file, which is not compressed.</summary>
    /// <inheritdoc cref="ConvertAsync"/>
    public static async Task<JsonCells> OpenAsync(string file, bool isLines, ReadContext context, TaskFolder folder, CancellationToken ct)
    {
        file = await ToUtf8Async(file, context, folder, ct);
        return new JsonCells(file, isLines ? null : FindWrappedRows(file, context));
    }

    /// <summary>Checks the nesting of UTF-8 JSON, before anything recurses into it.</summary>
    /// <exception cref="FormatException">It is nested too deeply.</exception>
    public static async Task CheckDepthAsync(string file, CancellationToken ct)
    {
        await using var content = PortableFile.OpenRead(file);
        if (await JsonDepthScanner.FindAsync(content, ct) is { } offset)
            throw new FormatException($"It is {Nesting.TooDeep} at byte {offset + 1}. Flatten the data, or check for unclosed brackets.");
    }

    /// <summary>The error for a file without rows that have names.</summary>
    public static FormatException NoObjects() =>
        new("It contains no objects to take column names from. Save it as an array of objects, or as one object per line.");

    private static (List<string> Names, List<TextColumn> Seen) Profile(string file, int? member, ReadContext context, CancellationToken ct)
    {
        using var reader = new JsonCells(file, member);
        var seen = new List<TextColumn>();
        try
        {
            while (reader.Read())
            {
                ct.ThrowIfCancellationRequested();
                while (seen.Count < reader.Names.Count) seen.Add(new TextColumn(context.Options));
                foreach (var column in reader.Present) seen[column].Add(reader[column]);
            }
        }
        catch (InvalidOperationException e)
        {
            // The escapes of nested strings are decoded only here.
            throw new FormatException($"Malformed JSON in line {reader.Line}: {e.Message}", e);
        }

        if (reader.NullRecords > 0) context.Report.Add($"Skipped {ReadReport.Plural(reader.NullRecords, "null")} in place of an object.");
        if (reader.Line > 0 || !context.Known.AreForConnectedJson) return (reader.Names, seen);
        return ([.. context.Known.Names], [.. context.Known.Names.Select(_ => new TextColumn(context.Options))]);
    }

    // The position of the only array of objects in a file that is one object; null for any other file.
    private static int? FindWrappedRows(string file, ReadContext context)
    {
        using var cursor = new JsonCursor(PortableFile.OpenRead(file));
        if (cursor.Peek() != '{') return null;
        cursor.Take();
        var names = new List<string>();
        var arrays = new List<int>();
        var name = new ArrayBufferWriter<byte>();
        while (cursor.Peek() == '"' && names.Count <= TypeChooser.MaxColumns)
        {
            cursor.ReadValue(name);
            names.Add(Encoding.UTF8.GetString(name.WrittenSpan[1..^1]));
            if (SkipIsArrayOfObjects(cursor)) arrays.Add(names.Count - 1);
        }

        if (cursor.Peek() != '}') return null;
        cursor.Take();
        // If the table has that column, the object is one of its rows.
        if (cursor.Peek() is not null || arrays is not [var rows] || context.Known.Contains(names[rows])) return null;
        var others = names.Where((_, i) => i != rows).ToList();
        var leftOut = others.Count == 0 ? "" : $", and {ReadReport.Names(others)} beside it {(others.Count == 1 ? "is" : "are")} left out";
        context.Report.Add($"The file is one object: its array '{names[rows]}' is read as the rows{leftOut}. "
            + "To read the object as one row, name the file *.jsonl.");
        return rows;
    }

    private static bool SkipIsArrayOfObjects(JsonCursor cursor)
    {
        if (cursor.Peek() is not { } first) return false;
        if (first != '[')
        {
            cursor.ReadValue(null);
            return false;
        }

        cursor.Take();
        var hasObjects = false;
        var hasOthers = false;
        for (char next; (next = cursor.Peek() ?? throw cursor.Truncated()) != ']'; cursor.ReadValue(null))
        {
            hasObjects |= next == '{';
            hasOthers |= next is not ('{' or 'n');
        }

        cursor.Take();
        return hasObjects && !hasOthers;
    }

    private static async Task<string> ToUtf8Async(string file, ReadContext context, TaskFolder folder, CancellationToken ct)
    {
        var encoding = await TextEncodings.ChooseAsync(file, context, ct);
        await using (var content = PortableFile.OpenRead(file))
        {
            // Only a detected encoding has been checked against the bytes.
            if (encoding is UTF8Encoding && context.Options.Encoding is null && content.ReadByte() != 0xEF) return file;
        }

        var target = folder.File("utf8.json");
        using var reader = TextEncodings.Read(file, encoding);
        await using var writer = new StreamWriter(target);
        var buffer = new char[1 << 16];
        for (int read; (read = await reader.ReadAsync(buffer, ct)) > 0;) await writer.WriteAsync(buffer.AsMemory(0, read), ct);
        return target;
    }
}
