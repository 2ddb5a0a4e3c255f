using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Lowers the SQL whose result depends on its user: <c>current_user</c>, <c>is_member</c> and <c>SHOW GRANTS</c>.</summary>
internal static class IdentityLowering
{
    private static readonly Identity s_app = new(SchemaNames.Database);
    private static readonly string[] s_grantColumns = ["type", "name", "grantee", "privilege", "grantor", "opens"];

    /// <summary>The SQL of a query whose views are inlined, with the user's name and groups.</summary>
    public static async Task<string> InlineAsync(
        LoweredQuery query, IReadOnlyList<OpenTable> views, DataAccess access, CancellationToken ct)
    {
        var sql = query.Spec.Query;
        if (!IdentityFunctions.MayOccurIn(sql)) return sql;
        var columns = query.Tables.SelectMany(table => table.Schema.Columns).Select(column => column.Name)
            .Where(IdentityFunctions.IsShadowedBy).ToList();
        // Otherwise, a reader could join a table of their own and choose the name that a view's filter sees.
        if (columns.Find(column => views.Any(view => SqlTokens.Mentions(view.View!.Query, column))) is { } ambiguous
            && query.Tables.Concat(views).Any(table => table.HiddenFrom is not null))
            throw new SqlException(SqlErrorKind.Binding, $"A view uses {ambiguous}, which is also a column here. Rename the column.");

        var inlined = await IdentityFunctions.InlineAsync(sql, await access.IdentifyAsync(ct) ?? s_app, columns, ct);
        return inlined == sql || query.Spec.Statement is not ViewStatement ? inlined : throw new SqlException(SqlErrorKind.Forbidden,
            "A materialized view has the same rows for everybody, so it cannot depend on current_user or is_member. Use a plain view.");
    }

    /// <summary>A query that returns the grants.</summary>
    public static async Task<string> ShowAsync(ShowGrants show, DataAccess access, CancellationToken ct)
    {
        var rows = await access.ShowAsync(show, ct);
        ReadWarnings.Add([.. rows.Select(row => row.Warning).OfType<string>()]);
        return QuerySpec.OfRows(
            s_grantColumns.Select(name => new ColumnSchema(name, "VARCHAR")),
            rows.Select(row => (string?[])[row.Type, row.Name, row.Grantee, row.Privilege, row.Grantor, string.Join(", ", row.Opens)]));
    }
}
