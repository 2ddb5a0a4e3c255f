using Parquet;
using Parquet.Schema;

namespace Pipeline.Storage;

/// <summary>A temporary Parquet file of strings, which DuckDB casts to their types. Its last column has each row's line.</summary>
internal sealed class CellFile : IAsyncDisposable
{
    private const int MaxGroupRows = 122_880;
    private const int MaxGroupCells = 2_000_000;
    private const int MaxGroupCharacters = 16 << 20;

    private readonly Stream _content;
    private readonly ParquetWriter _writer;
    private readonly DataField[] _fields;
    private readonly List<string?>[] _columns;
    private readonly List<long> _lines = [];
    private long _characters;
    private bool _hasGroups;

    private CellFile(Stream content, ParquetWriter writer, DataField[] fields)
    {
        _content = content;
        _writer = writer;
        _fields = fields;
        _columns = [.. fields[..^1].Select(_ => new List<string?>())];
    }

    /// <summary>Creates the file.</summary>
    public static async Task<CellFile> CreateAsync(string path, int columns, CancellationToken ct)
    {
        DataField[] fields = [.. Enumerable.Range(0, columns).Select(i => new DataField<string>($"c{i}")), new DataField<long>("line")];
        var content = File.Create(path);
        var options = new ParquetOptions { CompressionMethod = CompressionMethod.Snappy };
        var writer = await ParquetWriter.CreateAsync(
            new global::Parquet.Schema.ParquetSchema(fields), content, options, cancellationToken: ct);
        return new CellFile(content, writer, fields);
    }

    /// <summary>Adds a cell of the current row.</summary>
    public void Add(int column, string? cell)
    {
        _columns[column].Add(cell);
        _characters += cell?.Length ?? 0;
    }

    /// <summary>Ends the row, once each column has its cell.</summary>
    public Task EndRowAsync(long line, CancellationToken ct)
    {
        _lines.Add(line);
        var isFull = _lines.Count >= MaxGroupRows || (long)_lines.Count * _columns.Length >= MaxGroupCells
            || _characters >= MaxGroupCharacters;
        return isFull ? FlushAsync(ct) : Task.CompletedTask;
    }

    /// <summary>Writes the rows that are buffered.</summary>
    public async Task FlushAsync(CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        if (_lines.Count == 0 && _hasGroups) return;
        using var group = _writer.CreateRowGroup();
        foreach (var (field, cells) in _fields.Zip(_columns))
        {
            await group.WriteAsync(field, cells!);
            cells.Clear();
        }

        await group.WriteAsync<long>(_fields[^1], _lines.ToArray(), cancellationToken: ct);
        group.CompleteValidate();
        _lines.Clear();
        _characters = 0;
        _hasGroups = true;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await using (_content) await _writer.DisposeAsync();
    }
}
