using System.Globalization;

namespace Pipeline.Sql.Postgres;

/// <summary>A translated expression. In an interpolated string it is its SQL.</summary>
/// <param name="Sql">DuckDB SQL that needs no parentheses as an operand.</param>
/// <param name="Type">Its type.</param>
internal sealed record Value(string Sql, SqlType Type)
{
    public Kind Kind => Type.Kind;

    /// <summary>The text of a constant, as DuckDB reads it.</summary>
    public string? Constant { get; init; }

    public bool IsNull { get; private init; }

    /// <summary>The number of the parameter whose place it holds; otherwise 0.</summary>
    public int Parameter { get; init; }

    /// <summary>The elements of an array that lists them.</summary>
    public IReadOnlyList<Value>? Elements { get; private init; }

    /// <summary>The same approximate number as a DECIMAL, if that can be computed without a DOUBLE.</summary>
    public Func<Value>? Exact { get => SqlNesting.Descend(field); init; }

    public bool IsConstant => Constant is not null || IsNull || Elements?.All(element => element.Constant is not null) == true;

    /// <summary>The value of an integer constant.</summary>
    public long? Integer => Type.IsInteger && long.TryParse(Constant, CultureInfo.InvariantCulture, out var number) ? number : null;

    public static Value Null(SqlType type) =>
        new(type.Kind is Kind.Unknown or Kind.Unresolved ? "NULL" : $"CAST(NULL AS {type.DuckDb})", type) { IsNull = true };

    /// <summary>A constant from text that DuckDB reads as it is meant.</summary>
    public static Value Literal(string text, SqlType type)
    {
        var sql = SqlText.Literal(text);
        return new Value(type.DuckDb == "VARCHAR" ? sql : $"CAST({sql} AS {type.DuckDb})", type) { Constant = text };
    }

    public static Value Bool(string sql) => new(sql, SqlType.Bool);

    public static Value Text(string sql) => new(sql, SqlType.Text);

    /// <summary>SQL with DuckDB's own cast around it.</summary>
    public static Value Cast(string sql, SqlType type) => new($"CAST({sql} AS {type.DuckDb})", type);

    public static Value Array(IReadOnlyList<Value> elements, SqlType elementType) =>
        Cast($"[{string.Join(", ", elements)}]", SqlType.ArrayOf(elementType)) with { Elements = elements };

    /// <summary>The value after DuckDB's own cast, if one is needed.</summary>
    public Value As(SqlType type) => Type.DuckDb == type.DuckDb && Kind != Kind.Unresolved ? this with { Type = type } : Cast(Sql, type);

    public override string ToString() => Sql;
}
