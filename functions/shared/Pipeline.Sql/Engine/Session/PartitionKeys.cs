using System.Data.Common;

namespace Pipeline.Sql;

/// <summary>
/// Stands in for the partition columns of a write to a scratch folder. DuckDB names a folder after each value, and a file system may take
/// two such names for one, as with <c>Paris</c> and <c>paris</c>, or reject one. So strings are replaced by their hashes there.
/// </summary>
internal sealed class PartitionKeys
{
    /// <summary>The <see cref="SqlExecutionException.DuckDbType"/> of a value that is too long for a folder of a table.</summary>
    public const string ValueTooLong = "Partition Value";

    private const int MaxFolderName = 255;

    // The second is slow, and only used if two values collide in the first.
    private static readonly string[] s_hashes = ["hash({0})::VARCHAR", "coalesce(left(sha256({0}), 32), 'none')"];

    private readonly List<Key> _keys;

    private PartitionKeys(List<Key> keys) => _keys = keys;

    /// <summary>The names of the columns that DuckDB partitions by.</summary>
    public IEnumerable<string> Names => _keys.Select(key => key.Name);

    /// <summary>Reads the distinct values of the partition columns that are strings.</summary>
    /// <param name="session">The session that writes.</param>
    /// <param name="rows">A query with the columns' names and types, which gives the same rows each time.</param>
    /// <param name="columns">The partition columns.</param>
    /// <param name="ct">Interrupts the query.</param>
    /// <exception cref="SqlExecutionException">A value is too long.</exception>
    public static async Task<PartitionKeys> ReadAsync(
        DuckDbSession session, string rows, IEnumerable<ColumnSchema> columns, CancellationToken ct)
    {
        var keys = new List<Key>();
        foreach (var column in columns)
        {
            var name = $"__partition_{SqlText.Number(keys.Count)}";
            keys.Add(column.Type is "VARCHAR" or "BLOB" or "JSON"
                ? await HashAsync(session, rows, column.Name, name, ct) : new PlainKey(column.Name, name));
        }

        return new PartitionKeys(keys);
    }

    /// <summary>The query with the keys in place of the partition columns.</summary>
    public string Apply(string rows) => $"SELECT * EXCLUDE ({string.Join(", ", _keys.Select(key => SqlText.Name(key.Column)))}), "
        + $"{string.Join(", ", _keys.Select(key => $"{key.Sql} AS {key.Name}"))} FROM ({rows})";

    /// <summary>A written file with the values that its keys stand for.</summary>
    public WrittenFile Resolve(WrittenFile file) =>
        file with { Partition = _keys.ToDictionary(key => key.Column, key => key.ValueOf(file.Partition[key.Name])) };

    private static async Task<Key> HashAsync(DuckDbSession session, string rows, string column, string name, CancellationToken ct)
    {
        var text = $"CAST({SqlText.Name(column)} AS VARCHAR)";
        foreach (var hash in s_hashes.Select(template => template.Replace("{0}", text, StringComparison.Ordinal)))
        {
            var values = await session.RunAsync(
                $"SELECT {hash}, {text} FROM (SELECT DISTINCT {SqlText.Name(column)} FROM ({rows}))", reader => Read(reader, column), ct);
            if (values is not null) return new HashedKey(column, name, hash, values);
        }

        throw new InvalidOperationException($"Two values of {column} have the same SHA-256.");
    }

    // Null if two values have the same hash.
    private static Dictionary<string, string?>? Read(DbDataReader reader, string column)
    {
        var values = new Dictionary<string, string?>();
        while (reader.Read())
        {
            var value = reader.IsDBNull(1) ? null : reader.GetString(1);
            CheckLength(column, value);
            if (!values.TryAdd(reader.GetString(0), value)) return null;
        }

        return values;
    }

    private static void CheckLength(string column, string? value)
    {
        if (Uri.EscapeDataString(column).Length + 1 + Uri.EscapeDataString(value ?? "").Length <= MaxFolderName) return;
        var message = $"A value of {column} is too long for a folder name. Partition by a column with shorter values.";
        throw new SqlExecutionException(message, ValueTooLong, new PathTooLongException(message));
    }

    private abstract record Key(string Column, string Name, string Sql)
    {
        public abstract string? ValueOf(string? key);
    }

    // Numbers, dates and times have one spelling.
    private sealed record PlainKey(string Column, string Name) : Key(Column, Name, SqlText.Name(Column))
    {
        public override string? ValueOf(string? key) => key;
    }

    private sealed record HashedKey(string Column, string Name, string Sql, Dictionary<string, string?> Values) : Key(Column, Name, Sql)
    {
        public override string? ValueOf(string? key) => Values[key!];
    }
}
