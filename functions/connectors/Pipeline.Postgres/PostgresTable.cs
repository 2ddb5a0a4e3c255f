using Npgsql;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Postgres;

/// <summary>A table or view, as the server's catalog describes it. Statements use only these names, quoted, and never a spec's.</summary>
/// <param name="Sql">Its quoted name, with its schema.</param>
/// <param name="CanSample">Whether it supports TABLESAMPLE.</param>
/// <param name="Columns">Its columns.</param>
/// <param name="Indexes">The columns of its unique B-tree indexes, the primary key first.</param>
internal sealed record PostgresTable(
    string Sql, bool CanSample, IReadOnlyList<PostgresColumn> Columns, IReadOnlyList<(bool IsPrimary, string[] Columns)> Indexes)
{
    private const string Relation = """
        SELECT c.oid::bigint, n.nspname::text, c.relname::text, c.relkind IN ('r', 'm', 'p')
        FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
        WHERE c.oid = to_regclass($1) AND c.relkind IN ('r', 'm', 'p', 'v', 'f')
          AND n.nspname !~ '^pg_' AND n.nspname <> 'information_schema'
        """;

    // Resolves domains and arrays to their base types.
    private const string Attributes = """
        WITH RECURSIVE a(number, name, declared, type, modifier, depth) AS (
          SELECT attnum, attname::text, format_type(atttypid, atttypmod), atttypid, atttypmod, 0
          FROM pg_attribute WHERE attrelid = $1::oid AND attnum > 0 AND NOT attisdropped
          UNION ALL
          SELECT number, name, declared, CASE typtype WHEN 'd' THEN typbasetype ELSE typelem END,
                 CASE typtype WHEN 'd' THEN typtypmod ELSE modifier END, depth + (typtype <> 'd')::int
          FROM a JOIN pg_type t ON t.oid = a.type WHERE typtype = 'd' OR typcategory = 'A')
        SELECT name, declared, CASE typtype WHEN 'e' THEN 'text' ELSE typname::text END, modifier, depth
        FROM a JOIN pg_type t ON t.oid = a.type WHERE typtype <> 'd' AND typcategory <> 'A' ORDER BY number
        """;

    private const string BTrees = """
        SELECT indisprimary, ARRAY(
          SELECT attname::text FROM unnest(indkey::int2[]) WITH ORDINALITY k(number, place)
          JOIN pg_attribute ON attrelid = indrelid AND attnum = k.number WHERE place <= indnkeyatts ORDER BY place)
        FROM pg_index JOIN pg_class c ON c.oid = indexrelid JOIN pg_am m ON m.oid = c.relam
        WHERE indrelid = $1::oid AND amname = 'btree' AND indisvalid AND indisunique AND indpred IS NULL AND indkey[0] <> 0
        ORDER BY indisprimary DESC, indexrelid
        """;

    /// <summary>Looks up a name as SQL would: unquoted parts are lower-cased, and the schema defaults to the search path.</summary>
    /// <exception cref="StorageException">There is no such table, or it is a system table.</exception>
    public static async Task<PostgresTable> FindAsync(NpgsqlConnection connection, string name, CancellationToken ct)
    {
        var found = await connection.QueryAsync(Relation, [name],
            row => (row.GetInt64(0), $"{SqlText.Name(row.GetString(1))}.{SqlText.Name(row.GetString(2))}", row.GetBoolean(3)), ct);
        if (found is not [var (id, sql, canSample)])
            throw new DatasetNotFoundException($"The PostgreSQL database has no user table or view '{name}'. "
                + "Write SCHEMA.TABLE if it is not on the search path, and put names with upper-case letters in double quotes.");
        var columns = await connection.QueryAsync(Attributes, [id],
            row => new PostgresColumn(row.GetString(0), row.GetString(1), row.GetString(2), row.GetInt32(3), row.GetInt32(4)), ct);
        var indexes = await connection.QueryAsync(BTrees, [id], row => (row.GetBoolean(0), row.GetFieldValue<string[]>(1)), ct);
        return new PostgresTable(sql, canSample, columns, indexes);
    }

    /// <summary>The table with the given <see cref="PostgresColumn.Scale"/> for some columns.</summary>
    public PostgresTable WithScales(IReadOnlyDictionary<string, int>? scales) => scales is null ? this : this with
    {
        Columns = [.. Columns.Select(column => scales.TryGetValue(column.Name, out var scale) ? column with { Scale = scale } : column)],
    };

    /// <summary>A column by its exact name, or else ignoring case.</summary>
    /// <exception cref="StorageException">There is none.</exception>
    public PostgresColumn Column(string name) => Columns.FirstOrDefault(column => column.Name == name)
        ?? Columns.FirstOrDefault(column => column.Name.Equals(name, StringComparison.OrdinalIgnoreCase))
        ?? throw new StorageException(
            $"The PostgreSQL table {Sql} has no column '{name}'.{NearestName.Hint(name, Columns.Select(c => c.Name))}");
}
