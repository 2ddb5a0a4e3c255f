using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using DuckDB.NET.Data;
using Pipeline.Storage;
using Pipeline.Streams;

namespace Pipeline.Embedded.Cli.Sending;

/// <summary>What the command line says about a file of events.</summary>
/// <param name="Name">What messages call it.</param>
/// <param name="Files">The file, or the Parquet files of a folder.</param>
internal sealed record EventFileOptions(string Name, IReadOnlyList<string> Files)
{
    /// <summary>What the file does not say.</summary>
    public TextOptions Text { get; init; } = TextOptions.None;

    /// <summary>SQL over the table <c>input</c>; null for its rows as they are.</summary>
    public string? Query { get; init; }

    /// <summary>The field that the user names as the partition key; null for none.</summary>
    public string? Key { get; init; }

    /// <summary>The field with the time of a replay; null for none.</summary>
    public string? Time { get; init; }

    /// <summary>The maximum number of events.</summary>
    public long Count { get; init; } = long.MaxValue;
}

/// <summary>Makes the events of a file with the reader of uploads, in the format of those who read the hub.</summary>
/// <remarks>
/// JSON objects that the sources can read stay as they were written, and so do the rows of plain CSV with their columns. Any other file is
/// converted like an upload to a table with those columns, and its rows are written anew. Each event is tried by the sources' own
/// decoders, and waits in an <see cref="EventSpool"/> until the last one has passed.
/// </remarks>
internal sealed class EventFile : IDisposable
{
    private readonly EventFileOptions _options;
    private readonly HubReaders _readers;
    private readonly TaskFolder _folder = TaskFolder.Create();
    private readonly EventSpool _spool;
    private StreamFormat _format;
    private List<string> _columns;
    private EventFields? _fields;

    public EventFile(EventFileOptions options, HubReaders readers)
    {
        (_options, _readers, _spool) = (options, readers, new EventSpool(_folder.File("events")));
        (_format, _columns) = (readers.Format ?? StreamFormat.Json, readers.Fields);
    }

    /// <summary>What was guessed, skipped or changed.</summary>
    public List<string> Notes { get; } = [];

    /// <summary>The events, once the file has been read.</summary>
    public IEnumerable<EventToSend> Events
    {
        get
        {
            var number = 0L;
            foreach (var body in _spool.Read()) yield return _fields!.Of(body, new EventPlace("Event", ++number, _options.Name));
        }
    }

    private bool IsFull => _spool.Count >= _options.Count;

    /// <summary>Reads and checks the whole file.</summary>
    /// <exception cref="CliException">It cannot be read, or would not be read as it is meant.</exception>
    public async Task ReadAsync(CancellationToken ct)
    {
        _readers.EnsureOneFormat();
        var key = _readers.ChooseKey(_options.Key);
        try
        {
            await SpoolAsync(ct);
        }
        catch (Exception e) when (e is FormatException or InvalidDataException or DecoderFallbackException or DamagedFileException
            or CorruptParquetException or DuckDBException or IOException or UnauthorizedAccessException)
        {
            var cause = e is DamagedFileException { InnerException: { } inner } ? inner.Message : e.Message;
            throw new CliException(CliFault.InvalidInput($"Cannot read {_options.Name}: {cause}", "No event was sent."), e);
        }

        if (_spool.Count == 0) return;
        _fields = new EventFields(key, _options.Time, _format, _columns);
        // A replay must not stop halfway at an event without a time.
        if (_options.Time is not null) _ = Events.Last();
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _spool.Dispose();
        _folder.Dispose();
    }

    private static bool IsParquet(string name) => name.EndsWith(DatasetFolders.Extension, StringComparison.OrdinalIgnoreCase);

    // Logs and exports have any name.
    private static string NameWithFormat(string file, string name)
    {
        if (TableFile.Is(name) || IsParquet(name)) return name;
        using var text = PortableFile.OpenText(file);
        while (text.Peek() is >= 0 and var next && char.IsWhiteSpace((char)next)) text.Read();
        return text.Peek() is '{' or '[' or -1 ? $"{name}.jsonl" : $"{name}.csv";
    }

    private static StreamFormat CsvOf(char separator) => new(separator == TextDialect.NoSeparator ? ',' : separator, Header: false);

    private static string CsvField(string? value, char delimiter)
    {
        if (value is null) return "";
        var isPlain = value.Length > 0 && !value.AsSpan().ContainsAny([delimiter, '"', '\r', '\n']);
        return isPlain ? value : $"\"{value.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";
    }

    private async Task SpoolAsync(CancellationToken ct)
    {
        var files = _options.Files;
        var (file, name) = IsParquet(files[0]) ? (files[0], files[0]) : await Packed.OpenAsync(files[0], files[0], _folder, ct);
        name = NameWithFormat(file, name);
        var mayStay = _options is { Query: null, Text: { Aliases: null, Types.Count: 0, Decimal: null, DateOrder: null } };
        if (IsParquet(name))
        {
            files = files.Count > 1 ? files : [file];
            foreach (var one in files) await EventQuery.CheckNestingAsync(one, _options.Name, ct);
            SpoolRows(files, facts: null, ct);
        }
        else if (!mayStay || !(await TrySpoolJsonAsync(file, name, ct) || await TrySpoolPlainAsync(file, name, ct)))
        {
            _spool.Clear();
            await SpoolTableAsync(file, name, ct);
        }

        if (_readers.Format is null && _format.IsCsv)
            Notes.Add($"No source of the hub is known, so the rows are sent as CSV with the columns {ReadReport.Names(_columns)}.");
    }

    private async Task<bool> TrySpoolJsonAsync(string file, string name, CancellationToken ct)
    {
        if (!TableFile.IsJson(name) || _format.IsCsv) return false;
        var context = new ReadContext(_options.Text, _readers.Columns(timestamps: null));
        using var rows = await JsonTable.OpenAsync(file, TableFile.IsJsonLines(name), context, _folder, ct);
        while (!IsFull && rows.ReadRecord())
        {
            ct.ThrowIfCancellationRequested();
            // The first row shows the names. A later one is parsed only if it may be malformed, or have a bare NaN.
            if (_spool.Count > 0 && TryAdd(rows.Record.Span)) continue;
            if (!_readers.AreFlat) Add(rows.Parse(), new EventPlace("line", rows.Line, _options.Name));
            else if (!TryAdd(rows.Parse())) return false;
        }

        if (rows.NullRecords > 0) Notes.Add($"Skipped {ReadReport.Plural(rows.NullRecords, "null")} in place of an object.");
        Note(context.Report.Hint);
        if (_spool.Count > 0) Note(_readers.Match(_options.Name, rows.Names, isStrict: false));
        return true;
    }

    // The sources' decoders take only times that leave no doubt, so those need no plain spelling.
    private async Task<bool> TrySpoolPlainAsync(string file, string name, CancellationToken ct)
    {
        if (!TableFile.IsPlainText(name) || _readers.Format is { IsCsv: false }) return false;
        var context = new ReadContext(_options.Text, _readers.Columns(timestamps: "VARCHAR")) { Name = name };
        if (await PlainText.GuessAsync(file, context, ct) is not { Dialect.HeaderLine: > 0 } layout) return false;
        var (format, names) = (_readers.Format ?? CsvOf(layout.Dialect.Separator), layout.Columns.Select(column => column.Name).ToList());
        if (format.Delimiter != CsvOf(layout.Dialect.Separator).Delimiter) return false;
        if (_readers.Format is not null && !names.SequenceEqual(_columns, StringComparer.OrdinalIgnoreCase)) return false;
        (_format, _columns) = (format, names);
        var header = Encoding.UTF8.GetBytes(Header());
        if (!PlainText.TryReadRows(file, layout, Take, ct) && !IsFull) return false;
        Note(context.Report.Hint);
        return true;

        bool Take(ReadOnlySpan<byte> row) => Utf8.IsValid(row) && TryAdd(header.Length == 0 ? row : [.. header, .. row]) && !IsFull;
    }

    private async Task SpoolTableAsync(string file, string name, CancellationToken ct)
    {
        (string Parquet, TableFacts Facts, ReadReport Report) table;
        try
        {
            table = await ConvertAsync(_options.Query is null ? _readers.Columns("TIMESTAMP") : KnownColumns.None);
        }
        catch (DamagedFileException) when (_options.Query is null && _readers.HaveTimestamps)
        {
            // Unlike a table, a source also reads Unix times.
            table = await ConvertAsync(_readers.Columns(timestamps: null));
        }

        // A table records such a defect in its health. An event cannot.
        if (table.Report.Defects is [var defect, ..] && !_options.Text.Keep.HasFlag(KeepOptions.Incomplete))
            throw new FormatException($"{defect.Describe()} Correct the file, or send those rows with nulls: --keep incomplete.");
        Note(table.Facts.Hint);
        if (_readers.Format is null && _options.Query is null && table.Facts.Format == "text")
            _format = CsvOf(table.Facts.Separator?[0] ?? ',');
        SpoolRows([table.Parquet], _options.Query is null ? table.Facts : null, ct);

        async Task<(string, TableFacts, ReadReport)> ConvertAsync(KnownColumns known)
        {
            var report = new ReadReport();
            var (parquet, facts) = await TableFile.ConvertAsync(file, name, _options.Text, _folder, ct, known, report);
            return (parquet, facts, report);
        }
    }

    private void SpoolRows(IReadOnlyList<string> files, TableFacts? facts, CancellationToken ct)
    {
        Func<byte[], byte[]>? write = null;
        foreach (var row in EventQuery.Read(files, _options.Query).TakeWhile(_ => !IsFull))
        {
            ct.ThrowIfCancellationRequested();
            write ??= WriterFor(row, facts);
            Add(write(row), new EventPlace("row", _spool.Count + 1, _options.Name));
        }
    }

    // All rows have the names of the first one.
    private Func<byte[], byte[]> WriterFor(byte[] first, TableFacts? facts)
    {
        var names = JsonElement.Parse(first).EnumerateObject().Select(field => field.Name).ToList();
        // Without names, only CSV that has as many columns can be read, by their positions.
        var isPositional = facts is { Header: 0 } && _format is { IsCsv: true, Header: false } && names.Count == _readers.Fields.Count;
        if (isPositional && !names.Intersect(_readers.Fields, StringComparer.OrdinalIgnoreCase).Any()) names = _readers.Fields;
        Note(_readers.Match(_options.Name, names, isStrict: facts?.Header is not null));
        if (_format.Delimiter is not { } delimiter) return row => row;
        var keepsAll = _format.Header || _readers.Format is null;
        _columns = keepsAll ? [.. names.Union(_readers.Fields, StringComparer.OrdinalIgnoreCase)] : _readers.Fields;
        var places = _columns.ConvertAll(column => names.FindIndex(name => name.Equals(column, StringComparison.OrdinalIgnoreCase)));
        var header = Header();
        return row =>
        {
            using var json = JsonDocument.Parse(row);
            var values = json.RootElement.EnumerateObject().Select(field => TextOf(field.Value)).ToList();
            var record = string.Join(delimiter, places.Select(place => CsvField(place < 0 ? null : values[place], delimiter)));
            return Encoding.UTF8.GetBytes(header + record);
        };

        static string? TextOf(JsonElement value) => value.ValueKind switch
        {
            JsonValueKind.Null => null,
            JsonValueKind.String => value.GetString(),
            _ => value.GetRawText(),
        };
    }

    private string Header() => _format is { Header: true, Delimiter: { } delimiter }
        ? $"{string.Join(delimiter, _columns.Select(name => CsvField(name, delimiter)))}\n" : "";

    private bool TryAdd(ReadOnlySpan<byte> body)
    {
        if (_readers.Check(body, isJson: !_format.IsCsv) is not null) return false;
        _spool.Add(body);
        return true;
    }

    private void Add(ReadOnlySpan<byte> body, EventPlace where)
    {
        if (_readers.Check(body, isJson: !_format.IsCsv) is { } fault)
        {
            throw new CliException(CliFault.InvalidInput(
                $"Cannot send {where}: {fault}. No event was sent.", $"Correct the file or the source. {HubReaders.RawAdvice}"));
        }

        _spool.Add(body);
    }

    private void Note(string? note)
    {
        if (note is not null) Notes.Add(note);
    }
}
