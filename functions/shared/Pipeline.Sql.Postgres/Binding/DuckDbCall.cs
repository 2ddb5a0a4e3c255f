namespace Pipeline.Sql.Postgres;

/// <summary>A call of a function that only DuckDB or the app has. Its arguments are translated, and may be named or lambdas.</summary>
internal sealed class DuckDbCall
{
    private readonly string _name;
    private readonly List<string> _prefixes = [];

    public DuckDbCall(string name, IReadOnlyList<Expr> arguments, ExpressionTranslator expressions)
    {
        _name = name.All(c => char.IsAsciiLetterLower(c) || char.IsAsciiDigit(c) || c == '_') ? name : SqlText.Name(name);
        foreach (var argument in arguments)
        {
            var (prefix, operand) = argument switch
            {
                NamedArgument named => ($"{SqlText.Name(named.Name)} := ", expressions.Translate(named.Value)),
                Lambda lambda => ($"lambda {string.Join(", ", lambda.Parameters.Select(SqlText.Name))}: ", Body(lambda, expressions)),
                _ => ("", expressions.Translate(argument)),
            };
            _prefixes.Add(prefix);
            Operands.Add(operand);
        }
    }

    public List<Value> Operands { get; } = [];

    public string Print(IEnumerable<string> operands) => Print(operands, CallClauses.None);

    public string Print(IEnumerable<string> operands, CallClauses clauses) =>
        clauses.Print(_name, string.Join(", ", _prefixes.Zip(operands, (prefix, operand) => prefix + operand)));

    // The first parameter is an element of the list before the lambda.
    private Value Body(Lambda lambda, ExpressionTranslator expressions)
    {
        var element = Operands[0].Type.Element ?? SqlType.Unresolved;
        var parameters =
            lambda.Parameters.Select((name, i) => new Column(name, new Value(SqlText.Name(name), i == 0 ? element : SqlType.Unresolved)));
        var scope = new Scope(expressions.Scope, new Source("", [], [.. parameters]));
        return new ExpressionTranslator(expressions.Context, scope).Translate(lambda.Body);
    }
}
