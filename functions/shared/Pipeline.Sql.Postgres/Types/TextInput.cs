using static Pipeline.Sql.Postgres.Lambdas;

namespace Pipeline.Sql.Postgres;

/// <summary>The casts from text that is not constant. Only forms that DuckDB reads as PostgreSQL does get to its cast.</summary>
internal static class TextInput
{
    private const int NumericScale = 16;
    private const string Time = @"\d\d?:\d\d(:\d\d(\.\d{1,6}0*)?)?";
    private const string Offset = @"(Z|[+-]\d\d(:?\d\d)?)";
    private const string Timestamp = $@"-?infinity|\d{{4}}[-/]\d\d?[-/]\d\d?([ T]{Time}{Offset}?)?";
    private const string Interval =
        $@"(-?\d+ *(year|month|mon|week|day|hour|minute|min|second|sec|millisecond|microsecond)s? *)*(-?\d*{Time})?";

    public static Value Parse(Value text, SqlType type, Zone zone)
    {
        if (type == SqlType.AnyNumeric)
        {
            var decimals =
                Checked(text, type, $@"[+-]?\d*(\.\d{{0,{NumericScale}}}0*)?", $"12.5, with up to {NumericScale} decimal places");
            return decimals.As(SqlType.Decimal(SqlType.MaxPrecision, NumericScale) with { PrintsAlike = false });
        }

        return type.Kind switch
        {
            Kind.Int2 or Kind.Int4 or Kind.Int8 => Checked(text, type, @"[+-]?\d+", "42").As(type),
            Kind.Numeric => Checked(text, type, @"[+-]?\d*\.?\d*", "12.5").As(type),
            Kind.Float4 or Kind.Float8 => Checked(text, type, "[^_]*", "12.5").As(type),
            Kind.Bool => Boolean(Checked(text, type, $"{LiteralReader.TruePattern}|{LiteralReader.FalsePattern}", "true")),
            Kind.Date => Checked(text, type, Timestamp, "2024-01-31 13:45:00").As(type),
            Kind.Timestamp => WithoutOffset(Checked(text, type, Timestamp, "2024-01-31 13:45:00")).As(type),
            Kind.TimestampTz => Instant(Checked(text, type, Timestamp, "2024-01-31 13:45:00+01"), zone),
            Kind.Time => Checked(text, type, Time, "13:45:00").As(type),
            Kind.Interval => Checked(text, type, Interval, "1 month 2 days 03:00:00").As(type),
            Kind.Bytea => Bytes(Checked(text, type, @"\\x([0-9a-f]{2})*|[^\\]*", @"\x00ff")),
            Kind.Array => throw Errors.Unsupported("A cast from text to an array", "Use string_to_array()."),
            _ => text.As(type),
        };
    }

    private static Value Checked(Value text, SqlType type, string pattern, string example) => Value.Text(Let(text, x =>
        $"CASE WHEN NOT {Matches(x, pattern)} THEN error('Could not convert ''' || left({x}, 60) || "
        + $"{SqlText.Literal($"' to {type.Name}. Write it like {example}.")}) ELSE {x} END"));

    private static string Matches(Value text, string pattern) => $@"regexp_full_match({text}, '(?i)\s*({pattern})\s*')";

    // PostgreSQL ignores the offset, where our cast would convert to UTC.
    private static Value WithoutOffset(Value text) => Value.Text($@"regexp_replace({text}, '(:\d\d:\d\d[.\d]*){Offset}\s*$', '\1')");

    private static Value Boolean(Value text) => Value.Bool(Matches(text, LiteralReader.TruePattern));

    private static Value Bytes(Value text) =>
        new(Let(text, x => $@"CASE WHEN starts_with({x}, '\x') THEN from_hex(substr({x}, 3)) ELSE encode({x}) END"), SqlType.Bytea);

    private static Value Instant(Value text, Zone zone)
    {
        if (zone == Zone.Utc) return text.As(SqlType.TimestampTz);
        var sql = Let(text, x => $"CASE WHEN {Matches(x, $".*:.*{Offset}")} THEN {x.As(SqlType.TimestampTz)} "
            + $"ELSE {zone.ToInstant(x.As(SqlType.Timestamp).Sql)} END");
        return new Value(sql, SqlType.TimestampTz);
    }
}
