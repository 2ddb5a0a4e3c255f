using System.Text.Json.Nodes;

namespace Pipeline.Sql;

/// <summary>The expression of a CHECK or a DEFAULT. A table stores it, and every writer evaluates it for one row at a time.</summary>
internal static class StoredExpression
{
    private const string Table = "checked rows";
    private const int MaxLength = 20_000;

    /// <summary>The tree of an expression that is allowed. Writers call this too: an uploaded log may hold any text.</summary>
    /// <exception cref="SqlException">It is not one expression over one row, or does what no query may.</exception>
    public static async Task<JsonObject> ParseAsync(string expression, CancellationToken ct)
    {
        if (expression.Length > MaxLength) throw new SqlException(SqlErrorKind.TooLarge, $"It has more than {MaxLength:N0} characters.");
        using var binder = new QueryBinder([]);
        // Text that closes a parenthesis of the SQL around it does not parse without one.
        await binder.Parser.ParseAsync($"SELECT {expression}", ct);
        var sql = $"SELECT ({expression})";
        var query = await binder.Parser.ParseAsync(sql, ct);
        if (query.Everything().Any(node => node.Text("class") is "SUBQUERY" or "STAR" or "POSITIONAL_REFERENCE"))
            throw Invalid("It cannot have a subquery, a star or a column number.");
        new SqlChecker(sql, []).Check(query);
        return query.Objects("select_list").First();
    }

    /// <summary>Binds the condition of a CHECK, and returns the columns that it reads.</summary>
    /// <exception cref="SqlException">It is no condition over them, or its result may change.</exception>
    public static async Task<List<string>> BindCheckAsync(string condition, IReadOnlyList<ColumnSchema> columns, CancellationToken ct)
    {
        var names = ColumnsIn(await ParseAsync(condition, ct)).Select(node => node.Texts("column_names")[0]);
        var read = columns.IntersectBy(names, column => column.Name, StringComparer.OrdinalIgnoreCase).ToList();
        var sql = $"SELECT ({condition}) FROM {SqlText.Name(Table)} WHERE ({condition}) IS NULL";
        TableSchema[] tables = [new(Table, columns)];
        using var binder = new QueryBinder(tables);
        if (await binder.BindAsync(sql, ct) is [{ Type: not "BOOLEAN" and var type }])
            throw Invalid($"It must be true or false, but is {type}.");
        var functions = new FunctionRewriter(binder, tables, TimeProvider.System);
        if (await functions.RewriteAsync(await binder.Parser.ParseAsync(sql, ct), ct) is not null || functions.UsesTime)
            throw Invalid("A row must pass it at all times, so it cannot use the time or random values. Make it a job's check.");
        return read.ConvertAll(column => column.Name);
    }

    /// <summary>Evaluates a default once, so that a wrong one fails now and not at an INSERT.</summary>
    /// <exception cref="SqlException">It does not give a value of the type.</exception>
    public static async Task BindDefaultAsync(string value, string type, CancellationToken ct)
    {
        await ParseAsync(value, ct);
        using var binder = new QueryBinder([]);
        await binder.BindAsync($"SELECT 1 WHERE {AsType(value, type)} IS NULL", ct);
        if (await binder.NumberAsync($"coalesce(length(CAST({AsType(value, type)} AS VARCHAR)), 0)", ct) is null)
            throw Invalid($"It is no value of type {type}.");
    }

    /// <summary>The SQL of a default as it is written to its column.</summary>
    public static string AsType(string value, string type) => $"CAST(({value}) AS {type})";

    /// <summary>A condition with another name for a column.</summary>
    public static async Task<string> RenameAsync(string condition, string column, string newName, CancellationToken ct)
    {
        var tree = await ParseAsync(condition, ct);
        foreach (var node in ColumnsIn(tree).Where(node => SqlNames.Same(node.Texts("column_names")[0], column)).ToList())
            node["column_names"]![0] = newName;
        using var binder = new QueryBinder([]);
        return binder.Parser.PrintExpression(tree);
    }

    private static IEnumerable<JsonObject> ColumnsIn(JsonObject tree) => tree.Everything().Where(node => node.IsExpression("COLUMN_REF"));

    private static SqlException Invalid(string reason) => new(SqlErrorKind.Binding, reason);
}
