namespace Pipeline.Sql;

/// <summary>An equality between an expression over each side of a join.</summary>
internal sealed record JoinKey(SqlExpr Condition, SqlExpr Left, SqlExpr Right)
{
    private static readonly HashSet<string> s_integers = ["TINYINT", "SMALLINT", "INTEGER", "BIGINT", "UTINYINT", "USMALLINT", "UINTEGER"];

    /// <summary>The type as which both sides are hashed.</summary>
    public string Type { get; init; } = "";

    /// <summary>Whether the sides have different types, so that several values of one may equal a value of the other.</summary>
    public bool IsCoerced { get; init; }

    public bool MatchesNulls => Condition.Kind == SqlExpr.NotDistinct;

    public JoinKey Swap() => this with { Left = Right, Right = Left };

    /// <summary>The type as which values of a type are hashed. Equal values of types with the same one have the same hash.</summary>
    public static string HashedAs(string type) => s_integers.Contains(type) ? "BIGINT" : type;

    /// <summary>The equalities among conditions that have one operand on each side.</summary>
    public static IEnumerable<JoinKey> Pairs(IEnumerable<SqlExpr> conditions, HashSet<PlanColumn> left, HashSet<PlanColumn> right) =>
        from condition in conditions
        where condition.Kind is SqlExpr.Equal or SqlExpr.NotDistinct && !condition.Text.Contains(" COLLATE ", StringComparison.Ordinal)
        let written = new JoinKey(condition, condition.Operands[0], condition.Operands[1])
        from key in new[] { written, written.Swap() }
        where key.Left.IsOver(left) && key.Right.IsOver(right)
        select key;

    /// <summary>Those of them by which rows can be hash-partitioned, with their types.</summary>
    public static List<JoinKey> Find(
        ExpressionCompiler compiler, IEnumerable<SqlExpr> conditions, IEnumerable<PlanColumn> left, IEnumerable<PlanColumn> right) =>
        [.. Pairs(conditions, [.. left], [.. right]).Select(key => key.WithType(compiler)).OfType<JoinKey>()];

    private JoinKey? WithType(ExpressionCompiler compiler)
    {
        var types = compiler.Types([Left, Right]).Select(HashedAs).ToList();
        if (types[0] == types[1]) return this with { Type = types[0] };
        // DuckDB compares other types as their common type, but a string as the type that it is compared with.
        return types.Exists(type => type is "VARCHAR" or "JSON" || type.Contains('[') || DuckDbType.Parse(type).Children.Count > 0)
            || compiler.TryDescribe($"SELECT COALESCE(CAST(NULL AS {types[0]}), CAST(NULL AS {types[1]}))") is not [var common]
                ? null : this with { Type = common.Type, IsCoerced = true };
    }
}
