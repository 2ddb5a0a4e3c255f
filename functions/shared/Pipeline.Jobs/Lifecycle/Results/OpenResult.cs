using System.Text;
using System.Text.Json;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>A result whose files are on this machine: gives its rows, and writes them to a file in other formats.</summary>
internal sealed class OpenResult : IDisposable
{
    private const string Table = "result";

    private readonly TaskFolder _folder;
    private readonly DuckDbSession _session;
    private readonly IReadOnlyList<ColumnSchema> _declared;
    private readonly IReadOnlyList<ColumnSchema> _columns;

    private OpenResult(TaskFolder folder, DuckDbSession session, IReadOnlyList<ColumnSchema> columns) =>
        (_folder, _session, _declared, _columns) = (folder, session, columns, ParquetCarrier.WithStoredNames(columns));

    /// <summary>How its files are written.</summary>
    public ExportLayout Layout { get; set; } = ExportLayout.Plain;

    private string Output => _folder.File("rows");

    /// <summary>Opens it.</summary>
    /// <param name="folder">Where temporary files go; it belongs to the table from now on.</param>
    /// <param name="columns">The result's columns.</param>
    /// <param name="files">Its files, in their order.</param>
    public static OpenResult Open(TaskFolder folder, IReadOnlyList<ResultColumn> columns, IReadOnlyList<ParquetFile> files) =>
        Open(folder, [.. columns.Select(c => new ColumnSchema(c.Name, c.Type))], new TableSchema(Table, Stored(columns)), files);

    /// <summary>Opens the files of a dataset in the same way.</summary>
    public static OpenResult Open(TaskFolder folder, Dataset dataset, IReadOnlyList<ParquetFile> files) =>
        Open(folder, dataset.Table(Table).Columns, dataset.Table(Table), files);

    private static OpenResult Open(
        TaskFolder folder, IReadOnlyList<ColumnSchema> columns, TableSchema stored, IReadOnlyList<ParquetFile> files)
    {
        var session = DuckDbSession.Rent(new DuckDbSessionOptions { TempDirectory = folder.Path });
        var table = new OpenResult(folder, session, columns);
        try
        {
            session.AddTable(stored, files);
            session.Confine(table.Output);
            return table;
        }
        catch
        {
            table.Dispose();
            throw;
        }
    }

    /// <summary>Gives some of the rows of a result, each an array of JSON values, without opening it for more.</summary>
    public static async Task<IReadOnlyList<JsonElement>> ReadAsync(IReadOnlyList<ResultColumn> columns, IReadOnlyList<ParquetFile> files, long skip, int top, CancellationToken cancellationToken)
    {
        var stored = Stored(columns);
        using var session = DuckDbSession.Rent();
        session.AddTable(new TableSchema(Table, stored), files);
        session.Confine();
        return await ReadAsync(session, stored, skip, top, cancellationToken);
    }

    /// <summary>The rows of a query as its stored result would give them; null if it has more than <paramref name="top"/>.</summary>
    public static async Task<IReadOnlyList<JsonElement>?> TryReadAllAsync(
        DuckDbSession session, string sql, IReadOnlyList<ResultColumn> columns, int top, CancellationToken cancellationToken)
    {
        var stored = Stored(columns).Select((column, i) => column with { Name = $"c{i}" }).ToList();
        var values = stored.Select((column, i) =>
            column.Type == columns[i].Type ? ResultValues.ForJson([column]) : $"CAST({column.Name} AS {column.Type})");
        var select = $"SELECT {string.Join(", ", values)} FROM (\n{sql}\n) AS q({string.Join(", ", stored.Select(column => column.Name))})";
        var rows = await session.ReadRowsAsync(select, stored, top, cancellationToken);
        return rows.Truncated ? null : [.. rows.Rows.Select(Parse)];
    }

    /// <summary>Some of the rows, each an array of JSON values.</summary>
    public Task<IReadOnlyList<JsonElement>> ReadAsync(long skip, int top, CancellationToken cancellationToken) => ReadAsync(_session, _columns, skip, top, cancellationToken);

    /// <summary>Writes all rows to a file.</summary>
    /// <param name="format">Its format.</param>
    /// <param name="forExcel">For CSV: whether Excel is to open it.</param>
    /// <param name="top">How many rows at most; null for all.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>The file, which goes when it is closed, and this table with it.</returns>
    public async Task<Stream> WriteAsync(ResultFormat format, bool forExcel, long? top, CancellationToken cancellationToken) =>
        await WritePartAsync(format, forExcel, top, PartPlace.Whole, cancellationToken);

    /// <summary>The number of rows.</summary>
    public Task<long> CountAsync(CancellationToken cancellationToken) =>
        _session.RunAsync($"SELECT count(*) FROM {Table}", reader => reader.Read() ? reader.GetInt64(0) : 0, cancellationToken);

    /// <summary>Writes the rows as <see cref="WriteAsync"/> does, as one part of a file. Only the first part of CSV has a header.</summary>
    public async Task<ResultStream> WritePartAsync(
        ResultFormat format, bool forExcel, long? top, PartPlace place, CancellationToken cancellationToken)
    {
        var start = 0;
        var from = top is null ? Table : $"(FROM {Table} LIMIT {SqlText.Number(top.Value)})";
        switch (format)
        {
            case ResultFormat.Csv or ResultFormat.Tsv:
                start = await WriteDelimitedAsync(from, format, forExcel, place, cancellationToken);
                break;
            case ResultFormat.Jsonl:
                await WriteLinesAsync(from, cancellationToken);
                break;
            case ResultFormat.Parquet:
                await _session.WriteResultAsync($"FROM {from}", _columns, Output, "zstd", [], cancellationToken);
                break;
            case ResultFormat.Arrow:
                await _session.WriteArrowAsync($"FROM {from}", _declared, Output, cancellationToken);
                break;
            default:
                await new Spreadsheet(_session, from, _columns, Layout).WriteAsync(Output, cancellationToken);
                break;
        }

        return new ResultStream(Output, start, this);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _session.Dispose();
        _folder.Dispose();
    }

    // Excel takes a file for Windows-1252 unless a byte-order mark says otherwise. Where all is ASCII, none is needed, and the file begins behind it.
    private Task<int> WriteDelimitedAsync(
        string from, ResultFormat format, bool forExcel, PartPlace place, CancellationToken cancellationToken)
    {
        var mark = Encoding.UTF8.GetPreamble();
        var escapes = Layout.Options.EscapesFormulas ?? (format == ResultFormat.Csv || forExcel);
        return _session.RunAsync($"SELECT {ResultValues.ForText(_columns)} FROM {from}", reader =>
        {
            var encoding = new UTF8Encoding(encoderShouldEmitUTF8Identifier: forExcel && place != PartPlace.Later);
            using var writer = new StreamWriter(Output, append: false, encoding, 1 << 16);
            var (fields, isAscii) = (new string?[_columns.Count], _columns.All(c => Ascii.IsValid(c.Name)));
            string?[] names = [.. _columns.Select(c => c.Name)];
            string[] types = [.. _columns.Select(c => c.Type)];
            if (place != PartPlace.Later && !Layout.Options.OmitsHeader)
                WriteRecord(writer, format, escapes ? CsvFormulas.Escape(names) : names);
            while (reader.Read())
            {
                for (var i = 0; i < fields.Length; i++)
                {
                    fields[i] = reader.IsDBNull(i) ? null : reader.GetString(i);
                    isAscii = isAscii && Ascii.IsValid(fields[i]);
                }

                WriteRecord(writer, format, escapes ? CsvFormulas.Escape(fields, types) : fields);
            }

            return forExcel && isAscii && place == PartPlace.Whole ? mark.Length : 0;
        }, cancellationToken);
    }

    private void WriteRecord(TextWriter writer, ResultFormat format, IReadOnlyList<string?> fields)
    {
        if (format == ResultFormat.Csv)
            CsvText.WriteRecord(writer, fields);
        else if (TsvText.FindUnwritable(fields) is >= 0 and var column)
            throw new ConflictException(TsvText.Unwritable(_columns[column].Name));
        else
            TsvText.WriteRecord(writer, fields);
    }

    private Task<bool> WriteLinesAsync(string from, CancellationToken cancellationToken)
    {
        var fields = _columns.Select(c => $"{SqlText.Name(c.Name)} := {SqlText.Name(c.Name)}");
        return _session.RunAsync($"SELECT CAST(to_json(struct_pack({string.Join(", ", fields)})) AS VARCHAR) FROM (SELECT {ResultValues.ForJson(_columns)} FROM {from})", reader =>
        {
            using var writer = new StreamWriter(Output) { NewLine = "\n" };
            while (reader.Read()) writer.WriteLine(JsonRows.QuoteNonFinite(reader.GetString(0)));
            return true;
        }, cancellationToken);
    }

    private static IReadOnlyList<ColumnSchema> Stored(IReadOnlyList<ResultColumn> columns) => ParquetCarrier.WithStoredNames([.. columns.Select(c => new ColumnSchema(c.Name, c.Type))]);

    private static async Task<IReadOnlyList<JsonElement>> ReadAsync(DuckDbSession session, IReadOnlyList<ColumnSchema> columns, long skip, int top, CancellationToken cancellationToken)
    {
        var rows = await session.ReadRowsAsync($"SELECT {ResultValues.ForJson(columns)} FROM {Table} OFFSET {SqlText.Number(skip)}", columns, top, cancellationToken);
        return [.. rows.Rows.Select(Parse)];
    }

    private static JsonElement Parse(string json)
    {
        // The row itself is one more level.
        const int RowDepth = Nesting.MaxDepth + 1;
        try
        {
            return JsonElement.Parse(json, new JsonDocumentOptions { MaxDepth = RowDepth });
        }
        catch (JsonException) when (JsonDepthScanner.IsTooDeep(Encoding.UTF8.GetBytes(json), RowDepth))
        {
            throw new ConflictException($"A JSON value in the result is {Nesting.TooDeep}. Cast it to VARCHAR, or download a file.");
        }
    }
}
