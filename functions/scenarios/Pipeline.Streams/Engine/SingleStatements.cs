using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>Runs statements that are planned each time, so that the plan fits the sizes of the tables.</summary>
internal static class SingleStatements
{
    /// <summary>Runs a statement, and returns how many rows it inserted or deleted.</summary>
    public static long Run(this DuckDbSession session, string sql, CancellationToken cancellationToken, params ReadOnlySpan<long> values)
    {
        using var statement = session.Prepare(sql);
        var rows = statement.Run(cancellationToken, values);
        if (sql.StartsWith("CREATE", StringComparison.Ordinal))
            session.NoteCatalogChange();
        return rows;
    }

    /// <summary>Creates or replaces a table, and returns how many rows it has.</summary>
    public static long Create(this DuckDbSession session, string table, string query, CancellationToken cancellationToken)
    {
        session.Run($"CREATE OR REPLACE TABLE {table} AS {query}", cancellationToken);
        return session.Count(table);
    }

    public static long Count(this DuckDbSession session, string rows)
    {
        using var statement = session.Prepare($"SELECT count(*) FROM {rows}");
        return statement.Read(CancellationToken.None)[0][0];
    }
}
