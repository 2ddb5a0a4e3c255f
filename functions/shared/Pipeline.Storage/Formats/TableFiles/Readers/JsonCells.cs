using System.Buffers;
using System.Text;
using System.Text.Json;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Reads JSON objects as rows. They follow each other, or are the elements of arrays.</summary>
internal sealed class JsonCells : ICellReader
{
    private static readonly JsonReaderOptions s_options = new() { MaxDepth = Nesting.MaxDepth + 1, AllowTrailingCommas = true };

    private readonly JsonCursor _cursor;
    private readonly Dictionary<string, int>.AlternateLookup<ReadOnlySpan<char>> _byName;
    private readonly bool _isWrapped;
    private readonly ArrayBufferWriter<byte> _record = new();
    private readonly List<(long Row, CellKind Kind, Range Text)> _cells = [];
    private char[] _characters = [];
    private long _row;
    private bool _isInArray;

    /// <param name="file">A file in UTF-8.</param>
    /// <param name="member">The position of the rows among the members of the file's only object; null if the rows are not wrapped.</param>
    public JsonCells(string file, int? member)
    {
        _cursor = new JsonCursor(PortableFile.OpenRead(file));
        _byName = new Dictionary<string, int>(StringComparer.Ordinal).GetAlternateLookup<ReadOnlySpan<char>>();
        _isWrapped = member is not null;
        if (!_isWrapped || _cursor.Peek() is null) return;
        _cursor.Take();
        // Each member is a name and a value.
        for (var i = 0; i < (2 * member) + 1 && _cursor.Peek() is not null; i++) _cursor.ReadValue(null);
    }

    /// <summary>The names in the rows so far, in the order in which they first occur.</summary>
    public List<string> Names { get; } = [];

    /// <summary>The number of records so far that are <c>null</c> instead of an object. They are skipped.</summary>
    public long NullRecords { get; private set; }

    /// <summary>The current row as it was written.</summary>
    public ReadOnlyMemory<byte> Record => _record.WrittenMemory;

    /// <summary>The columns that the current row names.</summary>
    public List<int> Present { get; } = [];

    /// <inheritdoc/>
    public long Line { get; private set; }

    /// <inheritdoc/>
    public Cell this[int column] => column < _cells.Count && _cells[column] is var cell && cell.Row == _row
        ? new Cell(cell.Kind, _characters.AsSpan(cell.Text)) : default;

    /// <inheritdoc/>
    public bool Read()
    {
        if (!ReadRecord()) return false;
        Parse();
        return true;
    }

    /// <summary>Moves to the next row, of which only <see cref="Record"/> and <see cref="Line"/> are known until it is parsed.</summary>
    /// <exception cref="FormatException">The file has something else than objects.</exception>
    public bool ReadRecord()
    {
        while (_cursor.Peek() is { } next)
        {
            if (next == (_isInArray ? ']' : '['))
            {
                if (_isInArray && _isWrapped) return false;
                _isInArray = !_isInArray;
                _cursor.Take();
                continue;
            }

            Line = _cursor.Line;
            _cursor.ReadValue(_record);
            if (next == '{')
            {
                _row++;
                return true;
            }

            if (!_record.WrittenSpan.SequenceEqual("null"u8)) throw NoObject(next);
            NullRecords++;
        }

        return _isInArray ? throw _cursor.Truncated() : false;
    }

    /// <inheritdoc/>
    public void Dispose() => _cursor.Dispose();

    /// <summary>Finds the cells of the current record, once.</summary>
    /// <returns>The record, with quotes around the numbers that JSON lacks.</returns>
    /// <exception cref="FormatException">It is malformed.</exception>
    public ReadOnlySpan<byte> Parse()
    {
        var record = _record.WrittenSpan;
        // Python and DuckDB write these words, which JSON lacks.
        if (record.IndexOf("NaN"u8) >= 0 || record.IndexOf("Infinity"u8) >= 0)
            record = Encoding.UTF8.GetBytes(JsonRows.QuoteNonFinite(Encoding.UTF8.GetString(record)));
        if (_characters.Length < record.Length) _characters = new char[record.Length * 2];
        Present.Clear();
        try
        {
            var json = new Utf8JsonReader(record, s_options);
            json.Read();
            for (var used = 0; json.Read() && json.TokenType == JsonTokenType.PropertyName;)
            {
                var column = ColumnOf(_characters.AsSpan(used, json.CopyString(_characters.AsSpan(used))));
                json.Read();
                var (kind, length) = CopyValue(ref json, record, _characters.AsSpan(used));
                _cells[column] = (_row, kind, used..(used + length));
                Present.Add(column);
                used += length;
            }

            return record;
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            var line = Line + ((e as JsonException)?.LineNumber ?? 0);
            throw new FormatException($"Malformed JSON in line {line}: {e.Message.Split(" LineNumber:")[0]}", e);
        }
    }

    private FormatException NoObject(char first)
    {
        if (!char.IsAsciiDigit(first) && first is not ('"' or '-' or '[' or 't' or 'f'))
            return new FormatException($"Malformed JSON in line {Line}. Remove comments and any other text around the objects.");
        return _row == 0 ? JsonTable.NoObjects() : new($"Line {Line} has a value that is not an object. Each row must be one.");
    }

    private int ColumnOf(ReadOnlySpan<char> name)
    {
        if (_byName.TryGetValue(name, out var column))
        {
            return _cells[column].Row != _row ? column
                : throw new FormatException($"The object in line {Line} has the key '{name}' twice. Remove one.");
        }

        if (Names.Count == TypeChooser.MaxColumns)
            throw new FormatException($"It has more than {TypeChooser.MaxColumns} columns. Nest keys that vary in an object of their own.");
        Names.Add(name.ToString());
        _cells.Add(default);
        return _byName.Dictionary[Names[^1]] = Names.Count - 1;
    }

    private static (CellKind Kind, int Length) CopyValue(ref Utf8JsonReader json, ReadOnlySpan<byte> record, Span<char> target)
    {
        if (json.TokenType == JsonTokenType.Null) return (CellKind.Null, 0);
        if (json.TokenType == JsonTokenType.String) return (CellKind.String, json.CopyString(target));
        var kind = json.TokenType is JsonTokenType.StartObject or JsonTokenType.StartArray ? CellKind.Nested : CellKind.Literal;
        var start = (int)json.TokenStartIndex;
        json.Skip();
        return (kind, Encoding.UTF8.GetChars(record[start..(int)json.BytesConsumed], target));
    }
}
