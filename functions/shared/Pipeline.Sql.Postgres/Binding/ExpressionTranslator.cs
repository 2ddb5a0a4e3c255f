using static Pipeline.Sql.Postgres.Lambdas;

namespace Pipeline.Sql.Postgres;

/// <summary>Translates the expressions of one scope, bottom-up, and gives each the type that it has in PostgreSQL.</summary>
internal sealed class ExpressionTranslator(TranslationContext context, Scope scope)
{
    private readonly Dictionary<Expr, string> _resolvedNames = new(ReferenceEqualityComparer.Instance);

    public TranslationContext Context => context;

    public Scope Scope => scope;

    private Casts Casts => context.Casts;

    public Value Translate(Expr expression)
    {
        SqlNesting.EnsureStack();
        var value = Dispatch(expression);
        if (expression is FunctionCall { Over: null } call && FunctionCatalogue.Instance.Aggregates.Contains(call.Name))
            scope.Aggregates.Add(value.Sql);
        if (MayLoseType(value)) value = value with { Sql = Value.Cast(value.Sql, value.Type).Sql };
        context.Count(value.Sql);
        // The operands of a key are out of reach after grouping.
        return value.Exact is not null && scope.GroupKeys.Contains(value.Sql) ? value with { Exact = null } : value;
    }

    public List<Value> Translate(IEnumerable<Expr> expressions) => [.. expressions.Select(Translate)];

    /// <summary>A condition of WHERE, HAVING or ON, for which null counts as false.</summary>
    public string Condition(Expr condition) => SqlNesting.Descend(condition) switch
    {
        Conjunction all => $"({string.Join($" {all.Operator} ", all.Operands.Select(Condition))})",
        SubqueryComparison { IsAll: false } any => new PredicateTranslator(this).Compare(any, nullIsFalse: true).Sql,
        _ => Boolean(condition).Sql,
    };

    public Value Boolean(Expr expression) => Casts.Resolve(Translate(expression), SqlType.Bool);

    /// <summary>The name of the result column of an expression that has been translated.</summary>
    public string NameOf(Expr expression) => OwnName(expression) ?? expression switch
    {
        CastExpr cast => cast.Type.Name,
        CaseExpr => "case",
        Subscript subscript => NameOf(SqlNesting.Descend(subscript.Operand)),
        Slice slice => NameOf(SqlNesting.Descend(slice.Operand)),
        _ => "?column?",
    };

    public BoundQuery Subquery(Query query) => new QueryTranslator(context).Translate(query, scope);

    /// <summary>Syntax of DuckDB that has no value, such as a clause.</summary>
    public string Print(DuckDbSyntax syntax) => syntax.Print(Translate(syntax.Operands).ConvertAll(operand => operand.Sql));

    /// <summary>The row of a table as a struct, if an expression is only the table's name.</summary>
    public Relation? WholeRow(Expr expression) => expression switch
    {
        ColumnRef { Parts: [var name] } when scope.FindColumn(name) is null => scope.FindRelation(name),
        Star { Relation: { } name } => scope.FindRelation(name),
        _ => null,
    };

    private Value Dispatch(Expr expression) => expression switch
    {
        UntypedLiteral literal => literal.Text is null ? Value.Null(SqlType.Unknown) : Value.Literal(literal.Text, SqlType.Unknown),
        NumberLiteral number => LiteralReader.Number(number.Text),
        BooleanLiteral truth => LiteralReader.Read(truth.IsTrue ? "t" : "f", SqlType.Bool, context.Zone),
        ParameterRef parameter => context.Parameters.Use(parameter.Number),
        Verbatim verbatim => new Value(verbatim.Sql, SqlType.Unresolved),
        ColumnRef column => Column(column),
        FieldAccess access => Field(access),
        CastExpr cast => Cast(cast),
        CaseExpr choice => Case(choice),
        FunctionCall call => new CallTranslator(this).Translate(call),
        Operation { Operands: [RowConstructor, _] } rows => new PredicateTranslator(this).Translate(rows),
        Operation { Operator: "/" or "%", Operands: [var dividend, var divisor] } division =>
            Operators.Apply(division.Operator, [Translate(dividend), CaseGuard.Apply(Translate(divisor), scope)], context),
        Operation operation => Operators.Apply(operation.Operator, Translate(operation.Operands), context),
        ScalarSubquery scalar => Scalar(scalar),
        ArraySubquery array => ArrayOf(Subquery(array.Query)),
        ArrayConstructor array => Casts.ArrayOf(Translate(array.Elements), SqlType.Text),
        Subscript subscript => ArrayFunctions.Subscript(Translate(subscript.Operand), Translate(subscript.Index), context),
        Slice slice => ArrayFunctions.Slice(Translate(slice.Operand), Optional(slice.First), Optional(slice.Last), context),
        DuckDbSyntax syntax => context.InDuckDb(syntax.Print, Translate(syntax.Operands)),
        RowConstructor or Star => throw RowAsValue(),
        NamedArgument or Lambda => throw Errors.Unsupported("A named argument of this function", "Pass the arguments in their order."),
        _ => new PredicateTranslator(this).Translate(expression),
    };

    // In DuckDB, || and the functions of lists and decimals have no type if an argument is a constant null.
    private static bool MayLoseType(Value value)
    {
        if ((value.Type.Element ?? value.Type).Kind is Kind.Unknown or Kind.Unresolved or Kind.Other) return false;
        if (value.Sql[0] is '"' or '\'' || value.Sql.StartsWith("CAST(", StringComparison.Ordinal)) return false;
        return Has("list_") || Has(" || ") || (value.Kind == Kind.Numeric && Has("NULL"));

        bool Has(string text) => value.Sql.Contains(text, StringComparison.Ordinal);
    }

    private static SqlException RowAsValue() => Errors.Unsupported("A row as a value", "Use its columns, or to_json().");

    private Value? Optional(Expr? expression) => expression is null ? null : Translate(expression);

    private string? OwnName(Expr expression) => SqlNesting.Descend(expression) switch
    {
        ColumnRef or ScalarSubquery => _resolvedNames.GetValueOrDefault(expression),
        FieldAccess access => access.Field,
        FunctionCall call => call.Name,
        CastExpr cast => OwnName(cast.Operand),
        CaseExpr choice => OwnName(choice.Else),
        Subscript subscript => OwnName(subscript.Operand),
        Slice slice => OwnName(slice.Operand),
        ArrayConstructor or ArraySubquery => "array",
        ExistsSubquery => "exists",
        _ => null,
    };

    private Value Column(ColumnRef reference)
    {
        var parts = reference.Parts;
        _resolvedNames[reference] = parts[^1];
        // A table may have its schema and database before it, and a struct its fields after it.
        for (var at = Math.Min(3, parts.Count - 1); at > 0; at--)
        {
            if (scope.FindRelation(parts[at - 1]) is { } relation && Scope.Single(relation.Columns, parts[at]) is { } qualified)
                return WithFields(qualified, at);
        }

        if (scope.FindColumn(parts[0]) is { } column) return WithFields(column, 0);
        if (WholeRow(reference) is { IsOpen: false }) throw RowAsValue();
        if (!scope.Source.IsOpen && Scope.Named(scope.Outputs, parts[0]) is [var output, ..]) return WithFields(output, 0);
        return new Value(string.Join('.', parts.Select(SqlText.Name)), SqlType.Unresolved);

        Value WithFields(Column found, int at)
        {
            if (at == parts.Count - 1) _resolvedNames[reference] = found.Name;
            return parts.Skip(at + 1).Aggregate(found.Value, FieldOf);
        }
    }

    private Value Field(FieldAccess access) => WholeRow(access.Operand) is { } row
        ? Column(new ColumnRef([row.Alias, access.Field])) : FieldOf(Translate(access.Operand), access.Field);

    private Value FieldOf(Value value, string field) => context.InDuckDb(sql => $"({sql[0]}).{SqlText.Name(field)}", value);

    private Value Cast(CastExpr cast)
    {
        var operand = Translate(cast.Operand);
        var isParsed = (operand.Type.Element ?? operand.Type).Kind == Kind.Text;
        return DeclaredTypes.Cast(isParsed ? CaseGuard.Apply(operand, scope) : operand, cast.Type, context);
    }

    private Value Case(CaseExpr choice)
    {
        var operand = choice.Operand is null ? null : Casts.Resolve(Translate(choice.Operand));
        var tests = choice.Branches.Select(branch => operand is null ? Boolean(branch.When) : Translate(branch.When)).ToList();
        var conditions = operand is null ? tests : Matches(operand, tests);
        var results = Casts.Unify(Results(choice, conditions));
        var branches = conditions.Zip(results, (condition, result) => $"WHEN {condition} THEN {result} ");
        return new Value($"CASE {string.Concat(branches)}ELSE {results[^1]} END", results[0].Type);
    }

    private List<Value> Results(CaseExpr choice, List<Value> conditions)
    {
        var enclosing = scope.Guards.Count;
        var results = new List<Value>();
        foreach (var (branch, condition) in choice.Branches.Zip(conditions))
        {
            var guard = CaseGuard.Of(condition.Sql, scope);
            if (guard is not null) scope.Guards.Add(guard);
            results.Add(Translate(branch.Then));
            if (guard is not null) scope.Guards[^1] = guard with { Condition = $"({condition} IS NOT TRUE)" };
        }

        results.Add(Translate(choice.Else));
        scope.Guards.RemoveRange(enclosing, scope.Guards.Count - enclosing);
        return results;
    }

    // DuckDB evaluates the operand of a CASE again for each WHEN.
    private List<Value> Matches(Value operand, List<Value> candidates)
    {
        if (IsVolatile(operand)) throw Errors.Unsupported("CASE on a random value", "Compute the value in a subquery.");
        return candidates.ConvertAll(candidate =>
        {
            context.Count(operand.Sql);
            return Comparisons.Compare("=", operand, candidate, context);
        });
    }

    private Value Scalar(ScalarSubquery scalar)
    {
        var query = Subquery(scalar.Query);
        if (query is { IsOpen: false, Columns: [var only] }) _resolvedNames[scalar] = only.Name;
        return new Value($"({query.Sql})", ResultType(query));
    }

    private Value ArrayOf(BoundQuery query) => ResultType(query) switch
    {
        { Kind: Kind.Array } => throw ArrayFunctions.Multidimensional(),
        { Kind: Kind.Unresolved } => new Value($"ARRAY({query.Sql})", SqlType.Unresolved),
        var element => new Value($"ARRAY({query.Sql})", SqlType.ArrayOf(element)),
    };

    private SqlType ResultType(BoundQuery query)
    {
        if (query.IsOpen) return SqlType.Unresolved;
        return query.Columns is [var only] ? Casts.Resolve(only.Value).Type : throw Errors.Invalid("The subquery must return one column.");
    }
}
