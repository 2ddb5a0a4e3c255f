using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Pipeline.Sql;

/// <summary>A table as one reference in a query reads it.</summary>
/// <param name="Table">The table.</param>
/// <param name="Version">The version; null if none is named.</param>
/// <param name="AsOf">The time whose version it is; null if none is named.</param>
/// <param name="Metadata">The one of the <see cref="MetadataColumns"/> that it has in addition; null for none.</param>
internal sealed record TableVariant(string Table, long? Version = null, DateTimeOffset? AsOf = null, string? Metadata = null)
{
    /// <summary>Its name in the rewritten query and in plans.</summary>
    public string Name => Table
        + (Version is { } number ? $" at version {SqlText.Number(number)}" : AsOf is { } time ? $" at {time.UtcDateTime:O}" : "")
        + Metadata switch { null => "", MetadataColumns.RowId => " (target)", _ => " (with file names)" };
}

/// <summary>Rewrites <c>AT (VERSION => …)</c> and <c>input_file_name()</c> as references to tables of their own.</summary>
internal static partial class TableVariants
{
    private const string FileFunction = "input_file_name";

    /// <summary>Whether a statement may have an <c>AT</c> clause. It does not parse the statement.</summary>
    public static bool MayNameVersion(string sql) => MayUse().Matches(sql).Any(match => match.Value.EndsWith('>'));

    /// <summary>The query without them, and the tables that it needs for that.</summary>
    /// <exception cref="SqlException">It is not valid, or uses them wrongly.</exception>
    public static async Task<(string Sql, IReadOnlyList<TableVariant> Variants)> ResolveAsync(string sql, CancellationToken ct)
    {
        if (!MayUse().IsMatch(sql)) return (sql, []);
        using var binder = new QueryBinder([]);
        var query = await binder.Parser.ParseGeneratedAsync(sql, ct);
        var tables = new List<JsonObject>();
        new SqlChecker(sql, []) { Unknown = _ => { }, Found = tables.Add }.Check(query);
        var variants = new Dictionary<JsonObject, TableVariant>();
        foreach (var table in tables.Where(table => table["at_clause"] is not null))
            variants[table] = await VersionAsync(binder, table, sql, ct);
        foreach (var call in query.Everything().Where(IsFileCall).ToList())
        {
            var select = call.Ancestors().First(node => node.IsQuery());
            var table = TableOf(call, [.. Joined(select.Object("from_table")).Intersect(tables)], sql);
            variants[table] = (variants.GetValueOrDefault(table) ?? new(table.Text("table_name"))) with
            {
                Metadata = MetadataColumns.SourceFile,
            };
            HideFromStars(select, AliasOf(table));
            var isResult = ReferenceEquals(call.Parent, select["select_list"]);
            var alias = call.Text("alias") is "" && isResult ? $"{FileFunction}()" : call.Text("alias");
            var column = await binder.Parser.ParseAsync(
                $"SELECT {SqlText.Name(AliasOf(table))}.{SqlText.Name(MetadataColumns.SourceFile)}", ct);
            call.Become(column.Objects("select_list").Single().Copy().WithAlias(alias));
        }

        foreach (var (table, variant) in variants)
            (table["alias"], table["table_name"], table["at_clause"]) = (AliasOf(table), variant.Name, null);
        return variants.Count == 0 ? (sql, [])
            : (await binder.Parser.PrintAsync(query, ct), [.. variants.Values.DistinctBy(v => v.Name, StringComparer.OrdinalIgnoreCase)]);
    }

    private static async Task<TableVariant> VersionAsync(QueryBinder binder, JsonObject table, string sql, CancellationToken ct)
    {
        var at = table.Object("at_clause")!;
        var (isTime, value) = (at.Text("unit") == "TIMESTAMP", binder.Parser.PrintExpression(at.Object("expr")!));
        var number = await binder.NumberAsync(isTime ? $"epoch_us(CAST({value} AS TIMESTAMPTZ))" : value, ct);
        if (number is not >= 0 || (isTime && number / 1000 > DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()))
        {
            throw new SqlException(SqlErrorKind.Binding,
                "AT takes a constant version or time: AT (VERSION => 3) or AT (TIMESTAMP => '2026-12-01 08:00').",
                    SqlPosition.Of(table, sql));
        }

        return isTime ? new TableVariant(table.Text("table_name"), AsOf: DateTimeOffset.UnixEpoch.AddTicks(number.Value * 10))
            : new TableVariant(table.Text("table_name"), number);
    }

    private static JsonObject TableOf(JsonObject call, List<JsonObject> tables, string sql)
    {
        var arguments = call.Objects("children").ToList();
        var named = arguments switch
        {
            [] => tables,
            [var one] when one.Texts("column_names") is [var alias] => tables.FindAll(table => SqlNames.Same(AliasOf(table), alias)),
            _ => [],
        };
        return named is [var only] ? only : throw new SqlException(SqlErrorKind.Binding, tables.Count == 0
            ? $"{FileFunction}() needs a dataset in the FROM clause of its own SELECT. Move it into the subquery that reads the dataset."
            : $"Tell {FileFunction} which table you mean: {FileFunction}({AliasOf(tables[0])}).", SqlPosition.Of(call, sql));
    }

    private static void HideFromStars(JsonObject select, string alias)
    {
        var stars = select.Objects("select_list").SelectMany(item => item.Everything()).Where(node => node.IsExpression("STAR")
            && node.Ancestors().First(parent => parent.IsQuery()) == select
            && node.Text("relation_name") is var relation && (relation.Length == 0 || SqlNames.Same(relation, alias)));
        foreach (var star in stars.Where(star => !star.Texts("exclude_list").Contains(MetadataColumns.SourceFile)).ToList())
            star["exclude_list"]!.AsArray().Add((JsonNode)MetadataColumns.SourceFile);
    }

    private static bool IsFileCall(JsonObject node) =>
        node.IsExpression("FUNCTION") && SqlNames.Same(node.Text("function_name"), FileFunction);

    private static string AliasOf(JsonObject table) => table.Text("alias") is { Length: > 0 } alias ? alias : table.Text("table_name");

    private static IEnumerable<JsonObject> Joined(JsonObject? from) =>
        from is null ? [] : from.Type() == "JOIN" ? [.. Joined(from.Object("left")), .. Joined(from.Object("right"))] : [from];

    [GeneratedRegex($@"\b(?:version|timestamp)\s*=>|{FileFunction}", RegexOptions.IgnoreCase)]
    private static partial Regex MayUse();
}
