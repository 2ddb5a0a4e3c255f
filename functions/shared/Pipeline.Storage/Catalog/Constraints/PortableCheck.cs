using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// Writes a CHECK as a Delta constraint, which other engines evaluate in their own dialect. Only what means the same there is written:
/// no division, no implicit cast between strings and numbers, no escapes.
/// </summary>
internal sealed partial class PortableCheck(SqlParser parser, IReadOnlyList<ColumnSchema> columns)
{
    private static readonly Dictionary<string, string> s_comparisons = new()
    {
        ["COMPARE_EQUAL"] = "=",
        ["COMPARE_NOTEQUAL"] = "<>",
        ["COMPARE_LESSTHAN"] = "<",
        ["COMPARE_LESSTHANOREQUALTO"] = "<=",
        ["COMPARE_GREATERTHAN"] = ">",
        ["COMPARE_GREATERTHANOREQUALTO"] = ">=",
    };

    private enum Kind
    {
        Other,
        Boolean,
        Number,
        String,
        Date,
        Timestamp,
    }

    /// <summary>The constraint for a condition; null if there is none. In Delta a null fails a constraint, and in SQL it passes.</summary>
    public static async Task<string?> WriteAsync(string condition, IReadOnlyList<ColumnSchema> columns, CancellationToken ct)
    {
        var tree = await StoredExpression.ParseAsync(condition, ct);
        using var binder = new QueryBinder([]);
        return new PortableCheck(binder.Parser, columns).Write(tree) is { Kind: Kind.Boolean } term ? $"{term} IS NOT FALSE" : null;
    }

    private Term Write(JsonObject node)
    {
        Nesting.EnsureStack();
        return node.Text("class") switch
        {
            "COLUMN_REF" when node.Texts("column_names") is [var name] => Column(name),
            "CONSTANT" => Literal(parser.PrintExpression(node)),
            "CAST" => Cast(Write(node.Object("child")!), node),
            "COMPARISON" when s_comparisons.TryGetValue(node.Type(), out var sign) =>
                Compare(Operands(node, "left", "right"), terms => $"{terms[0]} {sign} {terms[1]}"),
            "BETWEEN" => Compare(Operands(node, "input", "lower", "upper"), terms => $"{terms[0]} BETWEEN {terms[1]} AND {terms[2]}"),
            "CONJUNCTION" or "OPERATOR" => Operator(node.Type(), [.. node.Objects("children").Select(Write)]),
            "FUNCTION" when node.Text("schema").Length == 0 =>
                Function(node.Text("function_name"), [.. node.Objects("children").Select(Write)]),
            _ => Term.None,
        };
    }

    private List<Term> Operands(JsonObject node, params string[] names) => [.. names.Select(name => Write(node.Object(name)!))];

    private Term Column(string name)
    {
        if (columns.FirstOrDefault(own => SqlNames.Same(own.Name, name)) is not { } column || !PlainName().IsMatch(name))
            return Term.None;
        return new Term($"`{column.Name}`", DuckDbType.Parse(column.Type).Name switch
        {
            "BOOLEAN" => Kind.Boolean,
            "TINYINT" or "SMALLINT" or "INTEGER" or "BIGINT" or "DECIMAL" or "DOUBLE" => Kind.Number,
            "VARCHAR" => Kind.String,
            "DATE" => Kind.Date,
            "TIMESTAMP" or "TIMESTAMP WITH TIME ZONE" => Kind.Timestamp,
            _ => Kind.Other,
        });
    }

    private static Term Literal(string sql)
    {
        if (Number().IsMatch(sql)) return new Term(sql, Kind.Number);
        return PlainString().IsMatch(sql) ? new Term(sql, Kind.String) : Term.None;
    }

    // Only casts that change no value.
    private Term Cast(Term value, JsonObject node)
    {
        if (value.Kind == Kind.Other) return value;
        return CastType().Match(parser.PrintExpression(node)).Groups[1].Value.ToUpperInvariant() switch
        {
            "BOOLEAN" when value.Sql is "'t'" or "'f'" => new Term(value.Sql == "'t'" ? "true" : "false", Kind.Boolean),
            "DATE" when AsDate(value) is { Kind: Kind.Date } date => date,
            "VARCHAR" or "TEXT" when value.Kind == Kind.String => value,
            "INTEGER" or "BIGINT" or "DECIMAL" or "DOUBLE" when SmallInteger().IsMatch(value.Sql) => value,
            _ => Term.None,
        };
    }

    private static Term AsDate(Term term) => IsoDate().IsMatch(term.Sql) ? new Term($"CAST({term} AS DATE)", Kind.Date) : term;

    private static Term Compare(List<Term> terms, Func<List<Term>, string> write)
    {
        if (terms.Exists(term => term.Kind == Kind.Date)) terms = terms.ConvertAll(AsDate);
        return terms[0].Kind != Kind.Other && AreAll(terms, terms[0].Kind) ? new Term($"({write(terms)})", Kind.Boolean) : Term.None;
    }

    private static Term Operator(string type, List<Term> operands) => type switch
    {
        "CONJUNCTION_AND" when AreAll(operands, Kind.Boolean) => Compare(operands, terms => string.Join(" AND ", terms)),
        "CONJUNCTION_OR" when AreAll(operands, Kind.Boolean) => Compare(operands, terms => string.Join(" OR ", terms)),
        "OPERATOR_NOT" when AreAll(operands, Kind.Boolean) => Compare(operands, terms => $"NOT {terms[0]}"),
        "OPERATOR_IS_NULL" => Compare(operands, terms => $"{terms[0]} IS NULL"),
        "OPERATOR_IS_NOT_NULL" => Compare(operands, terms => $"{terms[0]} IS NOT NULL"),
        "COMPARE_IN" => Compare(operands, terms => $"{terms[0]} IN ({string.Join(", ", terms.Skip(1))})"),
        "COMPARE_NOT_IN" => Compare(operands, terms => $"{terms[0]} NOT IN ({string.Join(", ", terms.Skip(1))})"),
        _ => Term.None,
    };

    private static Term Function(string name, List<Term> arguments) => (name, arguments) switch
    {
        ("+" or "-" or "*", [var left, var right]) when AreAll(arguments, Kind.Number) => new($"({left} {name} {right})", Kind.Number),
        ("abs", [{ Kind: Kind.Number } number]) => new($"abs({number})", Kind.Number),
        ("length" or "char_length", [{ Kind: Kind.String } text]) => new($"length({text})", Kind.Number),
        ("~~" or "!~~", [{ Kind: Kind.String } text, { Sql: ['\'', ..] } pattern]) =>
            new($"({text} {(name == "~~" ? "LIKE" : "NOT LIKE")} {pattern})", Kind.Boolean),
        _ => Term.None,
    };

    private static bool AreAll(List<Term> terms, Kind kind) => terms.TrueForAll(term => term.Kind == kind);

    [GeneratedRegex(@"\A[\w -]+\z")]
    private static partial Regex PlainName();

    [GeneratedRegex(@"\A-?[0-9]{1,15}(?:\.[0-9]{1,6})?\z")]
    private static partial Regex Number();

    [GeneratedRegex(@"\A(?:-?[0-9]{1,9}\z|length\()")]
    private static partial Regex SmallInteger();

    [GeneratedRegex(@"\A'[^'\\]*'\z")]
    private static partial Regex PlainString();

    [GeneratedRegex(@"\A'[0-9]{4}-[0-9]{2}-[0-9]{2}'\z")]
    private static partial Regex IsoDate();

    [GeneratedRegex(""" AS "?(\w+)"?(?:\([0-9, ]+\))?\)\z""")]
    private static partial Regex CastType();

    private sealed record Term(string Sql, Kind Kind)
    {
        public static readonly Term None = new("", Kind.Other);

        public override string ToString() => Sql;
    }
}
