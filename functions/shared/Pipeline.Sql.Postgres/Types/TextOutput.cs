using static Pipeline.Sql.Postgres.Lambdas;

namespace Pipeline.Sql.Postgres;

/// <summary>The casts to text: SQL that prints a value as PostgreSQL does.</summary>
internal sealed class TextOutput(TranslationContext context)
{
    public string Print(Value value)
    {
        SqlNesting.EnsureStack();
        if (value.Type.IsFloat || value.Kind is Kind.Interval or Kind.Bytea or Kind.Array || !value.Type.PrintsAlike)
            context.Differs($"A value of type {value.Type.Name} is printed differently");
        if (!value.Type.PrintsAlike)
        {
            throw value.Type.IsJson ? Errors.Unsupported("Converting jsonb or computed json to text", "Select it as it is, or use ->>.")
                : Errors.Unsupported("Converting a numeric without a fixed scale to text", "Use round(x, places) or to_char().");
        }

        return value.Kind switch
        {
            // With no digit before the point, DuckDB would print .5.
            Kind.Numeric => value.As(SqlType.Decimal(SqlType.MaxPrecision, value.Type.Scale)).As(SqlType.Text).Sql,
            Kind.Float4 or Kind.Float8 => Let(value, Float),
            Kind.Date or Kind.Timestamp => WithEra(value.As(value.Type.Base).As(SqlType.Text).Sql),
            Kind.TimestampTz => WithEra(Let(value, x => $"CAST({context.Zone.ToLocal(x.Sql)} AS VARCHAR) || coalesce({Offset(x)}, '')")),
            Kind.Interval => Let(value, Interval),
            Kind.Bytea => $@"('\x' || lower(hex({value})))",
            Kind.Array => $"('{{' || {ArrayFunctions.Join(Map(value, ArrayElement), "','")} || '}}')",
            _ => value.As(SqlType.Text).Sql,
        };
    }

    /// <summary>A value as concat() and format() print it. Unlike a cast, they abbreviate booleans.</summary>
    public Value PrintShort(Value value)
    {
        if (value.Kind != Kind.Bool) return context.Casts.To(PaddedText.Pad(value), SqlType.Text);
        context.Differs("concat() prints a boolean as t or f");
        return Value.Text($"left(CAST({value} AS VARCHAR), 1)");
    }

    /// <summary>The session's offset from UTC at an instant, such as +02 or +05:30.</summary>
    public string Offset(Value instant) => Let(new Value(context.Zone.OffsetAt(instant), SqlType.Int8), seconds =>
        $"(CASE WHEN {seconds} < 0 THEN '-' ELSE '+' END "
        + $"|| regexp_replace(CAST(to_seconds(abs({seconds})) AS VARCHAR), '(:00)+$', ''))");

    private static string WithEra(string text) => $@"regexp_replace({text}, ' \(BC\)(.*)', '\1 BC')";

    // PostgreSQL turns to exponents earlier than DuckDB, which does so at 1e16.
    private static string Float(Value x)
    {
        var text = $"CAST({x} AS VARCHAR)";
        var mantissa = $@"rtrim(regexp_replace(rtrim(replace({text}, '.', ''), '0'), '(\d)', '\1.'), '.')";
        var exponent = $"printf('e+%02d', strpos(ltrim({text}, '-'), '.') - 2)";
        return $"CASE WHEN isnan({x}) THEN 'NaN' WHEN isinf({x}) THEN replace({text}, 'inf', 'Infinity') "
            + $"WHEN abs({x}) >= {(x.Kind == Kind.Float4 ? "1e6" : "1e15")} AND NOT contains({text}, 'e') THEN {mantissa} || {exponent} "
            + $@"ELSE regexp_replace({text}, '\.0$', '') END";
    }

    // Only 1 is singular, and a positive part after a negative one has a plus sign.
    private static string Interval(Value x)
    {
        var plural = $@"regexp_replace(replace(CAST({x} AS VARCHAR), 'month', 'mon'), '(-1 [a-z]+)', '\1s', 'g')";
        return $@"regexp_replace({plural}, '(-\d+ [a-z]+ )(\d)', '\1+\2', 'g')";
    }

    private Value ArrayElement(Value element) => Value.Text(Let(PrintShort(element), text =>
        $$"""CASE WHEN regexp_matches({{text}}, '(?i)^$|^null$|[\s\v{},"\\]') """
        + $"""THEN '"' || regexp_replace({text}, '["\\]', '\\\0', 'g') || '"' ELSE coalesce({text}, 'NULL') END"""));
}
