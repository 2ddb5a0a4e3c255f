using System.Buffers;
using System.Text;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// Reads the text files that programs write, in which every value has one plain spelling, by DuckDB: several times as fast as reading them value by value. As
/// DuckDB also reads <c>007</c> as 7 and <c>5.7</c> as 6, a look at all bytes makes sure of the spelling meanwhile.
/// </summary>
internal static class PlainText
{
    private const int Block = 1 << 20;
    private const int LongestRow = 1 << 24;
    private const int TailBytes = 1 << 16;
    private const long MostMemory = 512L << 20;

    // To open a database takes longer than to convert a small file. A pooled one may have to copy its input.
    private const long MaxPooledBytes = 8 << 20;

    /// <summary>Writes a table as Parquet.</summary>
    /// <param name="file">A file in UTF-8, which is not compressed.</param>
    /// <param name="target">The Parquet file.</param>
    /// <param name="folder">Where DuckDB may spill to.</param>
    /// <param name="context">The options and the known types. Its report is valid only if the file is converted.</param>
    /// <param name="ct">Stops the work.</param>
    /// <returns>How the table is written; null if the file is of another kind, or something may be wrong with it.</returns>
    public static async Task<TextLayout?> TryConvertAsync(
        string file, string target, TaskFolder folder, ReadContext context, CancellationToken ct)
    {
        var layout = await GuessAsync(file, context, ct);
        if (layout is null) return null;
        var written = await WriteAsync(
            file, target, layout, layout.Dialect.FirstLine - 1, long.MaxValue, Environment.ProcessorCount, folder, ct);
        return written is null ? null : layout;
    }

    /// <summary>Tells how a local file is written; null where it has more than plain spellings, as far as that is seen.</summary>
    public static async Task<TextLayout?> GuessAsync(string file, ReadContext context, CancellationToken ct)
    {
        await using var content = PortableFile.OpenRead(file);
        return await GuessAsync(async (offset, buffer) =>
        {
            content.Position = offset;
            return await content.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, ct);
        }, content.Length, context, ct);
    }

    /// <summary>Hands out the rows of a file as they were written, without their line ends.</summary>
    /// <param name="file">A file in UTF-8, which is not compressed.</param>
    /// <param name="layout">How it is written.</param>
    /// <param name="take">Takes a row, and returns whether to go on.</param>
    /// <param name="ct">Stops the work.</param>
    /// <returns>Whether all rows are plain, and were taken.</returns>
    public static bool TryReadRows(string file, TextLayout layout, Func<ReadOnlySpan<byte>, bool> take, CancellationToken ct)
    {
        var subtotals = new SubtotalSearch(layout.Dialect);
        var (rows, _) = CountPlain(file, layout, layout.Dialect.FirstLine - 1, long.MaxValue, subtotals, ct, take);
        return rows is not null && !subtotals.FindsOne(file, ct);
    }

    /// <summary>Writes the rows of a part of a file.</summary>
    /// <param name="part">The bytes from some place in the file on, and some more than the part has: its last row ends there.</param>
    /// <param name="target">The Parquet file.</param>
    /// <param name="layout">How the file is written.</param>
    /// <param name="isFirst">Whether the part begins with the file's first row; another begins behind its first line end.</param>
    /// <param name="length">How long the part is: a row that begins behind belongs to the next one.</param>
    /// <param name="folder">Where DuckDB may spill to.</param>
    /// <param name="ct">Stops the work.</param>
    /// <returns>Where in the part its first row begins and the next part's first one, and how many rows there are; null where a value has no plain spelling.</returns>
    public static async Task<(long Start, long End, long Rows)?> TryConvertPartAsync(
        string part, string target, TextLayout layout, bool isFirst, long length, TaskFolder folder, CancellationToken ct)
    {
        var start = 0L;
        if (!isFirst)
        {
            if (await FirstRowAsync(part, layout, ct) is not { } found) return null;
            start = found;
            if (start >= length) return (start, start, 0);
            var own = folder.File("rows.csv");
            await using (var from = PortableFile.OpenRead(part))
            await using (var to = File.Create(own))
            {
                from.Position = start;
                await from.CopyToAsync(to, ct);
            }

            part = own;
        }

        return await WriteAsync(part, target, layout, 0, length - start, 1, folder, ct) is var (rows, end) ? (start, start + end, rows) : null;
    }

    // DuckDB writes what is there, while a look at all bytes tells whether it reads them right, and where the last row ends.
    private static async Task<(long Rows, long End)?> WriteAsync(string file, string target, TextLayout layout, int skip, long length, int threads, TaskFolder folder, CancellationToken ct)
    {
        var end = length;
        long? rows = null;
        var subtotals = new SubtotalSearch(layout.Dialect with { FirstLine = skip + 1 });
        if (length < long.MaxValue)
        {
            (rows, end) = await Task.Run(() => CountPlain(file, layout, skip, length, subtotals, ct), ct);
            if (rows is null) return null;
            using var cut = File.OpenWrite(file);
            cut.SetLength(end);
        }

        // Cells that are to have another type than their own are read as strings, and cast as those of any other file.
        var isCast = layout.Columns.Any(NeedsCast);
        var read = layout.Columns.Select(c => new ColumnSchema(c.Name, NeedsCast(c) ? "VARCHAR" : c.Form.SqlType)).ToList();
        var cells = isCast ? folder.File("plain.parquet") : target;
        var options = new DuckDbSessionOptions { Threads = threads, MemoryLimitBytes = MostMemory, TempDirectory = folder.Path };
        using var session = new FileInfo(file).Length <= MaxPooledBytes ? DuckDbSession.Rent(options) : DuckDbSession.Open(options);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var rowsOfFile = Select(session.PathOf(file), layout, read, skip);
        var writing = session.WriteAsync(rowsOfFile, read, cells, isCast ? "snappy" : "zstd", [], stop.Token);
        if (length == long.MaxValue)
        {
            (rows, end) = await Task.Run(() => CountPlain(file, layout, skip, length, subtotals, ct), ct);
            if (rows is null) await stop.CancelAsync();
        }

        try
        {
            if ((await writing).Sum(f => f.Rows) != rows) return null;
            if (subtotals.FindsOne(file, ct)) return null;
            if (isCast) await CellCast.WriteAsync(session, cells, [.. layout.Columns.Zip(read, CastOf)], target, ct);
            return (rows.Value, end);
        }
        catch (Exception e) when (!ct.IsCancellationRequested
            && (rows is null || e is SqlException or SqlExecutionException or SqlMemoryException or FormatException))
        {
            return null; // Whatever it is, reading value by value tells it better.
        }
    }

    // A line end may stand in a value: the first row is one that many follow.
    private static async Task<long?> FirstRowAsync(string part, TextLayout layout, CancellationToken ct)
    {
        await using var content = PortableFile.OpenRead(part);
        var head = new byte[Block];
        var length = await content.ReadAtLeastAsync(head, head.Length, throwOnEndOfStream: false, ct);
        return Find();

        long? Find()
        {
            var (separator, forms) = ((byte)layout.Dialect.Separator, layout.Columns.Select(c => c.Form.Type).ToArray());
            var ends = SearchValues.Create([separator, (byte)'\n']);
            var isWhole = length < head.Length;
            for (var start = 0; head.AsSpan(start, length - start).IndexOf((byte)'\n') is var line and >= 0;)
            {
                start += line + 1;
                var (at, row) = (start, 1);
                for (var rows = 0; rows < 100 && row > 0; rows++) at += row = Row(head.AsSpan(at, length - at), separator, ends, forms, isLast: false) is var next and >= 0 ? next : -1;
                if (row >= 0) return start;
            }

            return isWhole ? length : null;
        }
    }

    private static bool NeedsCast(CellColumn column) => column.Wanted is { Type: not "VARCHAR" };

    private static ColumnCast CastOf(CellColumn column, ColumnSchema read) =>
        NeedsCast(column) ? ColumnCast.Of(column) : new ColumnCast(read.Name, read.Type) { From = read.Type };

    // "" is an empty string in a string column, and null in any other. One that the first rows did not show fails the cast.
    private static string Select(string pathAsSql, TextLayout layout, List<ColumnSchema> read, int skip)
    {
        var isNullable = layout.Columns.Select(c => c.HasQuotedEmpty && (c.Form.Type != TextType.Text || NeedsCast(c))).ToList();
        var values = read.Select((_, i) => isNullable[i] ? $"nullif(c{i}, '')" : $"c{i}");
        var types = read.Select((column, i) => ($"c{i}", isNullable[i] ? "VARCHAR" : column.Type));
        return $"SELECT {string.Join(", ", values)} FROM read_csv({pathAsSql}, auto_detect = false, header = false, "
            + $"skip = {skip}, delim = {SqlText.Literal($"{layout.Dialect.Separator}")}, quote = '\"', escape = '\"', "
            + $"allow_quoted_nulls = false, hive_partitioning = false, columns = {SqlText.Struct(types)})";
    }

    // Whether the look at all bytes can tell that the cells need no other spelling for their type.
    private static bool IsPlain(CellColumn column)
    {
        var isNumber = column.Form.Type is TextType.Whole or TextType.Number;
        if (column.Form.Type == TextType.Digits || (isNumber && column.Form.Mark == DecimalMark.Comma)) return false;
        return column.Form.Type != TextType.Text || column.Wanted is null or { Type: "VARCHAR" or "UUID" or "TIME" };
    }

    /// <summary>Tells how a file is written, from its first rows and its last ones. The look at all bytes finds out where that is wrong.</summary>
    /// <param name="read">Reads bytes from a place on, as many as there are.</param>
    /// <param name="size">The file's size.</param>
    /// <param name="context">The options and the known types. Its report takes the guesses.</param>
    /// <param name="ct">Stops the work.</param>
    /// <returns>Null where the file has more than plain spellings, as far as that is seen.</returns>
    public static async Task<TextLayout?> GuessAsync(
        Func<long, byte[], Task<int>> read, long size, ReadContext context, CancellationToken ct)
    {
        if (context.Options is not { Encoding: null, Trailer: null, HasEscapes: not true }) return null;
        // Only a longer file fills it.
        var head = new byte[Math.Min(Block, size + 1)];
        var length = await read(0, head);
        if (head.AsSpan(0, length).Contains((byte)0) || !head.AsSpan(0, length).Contains((byte)'\n')) return null;
        var tail = new byte[Math.Min(TailBytes, size)];
        var rest = tail.AsMemory(0, await read(Math.Max(0, size - TailBytes), tail));
        try
        {
            var start = Encoding.UTF8.GetString(head, 0, length).TrimStart('\uFEFF');
            var dialect = TextDialect.Read(new StringReader(start), context);
            var first = length < head.Length ? start : start[..(start.LastIndexOf('\n') + 1)];
            var seen = dialect.Names.Select(_ => new TextColumn(context.Options)).ToList();
            var report = new ReadReport();
            if (!dialect.HasQuotes || TextTable.Profile(new StringReader(first), dialect, seen, report, ct) == 0) return null;
            if (report.Defects.Count > 0) return null;
            var last = Encoding.UTF8.GetString(rest.Span[(rest.Span.IndexOf((byte)'\n') + 1)..]);
            var withoutHeader = dialect with { FirstLine = 1 };
            if (length == head.Length) TextTable.Profile(new StringReader(last), withoutHeader, seen, report, ct, isTail: true);
            if (report.Defects.Any(defect => defect.Kind is ReadDefectKind.TruncatedRow)) return null;
            // A total might be the sum of all that is between.
            if (!dialect.KeepsTotals && IsTotal(last, dialect)) return null;
            var layout = TextTable.Choose(dialect, seen, () => new StringReader(first), context);
            return layout.Columns.Count == dialect.Names.Count && layout.Columns.All(IsPlain) ? layout : null;
        }
        catch (FormatException)
        {
            return null;
        }
    }

    private static bool IsTotal(string text, TextDialect dialect)
    {
        var line = text.AsSpan().TrimEnd();
        line = line[(line.LastIndexOf('\n') + 1)..].TrimStart($"{dialect.Separator} \"");
        var end = line.IndexOfAny(dialect.Separator, '"');
        return TextValues.IsTotal(end < 0 ? line : line[..end]);
    }

    // How many rows begin before a place, if all have as many values as there are columns, and each is written in the one way that DuckDB reads right; and
    // where the last one ends.
    private static (long? Rows, long End) CountPlain(
        string path, TextLayout layout, int skip, long length, SubtotalSearch subtotals, CancellationToken ct,
        Func<ReadOnlySpan<byte>, bool>? take = null)
    {
        using var file = PortableFile.OpenReadHandle(path, FileOptions.SequentialScan);
        var (separator, forms) = ((byte)layout.Dialect.Separator, layout.Columns.Select(c => c.Form.Type).ToArray());
        var ends = SearchValues.Create([separator, (byte)'\n']);
        var buffer = new byte[Math.Min(Block * 2, RandomAccess.GetLength(file) + 1)];
        var (offset, left, rows) = (0L, 0, 0L);
        while (true)
        {
            ct.ThrowIfCancellationRequested();
            if (left == buffer.Length)
            {
                if (buffer.Length >= LongestRow) return (null, 0);
                Array.Resize(ref buffer, buffer.Length * 2);
            }

            var read = RandomAccess.Read(file, buffer.AsSpan(left), offset);
            offset += read;
            var block = buffer.AsSpan(0, left + read);
            var used = 0;
            while (skip > 0 && block[used..].IndexOf((byte)'\n') is var line and >= 0)
            {
                used += line + 1;
                skip--;
            }

            if (skip == 0)
            {
                subtotals.BeginBlock(block);
                while (Row(block[used..], separator, ends, forms, read == 0) is var row && row != 0)
                {
                    if (offset - block.Length + used >= length) return (rows, offset - block.Length + used);
                    if (row < 0) return (null, 0);
                    if (layout.Dialect.MayEscapeBackslashes && block.Slice(used, row).IndexOf(@"\\"u8) >= 0) return (null, 0);
                    subtotals.Add(block.Slice(used, row));
                    if (take?.Invoke(block.Slice(used, row).TrimEnd("\r\n"u8)) == false) return (null, 0);
                    used += row;
                    rows++;
                }
            }

            left = block.Length - used;
            if (read == 0) return left == 0 ? (rows, offset) : (null, 0);
            block[used..].CopyTo(buffer);
        }
    }

    // The length of the first row with its end; 0 where it is not all there, and -1 where it is not plain.
    private static int Row(ReadOnlySpan<byte> block, byte separator, SearchValues<byte> ends, TextType[] forms, bool isLast)
    {
        var (at, isEmpty) = (0, true);
        for (var column = 0; column < forms.Length; column++)
        {
            var rest = block[at..];
            if (rest.IsEmpty && !isLast) return 0;
            int end;
            ReadOnlySpan<byte> value;
            if (!rest.IsEmpty && rest[0] == '"')
            {
                if (Quoted(rest) is var close && close < 0) return isLast ? -1 : 0;
                value = rest[1..close];
                end = close + 1;
                if (end < rest.Length && rest[end] == '\r') end++;
                if (end == rest.Length && !isLast) return 0;
                if (end < rest.Length && rest[end] != separator && rest[end] != '\n') return -1;
            }
            else
            {
                end = rest.IndexOfAny(ends);
                if (end < 0)
                {
                    if (!isLast) return 0;
                    end = rest.Length;
                }

                value = rest[..end];
                if (column == forms.Length - 1 && !value.IsEmpty && value[^1] == '\r') value = value[..^1];
                if (value is [(byte)' ', ..] or [.., (byte)' ']) return -1;
            }

            isEmpty &= value.IsEmpty && end < 2;
            if (!value.IsEmpty && !Is(forms[column], value)) return -1;
            var isEnd = end == rest.Length || rest[end] == '\n';
            if (isEnd != (column == forms.Length - 1)) return isEnd && column == 0 && block.IsEmpty ? 0 : -1;
            at += Math.Min(end + 1, rest.Length);
        }

        return isEmpty && at > 0 ? -1 : at;
    }

    // Where the quotes are closed; -1 where they are not.
    private static int Quoted(ReadOnlySpan<byte> text)
    {
        for (var at = 1; ; at += 2)
        {
            var next = text[at..].IndexOf((byte)'"');
            if (next < 0) return -1;
            at += next;
            if (at + 1 == text.Length || text[at + 1] != '"') return at;
        }
    }

    private static bool Is(TextType type, ReadOnlySpan<byte> value) => type switch
    {
        TextType.Whole => value[0] == '-' ? IsWhole(value[1..]) : IsWhole(value),
        TextType.Number => value[0] == '-' ? IsNumber(value[1..]) : IsNumber(value),
        TextType.Truth => value.Length is 4 or 5 && (Ascii.EqualsIgnoreCase(value, "true"u8) || Ascii.EqualsIgnoreCase(value, "false"u8)),
        TextType.Day => value.Length == 10 && IsDay(value),
        TextType.Time => value.Length is 16 or 19 or (> 20 and <= 26) && IsDay(value) && value[10] is (byte)' ' or (byte)'T' && IsTime(value[11..]),
        TextType.Moment => value.Length is >= 20 and <= 27 && value[^1] == 'Z' && IsDay(value) && value[10] is (byte)' ' or (byte)'T' && IsTime(value[11..^1]),
        _ => value[0] != '\'' || value is [_, (>= (byte)'0' and <= (byte)'9') or >= (byte)'A', ..],
    };

    private static bool IsWhole(ReadOnlySpan<byte> value) => value.Length is > 0 and < 19 && (value[0] != '0' || value.Length == 1) && IsDigits(value);

    private static bool IsNumber(ReadOnlySpan<byte> value)
    {
        var point = value.IndexOf((byte)'.');
        var isPlain = point < 0 ? IsWhole(value)
            : IsWhole(value[..point]) && point < value.Length - 1 && IsDigits(value[(point + 1)..]);
        return isPlain && (value.Length <= TextNumbers.DoubleDigits || FitsDouble(value));
    }

    private static bool FitsDouble(ReadOnlySpan<byte> value)
    {
        Span<char> plain = stackalloc char[TextNumbers.MaxLength];
        return Ascii.ToUtf16(value, plain, out var length) == OperationStatus.Done && TextNumbers.FitOf(plain[..length]) == FloatFit.Exact;
    }

    private static bool IsDay(ReadOnlySpan<byte> value) =>
        value[4] == '-' && value[7] == '-' && IsDigits(value[..4]) && IsDigits(value[5..7]) && IsDigits(value[8..10]);

    private static bool IsTime(ReadOnlySpan<byte> value) =>
        value[2] == ':' && IsDigits(value[..2]) && IsDigits(value[3..5]) && value[0] != '2' | value[1] < '4'
        && (value.Length == 5 || (value[5] == ':' && IsDigits(value[6..8]) && (value.Length == 8 || (value[8] is (byte)'.' && IsDigits(value[9..])))));

    private static bool IsDigits(ReadOnlySpan<byte> value)
    {
        foreach (var c in value)
        {
            if ((uint)(c - '0') > 9) return false;
        }

        return true;
    }
}
