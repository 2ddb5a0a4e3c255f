using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>Replaces <c>current_user</c> and <c>is_member(group)</c> by their values, which DuckDB does not know.</summary>
internal static class IdentityFunctions
{
    private const string IsMember = "is_member";

    private static readonly string[] s_userNames = ["current_user", "session_user"];

    /// <summary>Whether SQL may call one of them.</summary>
    public static bool MayOccurIn(string sql) =>
        s_userNames.Append(IsMember).Any(name => sql.Contains(name, StringComparison.OrdinalIgnoreCase));

    /// <summary>Whether a column has the name of one that needs no parentheses.</summary>
    public static bool IsShadowedBy(string column) => s_userNames.Contains(column, StringComparer.OrdinalIgnoreCase);

    /// <summary>Rejects a default or a check that calls one of them. Those are evaluated without a user.</summary>
    public static void EnsureNoneIn(string expression)
    {
        if (!MayOccurIn(expression)) return;
        for (var tokens = new SqlTokens(expression); !tokens.AtEnd; tokens.Skip())
        {
            if (!IsShadowedBy(tokens.Peek()) && !tokens.At("IS_MEMBER (")) continue;
            throw new SqlException(SqlErrorKind.Forbidden, $"A default or a check cannot use {tokens.Peek().ToLowerInvariant()}. "
                + "Use it in the statement that writes the rows. If you mean a column, put its name in double quotes.");
        }
    }

    /// <summary>The value of <c>current_user</c>.</summary>
    public static string NameOf(Identity user) => user.Name.Split(':', 2) is ["user" or "entra", var name] ? name : user.Name;

    /// <summary>A query with their values; the same text if it calls none.</summary>
    /// <param name="sql">The query.</param>
    /// <param name="user">Who runs it.</param>
    /// <param name="columns">The names that mean a column where no parentheses follow.</param>
    /// <param name="ct">Cancels the work.</param>
    public static async Task<string> InlineAsync(string sql, Identity user, IReadOnlyCollection<string> columns, CancellationToken ct)
    {
        if (!MayOccurIn(sql)) return sql;
        using var binder = new QueryBinder([]);
        var query = await binder.Parser.ParseGeneratedAsync(sql, ct);
        var calls = query.Everything().Where(node => FunctionOf(node, columns) is not null).ToList();
        if (calls.Count == 0) return sql;

        var groups = string.Join(", ", user.Groups.Select(group => $"lower({SqlText.Literal(group)})"));
        var values = $"SELECT CAST({SqlText.Literal(NameOf(user))} AS VARCHAR), list_contains(CAST([{groups}] AS VARCHAR[]), lower(g))";
        var templates = (await binder.Parser.ParseGeneratedAsync(values, ct)).Objects("select_list").ToList();
        // Inner calls come first, as an outer one copies its argument.
        foreach (var call in calls.OrderByDescending(call => call.Depth()))
        {
            var function = FunctionOf(call, columns)!;
            var value = function == IsMember ? Membership(templates[1], call) : templates[0].WithoutLocations();
            var needsHeading = call.Text("alias").Length == 0 && call.Parent is JsonArray { Parent: JsonObject } list
                && list.GetPropertyName() == "select_list";
            call.Become(value.WithAlias(needsHeading ? function : call.Text("alias")));
        }

        return await binder.Parser.PrintAsync(query, ct);
    }

    private static JsonObject Membership(JsonObject template, JsonObject call) => call.Objects("children").ToList() is [var group]
        ? template.WithoutLocations().Replace(node => node.IsExpression("COLUMN_REF") ? group.Copy() : null)
        : throw new SqlException(SqlErrorKind.Binding, $"{IsMember} takes the name of one group, as in {IsMember}('hr').");

    private static string? FunctionOf(JsonObject node, IReadOnlyCollection<string> columns)
    {
        if (node.IsExpression("COLUMN_REF") && node.Texts("column_names") is [var column])
            return IsShadowedBy(column) && !columns.Contains(column, StringComparer.OrdinalIgnoreCase) ? column.ToLowerInvariant() : null;
        if (!node.IsExpression("FUNCTION")) return null;
        var name = node.Text("function_name").ToLowerInvariant();
        return name == IsMember || (IsShadowedBy(name) && !node.Objects("children").Any()) ? name : null;
    }
}
