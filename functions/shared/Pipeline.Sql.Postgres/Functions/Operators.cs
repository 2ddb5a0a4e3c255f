namespace Pipeline.Sql.Postgres;

/// <summary>Chooses the translation of an operator by the types of its operands.</summary>
internal static class Operators
{
    public static Value Apply(string name, IReadOnlyList<Value> operands, TranslationContext context) => operands switch
    {
        _ when name == "SIMILAR TO" => FunctionTable.Apply("similar_to", operands, context),
        [var only] => Prefix(name, only, context),
        [var left, var right] when Comparisons.IsComparison(name) => Comparisons.Compare(name, left, right, context),
        [var left, var right] when name == "||" => Concatenate(left, right, context),
        [var left, var right] when name == "//" => context.InDuckDb(sql => $"({sql[0]} // {sql[1]})", left, right),
        [var left, var right] when name is "+" or "-" or "*" or "/" or "%" => Calculate(name, left, right, context),
        _ => FunctionTable.Apply(name, operands, context),
    };

    private static Value Prefix(string name, Value operand, TranslationContext context)
    {
        if (name is not ("+" or "-")) return FunctionTable.Apply(name, [operand], context);
        operand = context.Casts.Resolve(operand, SqlType.Float8);
        return name == "+" ? operand : Arithmetic.Negate(operand);
    }

    private static Value Calculate(string name, Value left, Value right, TranslationContext context)
    {
        // Of integers, DuckDB's // is PostgreSQL's /. Of other numbers, it is a plain division.
        if (left.Kind == Kind.Unresolved || right.Kind == Kind.Unresolved)
            return new Value($"({left} {(name == "/" ? "//" : name)} {right})", SqlType.Unresolved);
        // An untyped operand gets the type of the other one, if the operator takes two of those.
        var known = left.Kind == Kind.Unknown ? right.Type : left.Type;
        if (known.Kind == Kind.Unknown) throw Errors.Invalid($"The operator {name} is ambiguous between two untyped values. Cast one.");
        if (known.IsNumber || FunctionTable.HasExactly(name, known.Kind, known.Kind))
        {
            left = context.Casts.Resolve(left, known);
            right = context.Casts.Resolve(right, known);
        }

        return left.Type.IsNumber && right.Type.IsNumber ? Arithmetic.Apply(name, left, right, context)
            : FunctionTable.Apply(name, [left, right], context);
    }

    private static Value Concatenate(Value left, Value right, TranslationContext context)
    {
        if (left.Kind == Kind.Array || right.Kind == Kind.Array) return ArrayFunctions.Concatenate(left, right, context);
        if (left.Kind == Kind.Unresolved || right.Kind == Kind.Unresolved) return new Value($"({left} || {right})", SqlType.Unresolved);
        var hasText = left.Kind == Kind.Text || right.Kind == Kind.Text;
        if (!hasText && (left.Type.IsJson || right.Type.IsJson)) throw Errors.Unsupported("|| of JSON values", "Use json_build_object().");
        var type = !hasText && (left.Kind == Kind.Bytea || right.Kind == Kind.Bytea) ? SqlType.Bytea : SqlType.Text;
        var sql = $"({context.Casts.To(left, type)} || {context.Casts.To(right, type)})";
        if (type.Kind == Kind.Text && left.Type.DuckDb == "VARCHAR" && right.Type.DuckDb == "VARCHAR" && left.Constant is { } start
            && right.Constant is { } end)
            return Value.Literal(start + end, type);
        return new Value(sql, type);
    }
}
