using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>A rule that a table's schema sets for the values of a column.</summary>
/// <param name="Column">The column.</param>
/// <param name="Violation">SQL that is true for a row that breaks the rule.</param>
/// <param name="Problem">What such a row has, for errors.</param>
/// <param name="IsNotNull">Whether it only forbids nulls in the column itself, which statistics can rule out.</param>
internal sealed record ColumnRule(DeltaColumn Column, string Violation, string Problem, bool IsNotNull = false);

/// <summary>The rules in a Delta schema: NOT NULL, also within nested types, lengths of strings, and the labels of enums.</summary>
internal static partial class ColumnRules
{
    /// <summary>Where Spark records the declared type of a column that the log calls a string.</summary>
    public const string DeclaredType = "__CHAR_VARCHAR_TYPE_STRING";

    /// <summary>Where a column's <see cref="PostgresType"/> is recorded.</summary>
    public const string PostgresTypeKey = "pipeline.postgresType";

    public static IEnumerable<ColumnRule> Of(DeltaColumn column)
    {
        var name = SqlText.Name(column.Name);
        if (!column.Nullable)
            yield return new ColumnRule(column, $"{name} IS NULL", "no value, but the column is NOT NULL", IsNotNull: true);
        foreach (var (violation, problem) in Within(name, column.Type, column.Metadata, depth: 0))
            yield return new ColumnRule(column, violation, problem);
        if (PostgresType.Parse(column.Metadata[PostgresTypeKey]?.ToString(), column.SqlType) is { } type && type.Misfit(name) is { } misfit)
        {
            var problem = type.IsEnum ? "a value that is no label of its enum" : $"a value that is padded, or too long for {type}";
            yield return new ColumnRule(column, $"{misfit} AND NOT regexp_matches({name}, '^psn[0-9]+-')", problem);
        }
    }

    private static IEnumerable<(string Violation, string Problem)> Within(string value, JsonNode type, JsonNode? metadata, int depth)
    {
        Nesting.EnsureStack();
        if (type is not JsonObject nested)
        {
            var declared = metadata?[DeclaredType]?.ToString() ?? (string)type!;
            return DeltaSchema.SqlType(type) == "VARCHAR" && Length().Match(declared) is { Success: true } length
                ? [($"length(rtrim({value}::VARCHAR, ' ')) > {length.Groups[1].Value}", $"a value that is too long for {declared}")]
                : [];
        }

        return (string?)nested["type"] switch
        {
            "struct" => nested["fields"]!.AsArray().SelectMany(field => InField(value, field!, depth)),
            "array" => InItems(value, nested["elementType"]!, (bool?)nested["containsNull"], depth),
            _ => InItems($"map_keys({value})", nested["keyType"]!, allowsNull: true, depth)
                .Concat(InItems($"map_values({value})", nested["valueType"]!, (bool?)nested["valueContainsNull"], depth)),
        };
    }

    private static IEnumerable<(string, string)> InField(string parent, JsonNode field, int depth)
    {
        var name = (string)field["name"]!;
        var value = $"struct_extract({parent}, {SqlText.Literal(name)})";
        var rules = Within(value, field["type"]!, field["metadata"], depth);
        return (bool?)field["nullable"] == false
            ? rules.Append(($"({parent} IS NOT NULL AND {value} IS NULL)", $"no value in the NOT NULL field '{name}'"))
            : rules;
    }

    private static IEnumerable<(string, string)> InItems(string list, JsonNode type, bool? allowsNull, int depth)
    {
        var item = $"item{SqlText.Number(depth)}";
        var rules = Within(item, type, null, depth + 1);
        if (allowsNull == false) rules = rules.Append(($"{item} IS NULL", "a null element, which its type does not allow"));
        return rules.Select(rule => ($"len(list_filter({list}, lambda {item}: {rule.Violation})) > 0", rule.Problem));
    }

    [GeneratedRegex(@"^(?:var)?char\(([0-9]{1,10})\)$", RegexOptions.IgnoreCase)]
    private static partial Regex Length();
}
