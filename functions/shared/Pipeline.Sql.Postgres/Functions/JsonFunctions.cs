using System.Text.Json;
using static Pipeline.Sql.Postgres.Lambdas;

namespace Pipeline.Sql.Postgres;

/// <summary>
/// Reading JSON. DuckDB passes the numbers of a document through doubles, so they travel as marked strings here. Of equal keys it takes
/// the first and PostgreSQL the last, so members are found by their position.
/// </summary>
internal static class JsonFunctions
{
    // All up to the next number outside a string, and that number.
    private const string NextNumber = """((?:"(?:[^"\\]|\\.)*"|[^"\d-])*)(-?\d[\d.eE+-]*)""";

    private static readonly SqlType s_part = SqlType.Json with { PrintsAlike = false };

    public static void AddTo(Overloads table)
    {
        table.Add("->(json, text|int4)", call => Unmark(Step(Mark(call[0]), call[1])), Traits.Differs);
        table.Add("->>(json, text|int4)", call => ToText(Unmark(Step(Mark(call[0]), call[1]))), Traits.Differs);
        table.Add("#>(json, text[])", call => Follow(call, PathOf(call)));
        table.Add("#>>(json, text[])", call => ToText(Follow(call, PathOf(call))));
        table.Add("json_extract_path jsonb_extract_path(json, text...)", call => Follow(call, call.Arguments.Skip(1)), Traits.Differs);
        table.Add("json_extract_path_text jsonb_extract_path_text(json, text...)", call =>
            ToText(Follow(call, call.Arguments.Skip(1))), Traits.Differs);
        table.Add("? jsonb_exists(json, text)", SqlType.Bool, "CASE json_type($1) WHEN 'OBJECT' THEN list_contains(json_keys($1), $2) "
            + "WHEN 'ARRAY' THEN list_contains(json_extract($1, '$[*]'), to_json($2)) ELSE json_extract($1, '$') = to_json($2) END");
        table.Add("?| ?&(json, text[])", HasKeys);
        table.Add("@>(jsonb|json, jsonb)", call => Contains(call[0], call.Constant(1, "{}"), call));
        table.Add("<@(jsonb, jsonb|json)", call => Contains(call[1], call.Constant(0, "{}"), call));
        table.Add("json_typeof jsonb_typeof(json)", SqlType.Text,
            "regexp_replace(replace(lower(json_type($1)), 'varchar', 'string'), 'u?bigint|double', 'number')");
        table.Add("json_array_length jsonb_array_length(json)", call =>
            Value.Cast($"json_array_length({Only("ARRAY", call[0])})", SqlType.Int4));
        table.Add("json_array_elements jsonb_array_elements(json)", call => Children(Only("ARRAY", call[0]), "$[*]"), Traits.ReturnsSet);
        table.Add("json_array_elements_text jsonb_array_elements_text(json)",
            call => Map(Children(Only("ARRAY", call[0]), "$[*]"), ToText), Traits.ReturnsSet);
        table.Add("json_object_keys jsonb_object_keys(json)", call => Keys(call.Name, call[0]), Traits.ReturnsSet);
        table.Add("json_each jsonb_each json_each_text jsonb_each_text(json)",
            call => throw Errors.Unsupported($"{call.Name}() in an expression", "Call it in FROM."), Traits.ReturnsSet);
    }

    /// <summary>The arrays of the keys and values of <c>json_each</c> and its variants.</summary>
    public static List<Column> Each(string function, IReadOnlyList<Value> arguments, TranslationContext context)
    {
        var document = arguments is [var only]
            ? context.Casts.Resolve(only, SqlType.Json) : throw Errors.Invalid($"{function}() takes one object.");
        var keys = Keys(function, document);
        var values = IsJsonb(function) ? Map(keys, key => Unmark(Step(Mark(document), key))) : Children(document, "$.*");
        return [new Column("key", keys),
            new Column("value", function.EndsWith("text", StringComparison.Ordinal) ? Map(values, ToText) : values)];
    }

    private static bool IsJsonb(string function) => function.StartsWith("jsonb", StringComparison.Ordinal);

    private static IReadOnlyList<Value> PathOf(Call call) => call[1].IsNull ? []
        : call[1].Elements ?? throw Errors.Unsupported($"The operator {call.Name} with a computed path", "List its keys.");

    private static Value HasKeys(Call call) => Value.Bool(Bind(call.Arguments, x =>
    {
        var found = Map(x[1], key => call.Invoke("?", x[0], key));
        var test = call.Name == "?|" ? $"list_contains({found}, true)" : $"NOT list_contains({found}, false)";
        return $"CASE WHEN {x[0]} IS NOT NULL THEN {test} END";
    }));

    // Only at the top does an array contain a bare value.
    private static Value Contains(Value document, string wanted, Call call) => Value.Bool(Bind([Mark(document)], x =>
    {
        var part = JsonElement.Parse(wanted, new JsonDocumentOptions { MaxDepth = SqlParser.MaxDepth });
        var isScalar = part.ValueKind is not (JsonValueKind.Object or JsonValueKind.Array);
        var test = isScalar ? $"{Includes(x[0], part, call)} OR {HasElement(x[0], part, call)}" : Includes(x[0], part, call);
        return $"CASE WHEN {x[0]} IS NOT NULL THEN coalesce({test}, false) END";
    }));

    private static string Includes(Value marked, JsonElement part, Call call)
    {
        SqlNesting.EnsureStack();
        call.Context.Count(marked.Sql);
        return Let(marked, x => part.ValueKind switch
        {
            JsonValueKind.Object => AllOf(x, "OBJECT", part.EnumerateObject().Reverse().DistinctBy(member => member.Name)
                .Select(member => Includes(Step(x, Value.Literal(member.Name, SqlType.Text)), member.Value, call))),
            JsonValueKind.Array => AllOf(x, "ARRAY", part.EnumerateArray().Select(element => HasElement(x, element, call))),
            JsonValueKind.String => $"({x} = to_json({SqlText.Literal(part.GetString()!)}))",
            JsonValueKind.Number => $"""CASE WHEN starts_with({x}, '"\u0000') THEN {IsNumber(x, part.GetRawText(), call)} END""",
            _ => $"({x} = '{part.GetRawText()}')",
        });

        static string AllOf(Value x, string kind, IEnumerable<string> tests) =>
            $"({string.Join(" AND ", tests.Prepend($"json_type({x}) = '{kind}'"))})";
    }

    private static Value IsNumber(Value marked, string number, Call call) =>
        Comparisons.Compare("=", call.Casts.To(Unmark(marked), SqlType.AnyNumeric), LiteralReader.Number(number), call.Context);

    private static string HasElement(Value marked, JsonElement part, Call call)
    {
        var elements = new Value($"json_extract({marked}, '$[*]')", SqlType.ArrayOf(s_part));
        return $"list_contains({Map(elements, element => Value.Bool(Includes(element, part, call)))}, true)";
    }

    private static Value Only(string kind, Value document) => new(
        Let(document, x => Errors.FailIf($"json_type({x}) <> '{kind}'", $"The JSON value is no {kind.ToLowerInvariant()}.", x.Sql)),
            document.Type);

    // jsonb has each key once, and shorter keys first.
    private static Value Keys(string function, Value document)
    {
        var keys = new Value($"json_keys({Only("OBJECT", document)})", SqlType.ArrayOf(SqlType.Text));
        if (!IsJsonb(function)) return keys;
        var sortable = Map(keys, key => Value.Text($"(printf('%010d', strlen({key})) || {key})"));
        return Map(keys with { Sql = $"list_sort(list_distinct({sortable}))" }, key => Value.Text($"substr({key}, 11)"));
    }

    private static Value Children(Value document, string path) =>
        Map(new Value($"json_extract({Mark(document)}, '{path}')", SqlType.ArrayOf(s_part)), Unmark);

    private static Value Step(Value document, Value key) =>
        new(key.Type.IsInteger ? Let(document, key, Element) : Let(document, key, Member), s_part);

    private static string Element(Value array, Value index) =>
        $"list_extract(json_extract({array}, '$[*]'), {index} + CAST({index} >= 0 AS BIGINT))";

    private static string Member(Value document, Value key) =>
        $"list_extract(json_extract({document}, '$.*'), - list_position(list_reverse(json_keys({document})), {key}))";

    // In a path, a number is an index where it meets an array.
    private static Value Follow(Call call, IEnumerable<Value> path) => Unmark(path.Aggregate(Mark(call[0]), (parent, step) =>
    {
        var sql = Let(parent, step, (x, key) =>
        {
            var index = new Value($@"TRY_CAST(regexp_extract({key}, '^\s*[+-]?\d+$') AS INTEGER)", SqlType.Int4);
            return $"coalesce({Member(x, key)}, {Element(x, index)})";
        });
        call.Context.Count(sql);
        return new Value(sql, s_part);
    }));

    // PostgreSQL cannot extract \u0000, so no string starts with it. The 0 at the end keeps the pattern from starting within a string.
    private static Value Mark(Value document) => new(
        $"""json_extract(regexp_replace('[' || {document} || ',0]', '{NextNumber}', '\1"\\u0000\2"', 'g'), '$[0]')""", s_part);

    private static Value Unmark(Value part) => Value.Cast($"""regexp_replace({part}, '"\\u0000([^"]*)"', '\1', 'g')""", s_part);

    // Of an object, an array or an exponent, json and jsonb have different texts, and a column does not say which it was.
    private static Value ToText(Value part) => Value.Text(Let(part.As(SqlType.Text), x => Errors.FailIf(
        $@"regexp_matches({x}, '^[\[{{]..|^[-\d.]+[eE]')",
        "Extracting a JSON object, array or number with an exponent as text is not supported. Use -> instead.",
        $"""CASE WHEN starts_with({x}, '"') THEN json_extract_string({x}, '$') WHEN {x} <> 'null' THEN {x} END""")));
}
