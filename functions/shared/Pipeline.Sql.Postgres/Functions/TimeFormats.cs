using System.Text;
using System.Text.RegularExpressions;
using static Pipeline.Sql.Postgres.Lambdas;

namespace Pipeline.Sql.Postgres;

/// <summary><c>to_char</c>, <c>to_date</c> and <c>to_timestamp</c>. Their templates are compiled to SQL.</summary>
internal static partial class TimeFormats
{
    private const int MaxTemplateLength = 1_000;

    public static void AddTo(Overloads table)
    {
        table.Add("to_char(timestamptz|timestamp|time|interval, text)", Print);
        table.Add("to_date(text, text)", call => Parse(call).As(SqlType.Date));
        table.Add("to_date(any)", call => call.Casts.To(call[0], SqlType.Date));
        table.Add("to_timestamp(text, text)", call => call.Casts.To(Parse(call), SqlType.TimestampTz));
    }

    /// <summary>The template of a call.</summary>
    public static string Template(Call call, string fallback) => call.Constant(1, fallback) is { Length: <= MaxTemplateLength } template
        ? template : throw Errors.Unsupported($"A template of more than {MaxTemplateLength:N0} characters", "Concatenate several calls.");

    private static Value Print(Call call)
    {
        var pieces = Piece().Matches(Template(call, "MI"));
        var value = call[0].Kind == Kind.Time ? call.Casts.To(call[0], SqlType.Interval) : call[0];
        return Value.Text(Let(value, time =>
        {
            var parts =
                pieces.Select(piece => piece.Groups["field"].Success ? Field(piece, time, call) : SqlText.Literal(LiteralOf(piece)));
            var text = pieces.Count == 0 ? "CAST(NULL AS VARCHAR)" : $"concat({string.Join(", ", parts)})";
            var guards = time.Kind == Kind.Interval
                ? $"WHEN contains(CAST({time} AS VARCHAR), '-') THEN {Rejection("a negative interval")}"
                : $"WHEN isinf({time}) THEN NULL WHEN year({call.Casts.To(time, SqlType.Timestamp)}) < 1 THEN {Rejection("a time BC")}";
            return $"CASE {guards} WHEN {time} IS NOT NULL THEN {text} END";
        }));

        static string Rejection(string what) => $"error('to_char() of {what} is not supported. Use extract().')";
    }

    private static string LiteralOf(Match piece) =>
        piece.Groups["quoted"].Success ? Escaped().Replace(piece.Groups["quoted"].Value, "$1") : piece.Groups["literal"].Value;

    private static string Field(Match piece, Value time, Call call)
    {
        var field = piece.Groups["field"].Value;
        var name = field.ToUpperInvariant();
        var isPadded = !piece.Groups["prefix"].Success;
        var local = time.Kind == Kind.TimestampTz ? call.Casts.To(time, SqlType.Timestamp) : time;
        if (NumberOf(name, local) is var (number, width))
        {
            var keepsZeros = !SqlNames.Same(piece.Groups["prefix"].Value, "FM") || name is "MS" or "US" or ['F', 'F', _];
            var digits = $"printf('%0{(keepsZeros ? width : 1)}d', {number})";
            return piece.Groups["suffix"] is { Success: true } suffix ? $"{digits}, {InCaseOf(suffix.Value, Ordinal(number))}" : digits;
        }

        var offset = time.Kind == Kind.TimestampTz ? call.Zone.OffsetAt(time) : "0";
        var hours = $"CASE WHEN {offset} < 0 THEN '-' ELSE '+' END, printf('%02d', abs({offset}) // 3600)";
        var minutes = $"printf('%02d', abs({offset}) // 60 % 60)";
        return name switch
        {
            "AM" or "PM" => InCaseOf(field, $"CASE WHEN hour({local}) % 24 < 12 THEN 'am' ELSE 'pm' END"),
            "A.M." or "P.M." => InCaseOf(field, $"CASE WHEN hour({local}) % 24 < 12 THEN 'a.m.' ELSE 'p.m.' END"),
            _ when time.Kind == Kind.Interval => throw UnknownField(field, call),
            "MONTH" or "DAY" => InCaseOf(field, $"printf('%-{(isPadded ? 9 : 1)}s', {name.ToLowerInvariant()}name({local}))"),
            "MON" => InCaseOf(field, $"strftime({local}, '%b')"),
            "DY" => InCaseOf(field, $"strftime({local}, '%a')"),
            "AD" or "BC" => InCaseOf(field, "'ad'"),
            "TZ" when time.Kind == Kind.Timestamp => "''",
            "TZ" when call.Zone == Zone.Utc => InCaseOf(field, "'utc'"),
            "TZH" => hours,
            "TZM" => minutes,
            "OF" when isPadded => $"{hours}, ':' || nullif({minutes}, '00')",
            _ => throw UnknownField(field, call),
        };
    }

    private static (string Number, int Width)? NumberOf(string name, Value time) => name switch
    {
        "HH24" => ($"hour({time})", 2),
        "HH" or "HH12" => ($"((hour({time}) + 11) % 12 + 1)", 2),
        "MI" => ($"minute({time})", 2),
        "SS" => ($"second({time})", 2),
        "MS" => Fraction(time, 3),
        "US" => Fraction(time, 6),
        ['F', 'F', var digits] => Fraction(time, digits - '0'),
        "SSSS" or "SSSSS" => ($"(hour({time}) * 3600 + minute({time}) * 60 + second({time}))", 1),
        "YYYY" => ($"year({time})", 4),
        "YYY" or "YY" or "Y" => ($"(year({time}) % {Numerics.PowerOfTen(name.Length)})", name.Length),
        "MM" => ($"month({time})", 2),
        "DD" => ($"day({time})", 2),
        _ when time.Kind == Kind.Interval => null,
        "IYYY" => ($"isoyear({time})", 4),
        "IYY" or "IY" or "I" => ($"(isoyear({time}) % {Numerics.PowerOfTen(name.Length)})", name.Length),
        "DDD" => ($"dayofyear({time})", 3),
        "IDDD" => ($"(week({time}) * 7 - 7 + isodow({time}))", 3),
        "D" => ($"(dayofweek({time}) + 1)", 1),
        "ID" => ($"isodow({time})", 1),
        "W" => ($"((day({time}) + 6) // 7)", 1),
        "WW" => ($"((dayofyear({time}) + 6) // 7)", 2),
        "IW" => ($"week({time})", 2),
        "Q" => ($"quarter({time})", 1),
        "CC" => ($"century({time})", 2),
        "J" => ($"(CAST({time} AS DATE) - DATE '2000-01-01' + 2451545)", 1),
        _ => null,
    };

    private static (string, int) Fraction(Value time, int digits) =>
        ($"(microsecond({time}) % 1000000 // {Numerics.PowerOfTen(6 - digits)})", digits);

    private static string Ordinal(string number) =>
        $"coalesce(CASE WHEN {number} // 10 % 10 <> 1 THEN list_extract(['st', 'nd', 'rd'], {number} % 10) END, 'th')";

    // Names come capitalized.
    private static string InCaseOf(string field, string text)
    {
        if (!field.Any(char.IsLower)) return $"upper({text})";
        return char.IsLower(field[0]) ? $"lower({text})" : text;
    }

    // DuckDB is stricter about separators than PostgreSQL, and fails where they do not match.
    private static Value Parse(Call call)
    {
        var format = new StringBuilder();
        var template = Template(call, "YYYY");
        var hasOffset = call.Name == "to_timestamp" && template.EndsWith("TZH:TZM", StringComparison.OrdinalIgnoreCase);
        foreach (Match piece in Piece().Matches(hasOffset ? template[..^"TZH:TZM".Length] : template))
        {
            if (piece.Groups["suffix"].Success) throw UnknownField(piece.Groups["suffix"].Value, call);
            format.Append(piece.Groups["field"] is { Success: true } field ? Specifier(field.Value, call)
                : LiteralOf(piece).Replace("%", "%%", StringComparison.Ordinal));
        }

        var pattern = format.Append(hasOffset ? "%z" : "").ToString();
        if (!Has("%Y") || Has("%I") != Has("%p") || (Has("%g") && Has("%f")))
            throw Errors.Unsupported($"The template '{Errors.Shorten(template)}' of {call.Name}()", "It needs YYYY, and HH24 or else AM.");
        return new Value($"strptime({call[0]}, {SqlText.Literal(pattern)})", hasOffset ? SqlType.TimestampTz : SqlType.Timestamp);

        bool Has(string specifier) => pattern.Contains(specifier, StringComparison.Ordinal);
    }

    private static string Specifier(string field, Call call) => field.ToUpperInvariant() switch
    {
        "YYYY" => "%Y",
        "MM" => "%m",
        "MON" => "%b",
        "MONTH" => "%B",
        "DD" => "%d",
        "DDD" => "%j",
        "DY" => "%a",
        "DAY" => "%A",
        "HH24" => "%H",
        "HH" or "HH12" => "%I",
        "AM" or "PM" => "%p",
        "MI" => "%M",
        "SS" => "%S",
        "MS" or "FF3" => "%g",
        "US" or "FF6" => "%f",
        _ => throw UnknownField(field, call),
    };

    private static SqlException UnknownField(string field, Call call) =>
        Errors.Unsupported($"{field} in this template of {call.Name}()", "Put text that is no field in double quotes.");

    // A field is in upper case or in lower case; only names may be capitalized.
    [GeneratedRegex("""
        (?<prefix>FM|fm|TM|tm)?
        (?: (?<field> Month|Mon|Day|Dy
            | A\.[DM]\.|B\.C\.|P\.M\.|A[DM]|BC|PM|CC|DAY|DY|D{1,3}|FF[1-6]|FX|HH(?:12|24)?|IDDD|I[DW]|IY{0,3}|J|MONTH|MON|M[IMS]|OF|Q|RM
            | S{4,5}|SS|TZ[HM]?|US|WW?|Y,YYY|Y{1,4}
            | a\.[dm]\.|b\.c\.|p\.m\.|a[dm]|bc|pm|cc|day|dy|d{1,3}|ff[1-6]|fx|hh(?:12|24)?|iddd|i[dw]|iy{0,3}|j|month|mon|m[ims]|of|q|rm
            | s{4,5}|ss|tz[hm]?|us|ww?|y,yyy|y{1,4} ) (?:(?<suffix>TH|th)|SP)?
          | "(?<quoted>(?:\\.|[^"])*)"? | \\(?<literal>") | (?<literal>[\ud800-\udbff]?.) )
        """, RegexOptions.IgnorePatternWhitespace | RegexOptions.Singleline)]
    private static partial Regex Piece();

    [GeneratedRegex(@"\\(.)", RegexOptions.Singleline)]
    private static partial Regex Escaped();
}
