using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Counts and deletes the rows that have one of some strings in a column, file by file and without a job.</summary>
internal sealed class ColumnMatches(IObjectStore store, TableEraser tables, FooterReader footers, ParquetFetcher fetcher, TimeProvider time)
{
    // They are literals of one query.
    private const int MaxValuesPerPass = 10_000;

    private readonly SubjectFiles _files = new(store, footers, fetcher, time);

    /// <returns>0 also if there is no such table or column.</returns>
    public async Task<long> CountAsync(string table, string column, IReadOnlySet<string> values, CancellationToken ct)
    {
        var count = 0L;
        foreach (var some in values.Chunk(MaxValuesPerPass))
            count += await tables.CountAsync(table, columns => Match(columns, column, some), ct);
        return count;
    }

    /// <summary>Deletes the rows as DELETE does: the table's history keeps them.</summary>
    public async Task DeleteAsync(string table, string column, IReadOnlyList<string> values, CancellationToken ct)
    {
        foreach (var some in values.Chunk(MaxValuesPerPass))
            await tables.DeleteAsync(table, columns => Match(columns, column, some), ct);
    }

    /// <summary>Replaces a Parquet file that belongs to no table with one without the rows, and returns the new file.</summary>
    /// <exception cref="ConditionFailedException">The file was changed meanwhile.</exception>
    public async Task<ObjectInfo> DeleteFromFileAsync(
        string container, string path, string column, IReadOnlyList<string> values, CancellationToken ct)
    {
        var (file, schema) = await _files.LoadAsync(await FindAsync(), ct);
        var sql = Match(schema.Columns, column, values) ?? throw new InvalidDataException($"{container}/{path} has no column '{column}'.");
        await _files.WriteRestAsync(file, schema, sql, container, path, WriteCondition.IfMatch(file.Object.ETag), ct, evenEmpty: true);
        return await FindAsync();

        async Task<ObjectInfo> FindAsync() =>
            await store.FindAsync(container, path, ct) ?? throw new InvalidDataException($"{container}/{path} is missing.");
    }

    private static SubjectSql? Match(IReadOnlyList<ColumnSchema> columns, string name, IReadOnlyList<string> values)
    {
        if (columns.FirstOrDefault(one => SqlNames.Same(one.Name, name)) is not { Type: "VARCHAR" } column) return null;
        var condition = $"coalesce({SqlText.Name(column.Name)} IN ({string.Join(", ", values.Select(SqlText.Literal))}), false)";
        // The files of other writers lack the column, or have only NULL in it.
        var mayHaveValues = $"{SqlText.Name($"nulls_{column.Name}")} IS DISTINCT FROM row_count";
        return new SubjectSql(
            condition, [column], new ScanFilter(null, mayHaveValues, [column], []), new ScanFilter(null, "false", [column], []));
    }
}
