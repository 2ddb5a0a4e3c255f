using System.Collections.Frozen;
using System.Globalization;

namespace Pipeline.Sql.Postgres;

/// <summary>Parses what operators combine: literals, columns, constructors and subqueries, with their casts and subscripts.</summary>
internal sealed class OperandParser(TokenCursor tokens, ExpressionParser expressions, QueryParser queries)
{
    private static readonly FrozenSet<string> s_withoutParentheses = TokenCursor.Words(
        "current_date current_time current_timestamp localtime localtimestamp current_user session_user current_role user "
        + "current_catalog current_schema");

    private static readonly FrozenSet<string> s_intervalFields = TokenCursor.Words("year month day hour minute second");

    public Expr Parse()
    {
        var operand = Primary();
        while (tokens.AcceptAny("::", "[", ".") is { } suffix)
        {
            operand = suffix switch
            {
                "::" => new CastExpr(operand, TypeParser.Parse(tokens)),
                "[" => Subscript(operand),
                _ => Member(operand, tokens.Name()),
            };
        }

        return operand;
    }

    private Expr Primary()
    {
        switch (tokens.Peek().Kind)
        {
            case TokenKind.String: return new UntypedLiteral(tokens.Next().Text);
            case TokenKind.Number: return new NumberLiteral(tokens.Next().Text);
            case TokenKind.Parameter: return Parameter(tokens.Next().Text);
        }

        if (queries.AtSubquery()) return new ScalarSubquery(queries.ParseSubquery());
        if (tokens.At("(")) return Parenthesized();
        if (tokens.At("[")) return Array();
        if (tokens.At("{")) return Struct();
        if (tokens.Accept("*")) return Star(relation: null);
        if (tokens.Accept("null")) return new UntypedLiteral(Text: null);
        if (tokens.Accept("default")) return new Verbatim("DEFAULT");
        if (tokens.AcceptAny("true", "false") is { } truth) return new BooleanLiteral(truth == "true");
        if (tokens.Accept("case")) return Case();
        if (tokens.Accept("array")) return tokens.At("[") ? Array() : new ArraySubquery(queries.ParseSubquery());
        if (tokens.Accept("map {")) return Map();
        if (tokens.Symbol(1) == "(" && tokens.Accept("exists")) return new ExistsSubquery(queries.ParseSubquery());
        tokens.Accept("pg_catalog .");
        if (tokens.Peek(1).Kind != TokenKind.String && AtDuckDbInterval()) return DuckDbInterval();
        if (AtTypedLiteral()) return TypedLiteral();
        if (tokens.Symbol(1) != "(" && s_withoutParentheses.Contains(tokens.Symbol())) return new FunctionCall(tokens.Name());
        if (tokens.Symbol(1) == "(" && (tokens.AtName || tokens.Symbol() is "left" or "right" or "cast"))
            return expressions.Calls.Parse(tokens.Name());
        return tokens.AtName ? Column() : throw tokens.Unexpected("an expression");
    }

    private static Expr Parameter(string text) =>
        ushort.TryParse(text.AsSpan(1), NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number > 0
            ? new ParameterRef(number) : new Verbatim(text);

    private Expr Parenthesized()
    {
        var items = tokens.ListInParentheses(expressions.Parse);
        return items is [var only] ? only : new RowConstructor(items);
    }

    private Expr Column()
    {
        List<string> parts = [tokens.Name()];
        while (tokens.Symbol(2) != "(" && tokens.Accept("."))
        {
            if (tokens.Accept("*")) return Star(parts[^1]);
            parts.Add(tokens.Name());
        }

        return new ColumnRef(parts);
    }

    // DuckDB reads x.f(y) as f(x, y).
    private Expr Member(Expr operand, string name)
    {
        if (!tokens.At("(")) return new FieldAccess(operand, name);
        var call = expressions.Calls.ParsePlain(name);
        var isInPublic = operand is ColumnRef { Parts: ["public"] };
        call = isInPublic ? call with { IsInPublic = true } : call with { Arguments = [operand, .. call.Arguments] };
        return call;
    }

    private Star Star(string? relation)
    {
        var exclude = tokens.Accept("exclude") ? $" EXCLUDE {tokens.Skip()}" : "";
        var replaced = tokens.Accept("replace") ? tokens.ListInParentheses(queries.ParseSelectItem) : [];
        var rename = tokens.Accept("rename") ? $" RENAME {tokens.Skip()}" : "";
        if (exclude.Length + replaced.Count + rename.Length == 0) return new Star(relation);
        return new Star(relation, new DuckDbSyntax(
            sql => exclude + (replaced.Count == 0 ? "" : $" REPLACE ({PivotParser.Print(replaced, sql)})") + rename,
            replaced.ConvertAll(item => item.Value)));
    }

    private Expr Subscript(Expr operand)
    {
        var first = tokens.At(":") ? null : expressions.Parse();
        if (tokens.Accept("]")) return new Subscript(operand, first!);
        tokens.Expect(":");
        var last = tokens.At("]") ? null : expressions.Parse();
        tokens.Expect("]");
        return new Slice(operand, first, last);
    }

    private Expr Array()
    {
        var isList = tokens.Index == 0 || tokens.Symbol(-1) != "array";
        tokens.Expect("[");
        var elements = tokens.At("]") ? [] : tokens.List(expressions.Parse);
        Expr array = isList ? new DuckDbSyntax(sql => $"[{string.Join(", ", sql)}]", elements) : new ArrayConstructor(elements);
        if (elements is [var body] && tokens.Accept("for")) array = Comprehension(body);
        tokens.Expect("]");
        return array;
    }

    private FunctionCall Comprehension(Expr body)
    {
        List<string> names = [tokens.Name()];
        tokens.Expect("in");
        var list = expressions.Parse();
        if (tokens.Accept("if")) list = new FunctionCall("list_filter", list, new Lambda(names, expressions.Parse()));
        return new FunctionCall("list_transform", list, new Lambda(names, body));
    }

    private FunctionCall Struct()
    {
        tokens.Expect("{");
        var fields = tokens.List(() =>
        {
            var name = tokens.Peek().Kind == TokenKind.String ? tokens.Next().Text : tokens.Name();
            tokens.Expect(":");
            return new NamedArgument(name, expressions.Parse());
        });
        tokens.Expect("}");
        return new FunctionCall("struct_pack", fields);
    }

    private DuckDbSyntax Map()
    {
        var entries = tokens.At("}") ? [] : tokens.List<Expr[]>(() =>
        {
            var key = expressions.Parse();
            tokens.Expect(":");
            return [key, expressions.Parse()];
        });
        tokens.Expect("}");
        return new DuckDbSyntax(
            sql => $"MAP {{{string.Join(", ", sql.Chunk(2).Select(entry => $"{entry[0]}: {entry[1]}"))}}}",
            [.. entries.SelectMany(entry => entry)]);
    }

    private CaseExpr Case()
    {
        var operand = tokens.At("when") ? null : expressions.Parse();
        var branches = new List<(Expr, Expr)>();
        do
        {
            tokens.Expect("when");
            var condition = expressions.Parse();
            tokens.Expect("then");
            branches.Add((condition, expressions.Parse()));
        }
        while (tokens.At("when"));
        var fallback = tokens.Accept("else") ? expressions.Parse() : new UntypedLiteral(Text: null);
        tokens.Expect("end");
        return new CaseExpr(operand, branches, fallback);
    }

    private bool AtTypedLiteral()
    {
        if (!tokens.AtName) return false;
        var ahead = tokens.Symbol(1) is "precision" or "varying" ? 2 : 1;
        if (tokens.Symbol(ahead) == "(") ahead = tokens.After(ahead);
        if (tokens.Symbol(ahead) is "with" or "without" && tokens.Symbol(ahead + 1) == "time") ahead += 3;
        return tokens.Peek(ahead).Kind == TokenKind.String;
    }

    private CastExpr TypedLiteral()
    {
        var type = TypeParser.ParseScalar(tokens);
        var text = tokens.Next().Text;
        // Before a string, char has no default length.
        if (type.Name is "n" or "bpchar" && !type.Sql.EndsWith(')')) type = new TypeName("bpchar", [], "bpchar");
        if (type.Name == "interval" && s_intervalFields.Contains(tokens.Symbol()))
        {
            var field = tokens.Name();
            var style = field == "second" ? NumberStyles.Integer | NumberStyles.AllowDecimalPoint : NumberStyles.Integer;
            if (tokens.Symbol() is "to" or "(" || !decimal.TryParse(text, style, CultureInfo.InvariantCulture, out _))
                throw Errors.Unsupported("An interval with these fields", "Write the units in the string: interval '1 day 2 hours'.");
            text += $" {field}";
        }

        return new CastExpr(new UntypedLiteral(text), type);
    }

    private bool AtDuckDbInterval() =>
        tokens.At("interval") && (tokens.Peek(1).Kind == TokenKind.Number || tokens.Symbol(1) == "(")
        && tokens.Peek(tokens.After(1)).Kind == TokenKind.Word;

    private DuckDbSyntax DuckDbInterval()
    {
        tokens.Expect("interval");
        var count = tokens.At("(") ? tokens.InParentheses(expressions.Parse) : new NumberLiteral(tokens.Next().Text);
        var unit = tokens.Next().Sql;
        return new DuckDbSyntax(sql => $"(INTERVAL ({sql[0]}) {unit})", count);
    }
}
