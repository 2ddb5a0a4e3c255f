using System.Data.Common;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>The two phases of a <see cref="SortPlan"/>. No two rows tie, so every attempt of a task writes the same rows.</summary>
/// <remarks>
/// A run has the table's columns, each row's id and part, and for a sample of rows their sort key. The statistics of that column tell where
/// each row group begins, so all tasks find the same ranges in the runs' footers, and fetch only the row groups of their own.
/// </remarks>
internal sealed class SortTasks(DatasetCatalog catalog, ParquetFetcher fetcher, TimeProvider time)
{
    private const string Table = "rows";
    private const int RowsPerSample = 256;

    // Parquet writers cut longer statistics.
    private const int MaxKeyDigits = 200;

    private const int RowGroupsPerRange = 4;
    private const int ParallelFetches = 8;

    /// <summary>Writes a run.</summary>
    public async Task<ObjectInfo> WriteRunAsync(
        DeltaSnapshot table, List<DeltaAdd> sources, SortPlan sort, SortRun run, CancellationToken ct)
    {
        using var folder = TaskFolder.Create();
        var numbers = sort.Parts.Index().ToDictionary(part => part.Item, part => SqlText.Number(part.Index));
        var fetched = await Concurrent.SelectAsync(run.Inputs, ParallelFetches, async (input, token) =>
        {
            var source = sources[input.Source];
            var file = (await catalog.LoadAsync(DatasetCatalog.SnapshotOf(table, [source]).Files, token))[0];
            var slice = file.Slice(sort.Columns) is var all && input.RowGroups is { } some ? all with { RowGroups = some } : all;
            var local = await fetcher.FetchAsync(slice, folder, token);
            var parts = await OriginParts.ReadAsync(catalog.Store, table.Dataset, source, token);
            var spans = RowOrigins.SpansOf(input.Source, local, slice.RowGroups, parts.ConvertAll(part => (numbers[part.Part], part.Rows)));
            return (Slice: slice, Local: local, File: local.ToFile([], []) with { Spans = spans });
        }, ct);

        var path = folder.File("run.parquet");
        using (var session = Compaction.OpenSession(folder, time))
        {
            session.AddTable(
                new TableSchema(Table, [.. sort.Columns, new(MetadataColumns.RowId, "BIGINT"), new(MetadataColumns.SourceFile, "VARCHAR")]),
                [.. fetched.Select(input => input.File)]);
            session.Confine(path);
            var sorted = $"SELECT {Values(sort)}, id, {(sort.Parts.Count > 1 ? "CAST(part AS INTEGER)" : "0")} AS part "
                + $"FROM {Table} AS r({Values(sort)}, id, part) ORDER BY {Order(sort)}";
            await session.WriteRunAsync(
                $"SELECT *, CASE WHEN hash(id) % {RowsPerSample} = 0 THEN left(hex({Key(sort)}), {MaxKeyDigits}) END FROM ({sorted})",
                [.. RunColumns(sort), new("sample", "VARCHAR")], path, run.Rows / (RowGroupsPerRange * sort.Targets.Count), ct);
        }

        foreach (var (slice, local, _) in fetched) await fetcher.EnsureUnchangedAsync(slice, local, ct);
        return await CommitAsync(run.Path, path, ct);
    }

    /// <summary>Writes the file of a range, with the list of its parts.</summary>
    /// <exception cref="ObjectNotFoundException">A run is missing.</exception>
    public async Task<ObjectInfo> WriteRangeAsync(string dataset, SortPlan sort, int range, CancellationToken ct)
    {
        var runs = await Concurrent.SelectAsync(sort.Runs, ParallelFetches, async (run, token) =>
        {
            var file = await catalog.Store.GetAsync(DatasetFolders.Container, run.Path, token);
            return new DatasetFile(file, [], await catalog.Footers.ReadAsync(file, token));
        }, ct);
        var keys = KeyRange.Of([.. runs.Select(run => run.Footer)], range, sort.Targets.Count);
        var slices = runs.Select(run => run.Slice(RunColumns(sort)) with { RowGroups = keys.RowGroupsIn(run.Footer), PrefersCopy = true })
            .Where(slice => slice.RowGroups.Count > 0).ToList();
        using var folder = TaskFolder.Create();
        var fetched = await Concurrent.SelectAsync(slices, ParallelFetches, (slice, token) => fetcher.FetchAsync(slice, folder, token), ct);

        var path = folder.File("range.parquet");
        using var session = Compaction.OpenSession(folder, time);
        session.AddTable(new TableSchema(Table, RunColumns(sort)), [.. fetched.Select(local => local.ToFile([], []))]);
        session.Confine(path);
        var rows = $"FROM {Table} WHERE {keys.Condition(Key(sort))}";
        await session.WriteAsync($"SELECT {Values(sort)} {rows} ORDER BY part, {Order(sort)}", sort.Columns, path, "zstd", [], ct);
        if (HasOrigins(sort))
        {
            var parts = await session.RunAsync($"SELECT part, count(*) {rows} GROUP BY part ORDER BY part", ReadParts, ct);
            await OriginParts.WriteAsync(catalog.Store, dataset, sort.Targets[range], parts, ct);
        }

        return await CommitAsync(sort.Targets[range], path, ct);

        List<(string, long)> ReadParts(DbDataReader reader)
        {
            var parts = new List<(string, long)>();
            while (reader.Read()) parts.Add((sort.Parts[reader.GetInt32(0)], reader.GetInt64(1)));
            return parts;
        }
    }

    /// <summary>Whether its files list their parts.</summary>
    public static bool HasOrigins(SortPlan sort) => sort.Parts.Any(part => part != OriginParts.Untracked);

    private static List<ColumnSchema> RunColumns(SortPlan sort) =>
        [.. sort.Columns.Select((column, i) => new ColumnSchema(NameOf(i), column.Type)), new("id", "BIGINT"), new("part", "INTEGER")];

    private static string NameOf(int column) => $"c{SqlText.Number(column)}";

    private static string Values(SortPlan sort) => string.Join(", ", Enumerable.Range(0, sort.Columns.Count).Select(NameOf));

    private static string Order(SortPlan sort) => string.Join(", ", sort.Keys.Select(NameOf).Append("id"));

    private static string Key(SortPlan sort) =>
        Ordering.Place(sort.Keys.Select(NameOf).Append("id").Select(key => (key, "ASC NULLS LAST")));

    private async Task<ObjectInfo> CommitAsync(string path, string local, CancellationToken ct)
    {
        await using var content = PortableFile.OpenRead(local);
        return await catalog.Store.CommitAsync(DatasetFolders.Container, path, content, ct);
    }
}
