namespace Pipeline.Sql;

/// <summary>An immutable, bound expression: its SQL, and as much of its structure as the rules need. Equal by its SQL.</summary>
/// <param name="Text">The SQL, with columns by their <see cref="PlanColumn.Name"/>.</param>
/// <param name="Columns">The columns that it references, each once.</param>
internal sealed record SqlExpr(string Text, IReadOnlyList<PlanColumn> Columns)
{
    public const string And = "CONJUNCTION_AND";
    public const string Or = "CONJUNCTION_OR";
    public const string Equal = "COMPARE_EQUAL";
    public const string NotDistinct = "COMPARE_NOT_DISTINCT_FROM";

    /// <summary>The parser's name for its outermost operator.</summary>
    public string Kind { get; init; } = "";

    /// <summary>The operands of AND, OR and the two equalities.</summary>
    public IReadOnlyList<SqlExpr> Operands { get => SqlNesting.Descend(field); init; } = [];

    /// <summary>For a comparison with a plain column, that column: the comparison is not true where it is null.</summary>
    public PlanColumn? Subject { get; init; }

    /// <summary>For an inequality of the <see cref="Subject"/> with literals, the values that pass.</summary>
    public ValueRange? Range { get; init; }

    /// <summary>The length of an IN list.</summary>
    public int Values { get; init; } = 1;

    /// <summary>The most distinct values that it can have; null if that depends on its columns.</summary>
    public double? MaxDistinct { get; init; }

    /// <summary>Whether it may give another value each time.</summary>
    public bool IsVolatile { get; init; }

    /// <summary>Whether it is an equality that USING or NATURAL stands for.</summary>
    public bool IsFromUsing { get; init; }

    /// <summary>The column that it is; null for any other expression.</summary>
    public PlanColumn? AsColumn => Columns is [var only] && only.Name == Text ? only : null;

    /// <summary>The SQL for people.</summary>
    public string Title => Print(column => column.Title);

    public static SqlExpr Of(PlanColumn column) => new(column.Name, [column]);

    public static SqlExpr All(IEnumerable<SqlExpr> conditions) => Connect(And, " AND ", conditions);

    public static SqlExpr Any(IEnumerable<SqlExpr> conditions) => Connect(Or, " OR ", conditions);

    public static SqlExpr Compare(string kind, SqlExpr left, SqlExpr right) =>
        Over($"({left} {(kind == Equal ? "=" : "IS NOT DISTINCT FROM")} {right})", left, right) with
        {
            Kind = kind,
            Operands = [left, right],
            Subject = kind == Equal ? left.AsColumn ?? right.AsColumn : null,
        };

    /// <summary>An expression whose SQL was put together from that of others.</summary>
    public static SqlExpr Over(string text, params IReadOnlyList<SqlExpr> parts) =>
        new(text, [.. parts.SelectMany(part => part.Columns).Distinct()]) { IsVolatile = parts.Any(part => part.IsVolatile) };

    /// <summary>The conditions that all must hold for this one to hold, and the other way round.</summary>
    public IEnumerable<SqlExpr> Conjuncts() => Kind == And ? Operands.SelectMany(operand => operand.Conjuncts()) : [this];

    /// <summary>Whether it has columns, and none but these.</summary>
    public bool IsOver(IReadOnlySet<PlanColumn> columns) => Columns.Count > 0 && Columns.All(columns.Contains);

    /// <summary>The expression with others in place of some of its columns.</summary>
    public SqlExpr Substitute(IReadOnlyDictionary<PlanColumn, SqlExpr> values)
    {
        SqlExpr ValueOf(PlanColumn column) => values.GetValueOrDefault(column) ?? Of(column);

        // A literal would adapt its type to its new place. No cast can name the type of a tuple.
        string Typed(PlanColumn column) =>
            ParquetCarrier.Exact(column.Type) is null ? $"({ValueOf(column)})" : $"CAST({ValueOf(column)} AS {column.Type})";

        var text = Print(column => ValueOf(column).AsColumn?.Name ?? Typed(column));
        var result = Over(text, [.. Columns.Select(ValueOf)]);
        return result with
        {
            Kind = Kind,
            Operands = [.. Operands.Select(operand => operand.Substitute(values))],
            Subject = Subject is null ? null : ValueOf(Subject).AsColumn,
            Range = Range,
            Values = Values,
            IsVolatile = IsVolatile || result.IsVolatile,
        };
    }

    /// <summary>The SQL with other names for the columns.</summary>
    public string Print(Func<PlanColumn, string> name)
    {
        var columns = Columns.ToDictionary(column => column.Name, StringComparer.Ordinal);
        return PlanColumn.Pattern.Replace(Text, match => columns.TryGetValue(match.Value, out var column) ? name(column) : match.Value);
    }

    public bool Equals(SqlExpr? other) => Text == other?.Text;

    public override int GetHashCode() => Text.GetHashCode(StringComparison.Ordinal);

    public override string ToString() => Text;

    private static SqlExpr Connect(string kind, string separator, IEnumerable<SqlExpr> conditions)
    {
        List<SqlExpr> operands = [.. conditions.SelectMany(c => c.Kind == kind ? c.Operands : [c]).Distinct()];
        return operands is [var only] ? only
            : Over($"({string.Join(separator, operands)})", operands) with { Kind = kind, Operands = operands };
    }
}

/// <summary>A column and the expression that computes it.</summary>
internal sealed record Assignment(PlanColumn Column, SqlExpr Value)
{
    /// <summary>The keys of PARTITION BY, if the value is a window function.</summary>
    public IReadOnlyList<SqlExpr> PartitionBy { get; init; } = [];

    /// <summary>Passes a column through.</summary>
    public static Assignment Keep(PlanColumn column) => new(column, SqlExpr.Of(column));
}

/// <summary>An item of ORDER BY.</summary>
/// <param name="Value">What is compared.</param>
/// <param name="IsDescending">The direction.</param>
/// <param name="NullsFirst">Where nulls go.</param>
internal sealed record SortKey(SqlExpr Value, bool IsDescending, bool NullsFirst)
{
    public string Direction => $"{(IsDescending ? "DESC" : "ASC")} NULLS {(NullsFirst ? "FIRST" : "LAST")}";

    public static SortKey By(PlanColumn column, bool isDescending = false) => new(SqlExpr.Of(column), isDescending, NullsFirst: false);
}
