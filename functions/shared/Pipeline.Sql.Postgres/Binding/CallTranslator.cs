namespace Pipeline.Sql.Postgres;

/// <summary>Translates a function call: by a rule if PostgreSQL has the function, and else with DuckDB's meaning.</summary>
internal sealed class CallTranslator(ExpressionTranslator expressions)
{
    private const string ColumnsCall = "COLUMNS(";

    private static readonly string[] s_intervalFields = ["years", "months", "weeks", "days", "hours", "mins", "secs"];

    private readonly TranslationContext _context = expressions.Context;

    /// <summary>Whether DuckDB may make several columns of an expression: with COLUMNS(), or by unnesting a struct.</summary>
    public static bool MayExpand(Value value) =>
        value.Sql.Contains(ColumnsCall, StringComparison.Ordinal) || value.Sql.StartsWith("unnest(", StringComparison.Ordinal);

    public Value Translate(FunctionCall call)
    {
        if (call.Name == "setval") throw Errors.Unsupported("setval()", "An identity column continues after its highest value by itself.");
        if (call.IsInPublic && FunctionCatalogue.Instance.All.Contains(call.Name))
            throw Errors.Unsupported($"Your own function public.{call.Name}()", "Remove public. to call the built-in one of that name.");
        if (call is { Name: "columns", Arguments: [Verbatim pattern] })
            return new Value(ColumnsCall + pattern.Sql[1..], SqlType.Unresolved);
        var clauses = new WindowTranslator(expressions).Translate(call);
        if (_context.Catalog.Rename(call.Name) is { } own) return InDuckDb(call with { Name = own }, clauses);
        if (call.WithinGroup.Count > 0) return OrderedSet(call, clauses);
        if (call.Arguments is [var operand] && SqlType.Named(call.Name) is { IsJson: false } type)
            return _context.Casts.To(expressions.Translate(operand), type);
        if (!FunctionTable.Has(call.Name)) return InDuckDb(call, clauses);
        var arguments = InOrder(call).Select(argument => clauses.Filtered(Argument(argument, call.Name))).ToList();
        if (arguments.Exists(argument => argument.Kind == Kind.Unresolved && MayExpand(argument)))
            return new Value(clauses.Print(call.Name, string.Join(", ", arguments)), SqlType.Unresolved);
        var result = FunctionTable.Apply(call.Name, arguments, _context, clauses);
        return FunctionTable.ReturnsSet(call.Name) ? Unnest(call.Name, result) : result;
    }

    private Value Unnest(string function, Value list)
    {
        expressions.Scope.HasSetFunction = true;
        if (function != "unnest") _context.Differs($"{function}() returns rows");
        return new Value($"unnest({list})", list.Type.Element ?? SqlType.Unresolved);
    }

    private static IEnumerable<Expr> InOrder(FunctionCall call)
    {
        if (call.Name != "make_interval") return call.Arguments;
        var values = s_intervalFields.Select(Expr (_) => new NumberLiteral("0")).ToArray();
        foreach (var (position, argument) in call.Arguments.Index())
        {
            var index = argument is NamedArgument named ? Array.IndexOf(s_intervalFields, named.Name) : position;
            if (index < 0 || index >= values.Length) throw Errors.Invalid($"make_interval() takes {string.Join(", ", s_intervalFields)}.");
            values[index] = (argument as NamedArgument)?.Value ?? argument;
        }

        return values;
    }

    // Rows are values only where they are counted or become JSON.
    private Value Argument(Expr argument, string function)
    {
        var isJson = function.Contains("json", StringComparison.Ordinal);
        if (argument is RowConstructor row && (isJson || function == "count"))
        {
            var fields = expressions.Translate(row.Fields);
            if (isJson) return JsonBuilders.Object([.. fields.Select((field, i) => new Column($"f{i + 1}", field))], _context);
            return new Value($"row({string.Join(", ", fields.Select(OutputKeys.Key))})", SqlType.Unresolved);
        }

        if (!isJson || expressions.WholeRow(argument) is not { IsOpen: false } table) return expressions.Translate(argument);
        // Such a row may be one that an outer join has not found, which is null.
        var isEmpty = string.Join(" AND ", table.Columns.Select(column => $"{column.Value} IS NULL"));
        var json = JsonBuilders.Object(table.Columns, _context);
        const string Message = "A row of only nulls as JSON is not supported. Use json_build_object().";
        return json with { Sql = Errors.FailIf(isEmpty, Message, json.Sql) };
    }

    private Value OrderedSet(FunctionCall call, CallClauses clauses)
    {
        if (call is not { Name: "mode" or "percentile_cont" or "percentile_disc", WithinGroup: [var order] })
            throw Errors.Unsupported($"{call.Name}() WITHIN GROUP", "Use count(*) FILTER (WHERE …), or ORDER BY within the call.");
        var value = _context.Casts.Resolve(expressions.Translate(order.Key));
        return Aggregates.OrderedSet(new Call(call.Name, expressions.Translate(call.Arguments), _context, clauses), value,
            order.IsDescending);
    }

    private Value InDuckDb(FunctionCall function, CallClauses clauses)
    {
        var call = new DuckDbCall(function.Name, function.Arguments, expressions);
        var sql = call.Print(call.Operands.Select(operand => operand.Sql), clauses);
        if (ForbiddenFunctions.WhyNotInExpression(function.Name) is not null) return new Value(sql, SqlType.Unresolved);
        return new Value(sql, _context.TypeInDuckDb(stubs => call.Print(stubs) + (function.Over is null ? "" : " OVER ()"), call.Operands));
    }
}
