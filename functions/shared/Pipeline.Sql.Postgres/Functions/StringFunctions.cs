using System.Globalization;
using System.Text.RegularExpressions;
using static Pipeline.Sql.Postgres.Lambdas;

namespace Pipeline.Sql.Postgres;

/// <summary>Functions of strings and bytes.</summary>
internal static partial class StringFunctions
{
    // PostgreSQL 15's keywords that cannot stand everywhere as names.
    private const string Keywords =
        "all|analyse|analyze|and|any|array|as|asc|asymmetric|authorization|between|bigint|binary|bit|boolean|both|case|cast|"
        + "char|character|check|coalesce|collate|collation|column|concurrently|constraint|create|cross|current_(catalog|date|role|"
        + "schema|time|timestamp|user)|dec|decimal|default|deferrable|desc|distinct|do|else|end|except|exists|extract|false|fetch|"
        + "float|for|foreign|freeze|from|full|grant|greatest|group|grouping|having|ilike|in|initially|inner|inout|int|integer|"
        + "intersect|interval|into|is|isnull|join|lateral|leading|least|left|like|limit|localtime|localtimestamp|national|natural|"
        + "nchar|none|normalize|not|notnull|null|nullif|numeric|offset|on|only|or|order|out|outer|overlaps|overlay|placing|"
        + "position|precision|primary|real|references|returning|right|row|select|session_user|setof|similar|smallint|some|substring|"
        + "symmetric|table|tablesample|then|time|timestamp|to|trailing|treat|trim|true|union|unique|user|using|values|varchar|"
        + "variadic|verbose|when|where|window|with|xml(attributes|concat|element|exists|forest|namespaces|parse|pi|root|serialize|"
        + "table)";

    public static void AddTo(Overloads table)
    {
        table.Add("length char_length character_length(text)", SqlType.Int4, "length($1)");
        table.Add("octet_length(text)", SqlType.Int4, "strlen($1)");
        table.Same("bit_length ascii(text)", SqlType.Int4);
        table.Add("chr(int4)", SqlType.Text, Errors.FailIf("$1 = 0", "null character not permitted", "chr($1)"));
        table.Same("lower md5(text)", SqlType.Text);
        table.Add("upper(text)", call => call.Context.DefinesColumns ? Value.Text($"upper({call[0]})") : Upper(call[0]));
        table.Add("initcap(text)", Capitalize);
        table.Add("btrim ltrim rtrim(text, text?)", call => Value.Text($"{call.Name.TrimStart('b')}({call[0]}, {OrSpace(call, 1)})"));
        table.Add("lpad rpad(text, int4, text?)", call => Value.Text($"{call.Name}({call[0]}, {call[1]}, {OrSpace(call, 2)})"));
        table.Same("left right repeat(text, int4)", SqlType.Text);
        table.Same("replace translate(text, text, text)", SqlType.Text);
        table.Add("reverse(text)", call => Value.Text(ArrayFunctions.Join(Value.Text($"list_reverse(string_split({call[0]}, ''))"), "''")));
        table.Add("strpos position(text, text)", SqlType.Int4, "strpos($1, $2)");
        table.Add("starts_with ^@(text, text)", SqlType.Bool, "starts_with($1, $2)");
        table.Add("substr substring(text, int4, int4?)", Substring);
        table.Add("overlay(text, text, int4, int4?)", Overlay);
        table.Add("split_part(text, text, int4)", SplitPart);
        table.Add("concat(any, any...)", call => Value.Text($"concat({Printed(call, 0)})"), Traits.TakesNulls);
        table.Add("concat_ws(text, any, any...)", call => Value.Text($"concat_ws({call[0]}, {Printed(call, 1)})"), Traits.TakesNulls);
        table.Add("format(text, any...)", Format, Traits.TakesNulls | Traits.Differs);
        table.Add("quote_ident(text)", SqlType.Text,
            $"CASE WHEN regexp_full_match($1, '[a-z_][a-z0-9_]*') AND NOT regexp_full_match($1, '{Keywords}') THEN $1 "
            + """ELSE '"' || replace($1, '"', '""') || '"' END""");
        table.Add("quote_literal(any)", call => Quote(call.Casts.To(call[0], SqlType.Text)));
        table.Add("quote_nullable(any)", call => QuoteNullable(call.Casts.To(call[0], SqlType.Text)), Traits.TakesNulls);
        table.Add("to_hex(int4)", SqlType.Text, "lower(to_hex(CAST($1 AS BIGINT) & 4294967295))", Traits.Differs);
        table.Add("to_hex(int8)", SqlType.Text, "lower(to_hex($1))", Traits.Differs);
        table.Add("length octet_length(bytea)", SqlType.Int4, "octet_length($1)");
        table.Add("current_user session_user()", SqlType.Text, "current_user()");
        table.Same("is_member(text)", SqlType.Bool);
        table.Same("md5(bytea)", SqlType.Text);
        table.Add("sha256(bytea)", SqlType.Bytea, "from_hex(sha256($1))", Traits.Differs);
        table.Add("encode convert_from(bytea, text)", Encode);
        table.Add("decode convert_to(text, text)", Decode);
    }

    private static string OrSpace(Call call, int index) => index < call.Count ? call[index].Sql : "' '";

    private static string Printed(Call call, int first) =>
        string.Join(", ", call.Arguments.Skip(first).Select(new TextOutput(call.Context).PrintShort));

    // DuckDB turns ß into a capital that PostgreSQL does not use.
    private static Value Upper(Value text) => Value.Text(Let(text, x =>
    {
        var pieces = Map(Value.Text($"string_split({x}, 'ß')"), piece => Value.Text($"upper({piece})"));
        return $"CASE WHEN contains({x}, 'ß') THEN list_aggr({pieces}, 'string_agg', 'ß') ELSE upper({x}) END";
    }));

    private static Value Capitalize(Call call)
    {
        var words = Value.Text($@"regexp_extract_all({call[0]}, '[\pL\p{{Nd}}]+|[^\pL\p{{Nd}}]+')");
        var capitalized = Map(words, word => Value.Text($"({Upper(Value.Text($"left({word}, 1)"))} || lower(substr({word}, 2)))"));
        return Value.Text(ArrayFunctions.Join(capitalized, "''"));
    }

    // Positions before the first character count toward the length. DuckDB would count them from the end.
    private static Value Substring(Call call)
    {
        if (call[1].Integer > 0 && (call.Count == 2 || call[2].Integer >= 0))
            return Value.Text($"substr({string.Join(", ", call.Arguments)})");
        call.Differs();
        if (call.Count == 2) return Value.Text($"substr({call[0]}, {Let(call[1], start => AtLeast(1, start.Sql))})");
        return Value.Text(Let(call.Arguments, x =>
        {
            var length = AtLeast(0, $"{x[2]} + least(CAST({x[1]} AS BIGINT) - 1, 0)");
            return Errors.FailIf($"{x[2]} < 0 AND {x[0]} IS NOT NULL AND {x[1]} IS NOT NULL", "negative substring length not allowed",
                $"substr({x[0]}, {AtLeast(1, x[1].Sql)}, {length})");
        }));
    }

    /// <summary>The greater of a number and a value. Unlike greatest(), it keeps a null.</summary>
    public static string AtLeast(int min, string value) => $"CASE WHEN {value} < {min} THEN {min} ELSE {value} END";

    private static Value Overlay(Call call) => Value.Text(Let(call.Arguments, x =>
    {
        var rest = AtLeast(1, $"{x[2]} + {(call.Count == 4 ? x[3].Sql : $"length({x[1]})")}");
        return Errors.FailIf($"{x[2]} < 1", "negative substring length not allowed",
            $"left({x[0]}, {x[2]} - 1) || {x[1]} || substr({x[0]}, {rest})");
    }));

    private static Value SplitPart(Call call)
    {
        if (call[1].Constant is not { Length: > 0 }) call.Differs();
        return Value.Text(Let(call.Arguments, x =>
            $"CASE WHEN {x[0]} IS NULL OR {x[1]} IS NULL OR {x[2]} IS NULL THEN NULL "
            + $"WHEN {x[2]} = 0 THEN error('field position must not be zero') "
            + $"ELSE coalesce(list_extract(CASE WHEN {x[1]} = '' THEN [{x[0]}] ELSE string_split({x[0]}, {x[1]}) END, {x[2]}), '') END"));
    }

    private static Value Quote(Value text) => Value.Text(Let(text, x =>
        $@"(CASE WHEN contains({x}, '\') THEN 'E''' ELSE '''' END || replace(replace({x}, '\', '\\'), '''', '''''') || '''')"));

    private static Value QuoteNullable(Value text) => Value.Text($"coalesce({Quote(text)}, 'NULL')");

    private static Value Format(Call call)
    {
        if (call[0].IsNull) return call[0];
        var pieces = new List<string> { "''" };
        var next = 1;
        foreach (Match piece in FormatPiece().Matches(call.Constant(0, "")))
        {
            if (piece.Value == "%") throw Errors.Unsupported("This specifier of format()", "Use %s, %I, %L and %%, and lpad() for widths.");
            if (piece.Groups["position"] is { Success: true } position) next = int.Parse(position.ValueSpan, CultureInfo.InvariantCulture);
            pieces.Add(piece.Groups["kind"].Success ? Specifier(call, piece.Groups["kind"].Value, next++)
                : SqlText.Literal(piece.Value == "%%" ? "%" : piece.Value));
            call.Context.Count(pieces[^1]);
        }

        return Value.Text($"concat({string.Join(", ", pieces)})");
    }

    private static string Specifier(Call call, string kind, int index)
    {
        if (index >= call.Count) throw Errors.Invalid("format() has too few arguments.");
        var text = new TextOutput(call.Context).PrintShort(call[index]);
        return kind switch
        {
            "I" => $"coalesce({call.Invoke("quote_ident", text)}, error('null values cannot be formatted as an SQL identifier'))",
            "L" => QuoteNullable(text).Sql,
            _ => text.Sql,
        };
    }

    private static Value Encode(Call call) => Value.Text((call.Name, call.Constant(1, "").ToLowerInvariant()) switch
    {
        ("encode", "hex" or "") => $"lower(hex({call[0]}))",
        ("encode", "base64") => $@"regexp_replace(to_base64({call[0]}), '(.{{75}}[^=])', '\1' || chr(10), 'g')",
        ("convert_from", "utf8" or "utf-8" or "") => $"decode({call[0]})",
        _ => throw UnknownEncoding(call),
    });

    private static Value Decode(Call call)
    {
        var compact = Value.Text($@"regexp_replace({call[0]}, '\s', '', 'g')");
        var sql = (call.Name, call.Constant(1, "").ToLowerInvariant()) switch
        {
            ("decode", "hex" or "") =>
                Let(compact, x => Errors.FailIf($"length({x}) % 2 = 1", "odd number of hex digits", $"from_hex({x})")),
            ("decode", "base64") => $"from_base64({compact})",
            ("convert_to", "utf8" or "utf-8" or "") => $"encode({call[0]})",
            _ => throw UnknownEncoding(call),
        };
        return new Value(sql, SqlType.Bytea);
    }

    private static SqlException UnknownEncoding(Call call) =>
        Errors.Unsupported($"{call.Name}() with '{Errors.Shorten(call.Constant(1, ""))}'", "Use hex or base64, and UTF8 for text.");

    [GeneratedRegex(@"[^%]+|%%|%(?:(?<position>[1-9][0-9]{0,3})\$)?(?<kind>[sIL])|%")]
    private static partial Regex FormatPiece();
}
