namespace Pipeline.Sql;

/// <summary>Checks an expression that gives the time of an event.</summary>
internal static class TimeExpression
{
    private const string Before = "SELECT (";

    /// <summary>Makes sure that it is a time, always the same for the same event, and looks at nothing else.</summary>
    /// <exception cref="SqlException">It is wrong or not allowed.</exception>
    public static async Task CheckAsync(string expression, TableSchema events, CancellationToken cancellationToken)
    {
        using var binder = new QueryBinder([events]);
        var sql = $"{Before}{expression}\n) FROM {events.Name}";
        try
        {
            var query = await binder.Parser.ParseAsync(sql, cancellationToken);
            new SqlChecker(sql, [events]).Check(query);
            var calls = query.Everything().Where(n => FunctionRewriter.IsVolatile(n) || (n.IsExpression("FUNCTION") && FunctionRewriter.IsTimeFunction(n.Text("function_name")))).ToList();
            if (calls.Count > 0)
                throw new SqlException(SqlErrorKind.Forbidden, $"{calls[0].Text("function_name")} is non-deterministic and cannot be used for the event time.");
            if (RowWise.WhyNot(query) is not null || query.Objects("select_list").Count() != 1 || query.Everything().Any(n => n.IsExpression("SUBQUERY")))
                throw new SqlException(SqlErrorKind.Forbidden, $"'{expression}' is not an expression over the columns of one event.");
            var type = (await binder.BindAsync(sql, cancellationToken))[0].Type;
            if (type is not ("TIMESTAMP" or "TIMESTAMP WITH TIME ZONE"))
                throw new SqlException(SqlErrorKind.Forbidden, $"'{expression}' is {type}, but the event time must be a TIMESTAMP. Use strptime or to_timestamp, or cast it.");
        }
        catch (SqlException e) when (e.Position is { Line: 1 } position)
        {
            throw new SqlException(e.Kind, e.Reason, new SqlPosition(1, Math.Max(1, position.Column - Before.Length)), e);
        }
    }
}
