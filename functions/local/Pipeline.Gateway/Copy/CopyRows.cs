using System.Globalization;
using System.Text;
using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Sql.Postgres;

namespace Pipeline.Gateway;

/// <summary>Buffers the rows of a COPY as strings that DuckDB reads as the values that PostgreSQL would.</summary>
internal sealed class CopyRows(IReadOnlyList<ResultColumn> target, SessionZone zone)
{
    public const int MaxRowLength = 2 << 20;

    // With one more row, and every quote doubled, a batch still fits into a statement.
    private const int BatchBytes = 2 << 20;

    private readonly List<string?>[] _values = [.. target.Select(_ => new List<string?>())];
    private readonly Zone _zone = Zone.OfSession(zone.Name);
    private long _bytes;

    public IReadOnlyList<PgColumn> Columns { get; } = [.. target.Select(column => PgColumn.Of(column.Name, column.Type))];

    /// <summary>The number of rows so far, in all batches.</summary>
    public long Count { get; private set; }

    public bool IsFull => _bytes >= BatchBytes;

    public bool IsEmpty => _bytes == 0;

    /// <summary>The select list over batches. The INSERT casts the strings that remain, and rejects what it would change.</summary>
    public string Conversions => string.Join(", ", target.Select((column, i) => Convert(PackedValues.Column(i), column)));

    public void CheckWidth(int count)
    {
        if (count != Columns.Count) throw Malformed($"it has {count} values for {Columns.Count} columns");
    }

    public void AddText(IReadOnlyList<string?> row) => Add(row, (type, text) =>
        type.Element is { } element ? List(element, Literals.Elements(text)) : Scalar(type, text));

    public void AddBinary(IReadOnlyList<byte[]?> row, ClientEncoding encoding) => Add(row, (type, bytes) => type.Element is { } element
        ? List(element, Literals.ElementsOfBinary(type, bytes, encoding)) : Scalar(type, Literals.TextOfBinary(type, bytes, encoding)));

    /// <summary>Empties the buffer, and returns the query that has its rows.</summary>
    public string TakeBatch()
    {
        var query = PackedValues.Select(_values);
        foreach (var column in _values) column.Clear();
        _bytes = 0;
        return query;
    }

    public PgException Malformed(string reason) => new(SqlState.BadCopyFormat, $"COPY failed at row {Count + 1}: {reason}.");

    public PgException TooLong() => new(SqlState.LimitExceeded,
        $"COPY failed at row {Count + 1}: it is longer than {ByteSize.Format(MaxRowLength)}. Check its quotes, or upload a file.");

    private static string Convert(string value, ResultColumn column)
    {
        var type = DuckDbType.Parse(column.Type);
        if (PgType.Of(type).Element is null) return Explicit(value, type) ?? value;
        var element = type.Children[0].Type;
        var cast = Explicit("item", element) ?? LosslessCast.Of("item", "VARCHAR", new ColumnSchema(column.Name, element.Text));
        return $"list_transform(CAST(CAST({value} AS JSON) AS VARCHAR[]), lambda item: {cast})";

        static string? Explicit(string text, DuckDbType to) => PgType.Of(to).Name switch
        {
            "bytea" => $"from_hex({text})",
            "json" => $"CAST(CAST({text} AS JSON) AS {to.Text})",
            "int2" or "int4" or "int8" or "float4" or "float8" => $"CAST({text} AS {to.Text})",
            _ => null,
        };
    }

    private void Add<T>(IReadOnlyList<T?> row, Func<PgType, T, string> read)
        where T : class
    {
        for (var i = 0; i < row.Count; i++)
        {
            try
            {
                var text = row[i] is { } value ? read(Columns[i].Type, value) : null;
                _values[i].Add(text);
                _bytes += Encoding.UTF8.GetByteCount(text ?? "") + 2;
            }
            catch (Exception e) when (e is PgException or SqlException)
            {
                var state = (e as PgException)?.State ?? SqlState.OfCode(ErrorCodes.Of(e));
                if (state == SqlState.ProtocolViolation) state = SqlState.BadCopyFormat;
                throw new PgException(state, $"COPY failed at row {Count + 1}, column \"{Columns[i].Name}\": {e.Message}");
            }
        }

        Count++;
    }

    private string List(PgType element, List<string?> items) =>
        JsonSerializer.Serialize(items.Select(item => item is null ? null : Scalar(element, item)), StoredJson.Options);

    private string Scalar(PgType type, string text) => type.Name switch
    {
        "bool" or "date" or "time" or "timestamp" or "interval" => Read(text, type, _zone) ?? throw Invalid(type, text),
        "timestamptz" => Read(text, type, _zone) ?? InNamedZone(text),
        // DuckDB would round 1.5, and read 0x1F.
        "int2" or "int4" or "int8" => long.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out _)
            ? text : throw Invalid(type, text),
        "numeric" => Literals.ParseNumeric(text.Trim()).Plain,
        "bytea" => Literals.HexOf(text),
        _ => text,
    };

    // The constant of a value that needs no clock and no zone's rules; otherwise null.
    private static string? Read(string text, PgType type, Zone zone) => LiteralReader.Read(text, SqlType.Named(type.Name)!, zone).Constant;

    private string InNamedZone(string text) => Read(text, PgType.TimestampTz, Zone.Utc) is null
        ? throw PgException.Unsupported("A timestamptz with a word or the name of a zone is not supported. Write its offset.")
        : $"{Read(text, PgType.Timestamp, Zone.Utc)} {zone.Name}";

    private static PgException Invalid(PgType type, string text) =>
        new(SqlState.InvalidText, $"'{text[..Math.Min(text.Length, 60)]}' is not a valid {type.SqlName}.");
}
