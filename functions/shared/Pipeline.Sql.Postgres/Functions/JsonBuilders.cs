using static Pipeline.Sql.Postgres.Lambdas;

namespace Pipeline.Sql.Postgres;

/// <summary>Making JSON. It is put together as text, so that numerics keep their digits.</summary>
internal static class JsonBuilders
{
    private static readonly SqlType s_built = SqlType.Json with { PrintsAlike = false };

    public static void AddTo(Overloads table)
    {
        table.Add("to_json to_jsonb row_to_json array_to_json(any)", call => ToJson(call[0], call.Context), Traits.Differs);
        table.Add("json_build_object jsonb_build_object(any...)", BuildObject, Traits.TakesNulls);
        // With pairs of keys and values, it is DuckDB's. PostgreSQL's takes one or two arrays.
        table.Add("json_object(text, any, any...)", call => call is { Count: 2 } && call[0].Constant is ['{', ..]
            ? throw Errors.Unsupported("json_object() of arrays", "Use json_build_object().") : BuildObject(call), Traits.TakesNulls);
        table.Add("json_build_array jsonb_build_array(any...)",
            call => Enclose("[]", Separated(call.Arguments.Select(item => OrNull(item, call.Context)), ", ")), Traits.TakesNulls);
        table.Add("json_agg jsonb_agg(any)", call => ArrayToJson(Aggregates.Collect(call), ", ", call.Context), Traits.Aggregate);
        table.Add("json_object_agg jsonb_object_agg(any, any)",
            call => Enclose("{}", call.Aggregate("string_agg", Pair(call[0], call[1], call.Context), "', '")), Traits.Aggregate);
    }

    public static Value ToJson(Value value, TranslationContext context)
    {
        SqlNesting.EnsureStack();
        value = PaddedText.Pad(context.Casts.Resolve(value));
        if (value.Type.IsJson) return value.As(s_built);
        if (value.Kind == Kind.Array) return ArrayToJson(value, ",", context);
        if (value.Kind is Kind.Other or Kind.Unresolved or Kind.Text or Kind.Bool) return new Value($"to_json({value})", s_built);
        var printable = value.Kind == Kind.Approximate ? SqlType.Float8 : value.Type with { PrintsAlike = true };
        var text = Value.Text(new TextOutput(context).Print(value with { Type = printable }));
        if (value.Type.IsNumber) return Value.Cast($"""regexp_replace({text}, '-?Infinity|NaN', '"\0"')""", s_built);
        if (value.Kind is Kind.Timestamp or Kind.TimestampTz)
            text = Value.Text($@"regexp_replace(regexp_replace({text}, ' ', 'T'), '([+-]\d\d)( BC)?$', '\1:00\2')");
        return new Value($"to_json({text})", s_built);
    }

    /// <summary>A row as an object.</summary>
    public static Value Object(IReadOnlyList<Column> columns, TranslationContext context) => Enclose("{}",
        Separated(columns.Select(column => $"(to_json({SqlText.Literal(column.Name)}) || ':' || {OrNull(column.Value, context)})"), ","));

    private static Value BuildObject(Call call)
    {
        if (call.Count % 2 == 1) throw Errors.Invalid($"{call.Name}() takes pairs of keys and values.");
        return Enclose("{}", Separated(call.Arguments.Chunk(2).Select(pair => Pair(pair[0], pair[1], call.Context)), ", "));
    }

    private static Value ArrayToJson(Value array, string separator, TranslationContext context) =>
        Enclose("[]", ArrayFunctions.Join(Map(array, element => Value.Text(OrNull(element, context))), $"'{separator}'"));

    private static string Pair(Value key, Value value, TranslationContext context)
    {
        if (key.Type.IsJson || key.Kind == Kind.Array) throw Errors.Invalid("The key of a JSON object cannot be JSON or an array.");
        var name = ToJson(key.Type.IsDateOrTimestamp ? key : context.Casts.To(key, SqlType.Text), context);
        var checkedName = key.Constant is null ? $"coalesce({name}, error('The key of a JSON object cannot be null.'))" : name.Sql;
        return $"({checkedName} || ' : ' || {OrNull(value, context)})";
    }

    private static string OrNull(Value value, TranslationContext context) => $"coalesce({ToJson(value, context).As(SqlType.Text)}, 'null')";

    private static string Separated(IEnumerable<string> items, string separator) =>
        $"concat_ws('{separator}', {string.Join(", ", items.DefaultIfEmpty("''"))})";

    private static Value Enclose(string brackets, string content) =>
        Value.Cast($"'{brackets[0]}' || {content} || '{brackets[1]}'", s_built);
}
