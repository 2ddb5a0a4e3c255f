using System.Globalization;
using System.Numerics;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>What the log of a Delta table says of the values in a file: how many rows it has, and of its first columns the least and the greatest value.</summary>
internal static class DeltaStatistics
{
    // As many columns as other writers keep, and as many characters of a text.
    private const int MostColumns = 32;
    private const int MostCharacters = 32;

    /// <summary>How many rows a file has; null where the log does not say.</summary>
    public static long? Rows(string? statistics)
    {
        if (statistics is null) return null;
        // The first field, as a rule, of a long text.
        var reader = new Utf8JsonReader(System.Text.Encoding.UTF8.GetBytes(statistics));
        try
        {
            while (reader.Read())
            {
                if (reader.TokenType == JsonTokenType.PropertyName && reader.CurrentDepth == 1 && reader.ValueTextEquals("numRecords"u8))
                    return reader.Read() && reader.TryGetInt64(out var rows) ? rows : null;
                if (reader.TokenType == JsonTokenType.PropertyName) reader.Skip();
            }
        }
        catch (JsonException)
        {
            // Nothing is known, then.
        }

        return null;
    }

    /// <summary>Reads what is said of some columns, so that a file can be left out as a row group can.</summary>
    /// <param name="statistics">The text of the log; null where there is none.</param>
    /// <param name="columns">The columns.</param>
    public static RowGroupStatistics? Read(string? statistics, IReadOnlyList<ColumnSchema> columns)
    {
        if (statistics is null) return null;
        try
        {
            using var document = JsonDocument.Parse(statistics);
            var root = document.RootElement;
            if (!root.TryGetProperty("numRecords", out var count) || !count.TryGetInt64(out var rows)) return null;
            return new RowGroupStatistics(rows, columns.ToDictionary(c => c.Name, c => new ColumnStatistics(
                Value(root, "minValues", c), c.Type is "FLOAT" or "DOUBLE" ? null : Value(root, "maxValues", c),
                Find(root, "nullCount", c) is { ValueKind: JsonValueKind.Number } nulls ? nulls.GetInt64() : null), StringComparer.OrdinalIgnoreCase));
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException or FormatException)
        {
            return null;
        }
    }

    /// <summary>Says of a file what its footer says.</summary>
    public static string Write(ParquetFooter footer)
    {
        var (least, greatest, nulls) = (new JsonObject(), new JsonObject(), new JsonObject());
        foreach (var (index, column) in footer.Columns.Index().Take(MostColumns))
        {
            var chunks = footer.RowGroups.Where(g => g.Rows > 0).Select(g => (g.Rows, g.Chunks[index].Statistics)).ToList();
            if (chunks.TrueForAll(c => c.Statistics.NullCount is not null)) nulls[column.Name] = chunks.Sum(c => c.Statistics.NullCount!.Value);
            var valued = chunks.Where(c => c.Statistics.NullCount != c.Rows).Select(c => c.Statistics).ToList();
            if (valued.Count == 0 || Order(column.Type) is not { } order) continue;
            if (valued.TrueForAll(c => c.Min is not null) && Bound(valued.MinBy(c => c.Min!, order)!.Min!, column.Type, isMax: false) is { } min) least[column.Name] = min;
            if (valued.TrueForAll(c => c.Max is not null) && Bound(valued.MaxBy(c => c.Max!, order)!.Max!, column.Type, isMax: true) is { } max) greatest[column.Name] = max;
        }

        return new JsonObject { ["numRecords"] = footer.Rows, ["minValues"] = least, ["maxValues"] = greatest, ["nullCount"] = nulls }.ToJsonString(s_plain);
    }

    private static readonly JsonSerializerOptions s_plain = new() { Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private static JsonElement? Find(JsonElement root, string kind, ColumnSchema column) =>
        root.TryGetProperty(kind, out var values) && values.TryGetProperty(column.StoredName, out var value) ? value : null;

    private static string? Value(JsonElement root, string kind, ColumnSchema column) => Find(root, kind, column) switch
    {
        // Others cut a maximum to milliseconds.
        { ValueKind: JsonValueKind.String } time when kind == "maxValues" && column.Type.StartsWith("TIMESTAMP", StringComparison.Ordinal) =>
            DateTimeOffset.Parse(time.GetString()!, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal) is var max && max < DateTimeOffset.MaxValue.AddMilliseconds(-1)
                ? max.AddMilliseconds(1).UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss.ffffff", CultureInfo.InvariantCulture) + (column.Type.EndsWith("ZONE", StringComparison.Ordinal) ? "+00" : "") : null,
        // A text may be cut, which makes a minimum less, but a maximum too small: the cut ones end with the last character there is.
        { ValueKind: JsonValueKind.String } text => text.GetString(),
        { ValueKind: JsonValueKind.Number } number when column.Type.StartsWith("DECIMAL(", StringComparison.Ordinal) =>
            DecimalBound(number, column.Type, isMax: kind == "maxValues"),
        // Not what a number of many digits becomes as a double.
        { ValueKind: JsonValueKind.Number } number => number.GetRawText(),
        _ => null,
    };

    // delta-rs computes the bounds of a DECIMAL as doubles, and clamps those without a scale to 64 bits. So a bound is the outermost value
    // of the type that such a double may stand for, which for up to 14 digits is the number itself.
    private static string? DecimalBound(JsonElement number, string type, bool isMax)
    {
        const double RelativeError = 4e-15;
        if (number.TryGetInt64(out var integer) && integer == (isMax ? long.MaxValue : long.MinValue)) return null;
        var digits = type["DECIMAL(".Length..^1].Split(',').Select(part => int.Parse(part, CultureInfo.InvariantCulture)).ToList();
        var scale = digits.ElementAtOrDefault(1);
        var unscaled = number.GetDouble() * Math.Pow(10, scale);
        var error = Math.Abs(unscaled) * RelativeError;
        if (!double.IsFinite(unscaled + error)) return null;
        var bound = new BigInteger(isMax ? Math.Floor(unscaled + error) : Math.Ceiling(unscaled - error));
        return BigInteger.Abs(bound) < BigInteger.Pow(10, digits[0]) ? StatisticsReader.Decimal(bound, scale) : null;
    }

    private static Comparer<string>? Order(string type) => DuckDbType.Parse(type).Name switch
    {
        "TINYINT" or "SMALLINT" or "INTEGER" or "BIGINT" or "DECIMAL" => Comparer<string>.Create((a, b) => Number(a).CompareTo(Number(b))),
        "FLOAT" or "DOUBLE" => Comparer<string>.Create((a, b) => double.Parse(a, CultureInfo.InvariantCulture).CompareTo(double.Parse(b, CultureInfo.InvariantCulture))),
        "VARCHAR" => Comparer<string>.Create((a, b) => System.Text.Encoding.UTF8.GetBytes(a).AsSpan().SequenceCompareTo(System.Text.Encoding.UTF8.GetBytes(b))),
        "DATE" or "TIMESTAMP" or "TIMESTAMP WITH TIME ZONE" => Comparer<string>.Create(string.CompareOrdinal),
        _ => null,
    };

    // Numbers of one column have their point at one place.
    private static BigInteger Number(string text) => BigInteger.Parse(text.Replace(".", "", StringComparison.Ordinal), CultureInfo.InvariantCulture);

    private static JsonNode? Bound(string value, string type, bool isMax) => DuckDbType.Parse(type).Name switch
    {
        "VARCHAR" when value.Length > MostCharacters => isMax ? null : value[..(char.IsHighSurrogate(value[MostCharacters - 1]) ? MostCharacters - 1 : MostCharacters)],
        "VARCHAR" or "DATE" => value,
        "TIMESTAMP" or "TIMESTAMP WITH TIME ZONE" => Moment(value, isMax),
        _ => JsonNode.Parse(value == "-0.0" ? "0.0" : value),
    };

    // Milliseconds are what others keep: a maximum is rounded up, as its rows would be skipped.
    private static string Moment(string value, bool isMax)
    {
        // A file may count nanoseconds, but these types are read as microseconds.
        const string Format = "yyyy-MM-dd HH:mm:ss.FFFFFF";
        var text = value.Replace("+00", "", StringComparison.Ordinal);
        var time = DateTime.ParseExact(text[..Math.Min(text.Length, Format.Length)], Format, CultureInfo.InvariantCulture);
        var rest = time.Ticks % TimeSpan.TicksPerMillisecond;
        if (isMax && rest > 0 && time < DateTime.MaxValue.AddMilliseconds(-1)) time = time.AddMilliseconds(1);
        return time.AddTicks(-(time.Ticks % TimeSpan.TicksPerMillisecond)).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
    }
}
