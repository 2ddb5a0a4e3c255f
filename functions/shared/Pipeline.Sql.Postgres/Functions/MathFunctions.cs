using System.Globalization;
using static Pipeline.Sql.Postgres.Lambdas;

namespace Pipeline.Sql.Postgres;

/// <summary>Mathematical and bitwise functions. An integer argument becomes a double precision before it becomes a numeric.</summary>
internal static class MathFunctions
{
    public static void AddTo(Overloads table)
    {
        table.Add("abs @(float8|float4|numeric|int8|int4|int2)", Abs);
        table.Same("ceil ceiling floor trunc(float8)", SqlType.Float8);
        table.Add("round(float8)", SqlType.Float8, "CASE WHEN abs($1 - trunc($1)) = 0.5 THEN 2 * round($1 / 2) ELSE round($1) END",
            Traits.Differs);
        table.Add("ceil ceiling floor(numeric)", Round);
        table.Add("round trunc(numeric, int4?)", Round);
        table.Same("round trunc(float8, int4)", SqlType.Float8);
        table.Add("sign(float8)", SqlType.Float8, "CAST(sign($1) AS DOUBLE)");
        table.Add("sign(numeric)", call => Value.Cast($"sign({call[0]})", SqlType.Decimal(1, 0)));
        table.Add("mod(any, any)", call => Operators.Apply("%", call.Arguments, call.Context));
        table.Add("div(numeric, numeric)", call => Numerics.WholeQuotient(call[0], Arithmetic.NonZero(call[1], call[0])));
        table.Add("sqrt ln log log10 exp(float8|numeric)", call => InDoubles(call, call.Name));
        table.Add("log(numeric, numeric)", call => InDoubles(call, "log"));
        table.Add("power pow ^(float8, float8)", call => InDoubles(call, "pow"));
        table.Add("power pow ^(numeric, numeric)", NumericPower);
        table.Add("|/(float8)", SqlType.Float8, "sqrt($1)");
        table.Add("||/(float8)", SqlType.Float8, "cbrt($1)");
        table.Same("cbrt degrees radians sin cos tan cot asin acos atan sinh cosh tanh asinh atanh(float8)", SqlType.Float8);
        table.Add("acosh(float8)", call => InDoubles(call, "acosh"));
        table.Same("atan2(float8, float8)", SqlType.Float8);
        table.Same("pi random()", SqlType.Float8);
        table.Add("factorial(int4)", SqlType.Decimal(SqlType.MaxPrecision, 0),
            $"CAST({Errors.FailIf("$1 < 0", "factorial of a negative number is undefined", "factorial($1)")} AS DECIMAL(38,0))");
        table.Add("width_bucket(float8, float8, float8, int4)", WidthBucket);
        table.Add("width_bucket(numeric, numeric, numeric, int4)", WidthBucket);
        table.Add("gcd lcm(int4|int8, int4|int8)", call => OfIntegers(call, (x, y) => $"{call.Name}({x}, {y})"));
        table.Add("& |(int4|int2|int8, int4|int2|int8)", call => OfIntegers(call, (x, y) => $"{x} {call.Name} {y}"));
        table.Add("#(int4|int2|int8, int4|int2|int8)", call => OfIntegers(call, (x, y) => $"xor({x}, {y})"));
        table.Add("~(int4|int2|int8)", call => new Value($"(~ {call[0]})", call[0].Type));
        table.Add("<< >>(int4|int2|int8, int4)", Shift, Traits.Differs);
    }

    private static Value Abs(Call call)
    {
        var result = Of(call[0]);
        return call[0].Exact is { } exact ? result with { Exact = () => Of(exact()) } : result;

        static Value Of(Value value) => new($"abs({value})", value.Type);
    }

    private static Value Round(Call call)
    {
        var places = (int)Math.Clamp(long.Parse(call.Constant(1, "0"), CultureInfo.InvariantCulture), -100, 100);
        if (call[0].Kind == Kind.Approximate || call[0].Type.IsRounded)
            call.Context.Differs("A quotient or average of numerics is rounded as a decimal");
        var value = Numerics.ToDecimal(call[0], places);
        var scale = Math.Max(0, places);
        // DuckDB keeps the precision, which rounding 99 to 100 exceeds.
        var roomy = value.As(SqlType.Decimal(value.Type.Precision + 1, value.Type.Scale));
        var sql = call.Count == 1 ? $"{call.Name}({roomy})" : $"{call.Name}({roomy}, {places})";
        return Value.Cast(sql, SqlType.Decimal(value.Type.IntegerDigits + 1 + scale, scale));
    }

    // Where DuckDB gives infinity or NaN for finite arguments, PostgreSQL fails.
    private static Value InDoubles(Call call, string function)
    {
        var arguments = call.Arguments.Select(argument => call.Casts.To(argument, SqlType.Float8)).ToList();
        var type = call[0].Kind is Kind.Numeric or Kind.Approximate ? SqlType.Approximate : SqlType.Float8;
        if (function is not ("pow" or "exp" or "acosh")) return new Value($"{function}({string.Join(", ", arguments)})", type);
        return new Value(Let(arguments, x =>
        {
            var result = $"{function}({string.Join(", ", x)})";
            var areFinite = string.Join(" AND ", x.Select(argument => $"isfinite({argument})"));
            return Errors.FailIf($"{areFinite} AND NOT isfinite({result})", $"The result of {function}() is out of range.", result);
        }), type);
    }

    // The exponent multiplies the error that the base has as a double.
    private static Value NumericPower(Call call)
    {
        const string Message = "A power of a numeric beyond 10,000 is not supported. Use double precision.";
        var exponent = new Value(Let(call[1], x => Errors.FailIf($"abs({x}) > 10000", Message, x.Sql)), call[1].Type);
        return InDoubles(call with { Arguments = [call[0], exponent] }, "pow");
    }

    private static Value WidthBucket(Call call) => Value.Cast(Let(call.Arguments, x =>
    {
        var (value, start, end, count) = (x[0], x[1], x[2], x[3]);
        var share = Apply("/", Apply("*", count, Apply("-", value, start)), Apply("-", end, start));
        var bucket =
            Let(call.Invoke("floor", share), n => $"CASE WHEN {n} < 0 THEN 0 WHEN {n} >= {count} THEN {count} + 1 ELSE {n} + 1 END");
        var isValid = $"{count} > 0 AND NOT isnan({value}) AND isfinite({start}) AND isfinite({end})";
        return Errors.FailIf($"NOT ({isValid})", "width_bucket() needs a number, finite bounds and a positive count.", bucket);

        Value Apply(string name, Value left, Value right) => Operators.Apply(name, [left, right], call.Context);
    }), SqlType.Int4);

    private static Value OfIntegers(Call call, Func<Value, Value, string> print)
    {
        var values = call.Casts.Unify(call.Arguments);
        var sql = print(values[0], values[1]);
        return values[0].Kind == Kind.Unresolved ? new Value($"({sql})", SqlType.Unresolved) : Value.Cast(sql, values[0].Type);
    }

    // The processor uses only the low bits of the count.
    private static Value Shift(Call call)
    {
        var type = call[0].Kind == Kind.Unresolved ? SqlType.Int8 : call[0].Type;
        return Value.Cast($"{call[0]} {call.Name} ({call[1]} & {(type.Kind == Kind.Int8 ? 63 : 31)})", type);
    }
}
