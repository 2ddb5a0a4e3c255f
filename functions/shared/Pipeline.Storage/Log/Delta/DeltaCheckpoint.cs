using System.Data.Common;
using System.Text.Json;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Reads and writes checkpoints: all that a log adds up to at one version, in Parquet, or in JSON for version 2 of them.</summary>
internal static class DeltaCheckpoint
{
    /// <summary>Applies a checkpoint to an empty state.</summary>
    /// <param name="store">Where the table is.</param>
    /// <param name="dataset">The table.</param>
    /// <param name="files">The checkpoint's files.</param>
    /// <param name="state">Takes what they say.</param>
    /// <param name="ct">Stops the reading.</param>
    public static async Task ReadAsync(IObjectStore store, string dataset, IReadOnlyList<DeltaLogFile> files, DeltaState state, CancellationToken ct)
    {
        var sidecars = new List<string>();
        foreach (var file in files.Where(f => f.Path.EndsWith(".json", StringComparison.Ordinal)))
        {
            var lines = await store.ReadAllAsync(DatasetFolders.Container, file.Path, ct);
            DeltaLines.Parse(dataset, file.Path, lines).ForEach(action => Apply(action, state, sidecars));
        }
        await ReadParquetAsync(store, dataset, [.. files.Select(f => f.Path).Where(p => !p.EndsWith(".json", StringComparison.Ordinal))], state, sidecars, ct);
        await ReadParquetAsync(store, dataset, [.. sidecars.Select(s => $"{dataset}/{DeltaPath.Log}/_sidecars/{s[(s.LastIndexOf('/') + 1)..]}")], state, [], ct);
    }

    /// <summary>Writes a checkpoint of a snapshot to a local file: one row an action.</summary>
    public static async Task WriteAsync(DeltaSnapshot snapshot, IEnumerable<DeltaRemove> removed, string local, TaskFolder folder, CancellationToken ct)
    {
        var actions = new[] { new DeltaAction { Protocol = snapshot.Protocol }, new DeltaAction { MetaData = snapshot.Metadata } }
            .Concat(snapshot.Transactions.Values.Select(t => new DeltaAction { Txn = t }))
            .Concat(snapshot.Files.Values.Select(f => new DeltaAction { Add = f with { DataChange = false } }))
            .Concat(removed.Select(r => new DeltaAction { Remove = r with { DataChange = false } }))
            .ToList();
        var lines = folder.File("checkpoint.json");
        var json = DeltaAction.Write(actions);
        await File.WriteAllBytesAsync(lines, json, ct);
        const string Map = "MAP(VARCHAR, VARCHAR)";
        // A column for deletion vectors that are all null is misread by some programs.
        var deletes = actions.Exists(a => (a.Add?.DeletionVector ?? a.Remove?.DeletionVector) is not null)
            ? ", deletionVector STRUCT(storageType VARCHAR, pathOrInlineDv VARCHAR, \"offset\" INTEGER, sizeInBytes INTEGER, cardinality BIGINT)" : "";
        var columns = new[]
        {
            ("txn", "STRUCT(appId VARCHAR, version BIGINT, lastUpdated BIGINT)"),
            ("add", $"STRUCT(path VARCHAR, partitionValues {Map}, size BIGINT, modificationTime BIGINT, dataChange BOOLEAN, stats VARCHAR, tags {Map}{deletes})"),
            ("remove", $"STRUCT(path VARCHAR, deletionTimestamp BIGINT, dataChange BOOLEAN, extendedFileMetadata BOOLEAN, partitionValues {Map}, size BIGINT, tags {Map}{deletes})"),
            ("metaData", $"STRUCT(id VARCHAR, name VARCHAR, description VARCHAR, format STRUCT(provider VARCHAR, options {Map}), schemaString VARCHAR, partitionColumns VARCHAR[], createdTime BIGINT, configuration {Map})"),
            ("protocol", snapshot.Protocol.ReaderFeatures is null && snapshot.Protocol.WriterFeatures is null
                ? "STRUCT(minReaderVersion INTEGER, minWriterVersion INTEGER)" : "STRUCT(minReaderVersion INTEGER, minWriterVersion INTEGER, readerFeatures VARCHAR[], writerFeatures VARCHAR[])"),
        };
        using var session = DuckDbSession.Open(new DuckDbSessionOptions { TempDirectory = folder.Path });
        session.Execute($"""
            COPY (SELECT * FROM read_json({SqlText.File(lines)}, format = 'newline_delimited',
                maximum_object_size = {SqlText.Number(LongestLine(json) + 1024)},
                columns = {SqlText.Struct(columns)})) TO {SqlText.Literal(local)} (FORMAT parquet, COMPRESSION snappy)
            """);
    }

    /// <summary>Copies a checkpoint in Parquet to a local file, without some tombstones; null if it has none of those.</summary>
    public static async Task<string?> CopyWithoutAsync(
        IObjectStore store, string path, Predicate<DeltaRemove> isUnwanted, TaskFolder folder, CancellationToken ct)
    {
        var local = await CopyAsync(store, path, folder, ct);
        if (!(await FooterReader.ReadAsync(local, path, ct)).Columns.Any(column => column.Name == "remove")) return null;
        using var session = DuckDbSession.Open(new DuckDbSessionOptions { TempDirectory = folder.Path });
        var source = $"read_parquet({SqlText.File(local)}, hive_partitioning = false)";
        var unwanted = session.ReadStrings($"SELECT CAST(to_json(remove) AS VARCHAR) FROM {source} WHERE remove.path IS NOT NULL")
            .ConvertAll(DeltaAction.Parse<DeltaRemove>).FindAll(isUnwanted);
        if (unwanted.Count == 0) return null;

        var (paths, filtered) = (folder.File("unwanted.json"), folder.File("filtered.parquet"));
        await File.WriteAllLinesAsync(paths, unwanted.Select(tombstone => JsonSerializer.Serialize(new { path = tombstone.Path })), ct);
        session.Execute($$"""
            COPY (SELECT * FROM {{source}} WHERE remove.path IS NULL OR remove.path NOT IN (
                FROM read_json({{SqlText.File(paths)}}, format = 'newline_delimited', columns = {path: 'VARCHAR'})))
            TO {{SqlText.Literal(filtered)}} (FORMAT parquet, COMPRESSION snappy)
            """);
        return filtered;
    }

    // DuckDB sets so much memory aside for each line that it may meet.
    private static int LongestLine(ReadOnlySpan<byte> lines)
    {
        var longest = 0;
        for (int end; (end = lines.IndexOf((byte)'\n')) >= 0; lines = lines[(end + 1)..]) longest = Math.Max(longest, end);
        return longest;
    }

    private static void Apply(DeltaAction action, DeltaState state, List<string> sidecars)
    {
        if (action.Sidecar is { } sidecar) sidecars.Add(sidecar.Path);
        if (action.Remove is not { } tombstone || !PinTombstones.Contains(tombstone)) state.Apply(action);
    }

    private static async Task ReadParquetAsync(IObjectStore store, string dataset, IReadOnlyList<string> paths, DeltaState state, List<string> sidecars, CancellationToken ct)
    {
        if (paths.Count == 0) return;
        using var folder = TaskFolder.Create();
        foreach (var path in paths)
        {
            try
            {
                // Never in place: another process may remove it while it is read.
                var local = await CopyAsync(store, path, folder, ct);
                // What others uploaded is looked at before DuckDB reads it.
                var footer = await FooterReader.ReadAsync(local, path, ct);
                Read(local, footer, state, sidecars);
            }
            catch (Exception e) when (e is CorruptParquetException or ObjectNotFoundException or JsonException or SqlException or SqlExecutionException)
            {
                throw DeltaException.Damaged(dataset, path, e.Message, e);
            }
        }
    }

    private static void Read(string local, ParquetFooter footer, DeltaState state, List<string> sidecars)
    {
        using var session = DuckDbSession.Rent();
        var source = session.Scan(local);
        var others = new (string Name, Action<string> Apply)[]
        {
            ("protocol", json => state.Apply(new DeltaAction { Protocol = DeltaAction.Parse<DeltaProtocol>(json) })),
            ("metaData", json => state.Apply(new DeltaAction { MetaData = DeltaAction.Parse<DeltaMetadata>(json) })),
            ("txn", json => state.Apply(new DeltaAction { Txn = DeltaAction.Parse<DeltaTransaction>(json) })),
            ("remove", json => Apply(new DeltaAction { Remove = DeltaAction.Parse<DeltaRemove>(json) }, state, sidecars)),
            ("sidecar", json => sidecars.Add(DeltaAction.Parse<DeltaSidecar>(json).Path)),
        }.Where(o => footer.Columns.Any(c => c.Name == o.Name)).ToList();
        if (others.Count > 0)
        {
            var columns = string.Join(", ", others.Select(o => $"CAST(to_json({o.Name}) AS VARCHAR)"));
            session.Read($"SELECT {columns} FROM {source} WHERE {(footer.Columns.Any(c => c.Name == "add") ? "add.path IS NULL" : "true")}", Each(reader =>
            {
                for (var i = 0; i < others.Count; i++)
                {
                    if (!reader.IsDBNull(i) && reader.GetString(i) is var json and not "null") others[i].Apply(json);
                }
            }));
        }

        if (footer.Columns.FirstOrDefault(c => c.Name == "add") is not { } column) return;
        // Statistics are most of a checkpoint: as a column of their own they need not be quoted twice.
        var fields = DuckDbType.Parse(column.Type).Children.Select(c => c.Field).ToHashSet(StringComparer.Ordinal);
        string Field(string name, string form) => fields.Contains(name) ? string.Format(System.Globalization.CultureInfo.InvariantCulture, form, $"add.{SqlText.Name(name)}") : "NULL";
        // Most files have none of these, and each column takes its time.
        var more = $"""
            {Field("partitionValues", "cardinality({0}) > 0")} OR {Field("tags", "cardinality({0}) > 0")} OR {Field("deletionVector", "{0}.storageType IS NOT NULL")}
            """;
        var sql = $"""
            SELECT add.path, add.size, add.modificationTime, {Field("stats", "{0}")},
                CASE WHEN {more} THEN CAST(to_json(struct_pack(path := add.path, partitionValues := {Field("partitionValues", "{0}")}, tags := {Field("tags", "{0}")},
                    deletionVector := {Field("deletionVector", "CASE WHEN {0}.storageType IS NOT NULL THEN {0} END")})) AS VARCHAR) END
            FROM {source} WHERE add.path IS NOT NULL
            """;
        session.Read(sql, Each(reader =>
        {
            var add = reader.IsDBNull(4) ? new DeltaAdd { Path = reader.GetString(0) } : DeltaAction.Parse<DeltaAdd>(reader.GetString(4));
            state.Apply(new DeltaAction
            {
                Add = add with { Size = reader.GetInt64(1), ModificationTime = reader.GetInt64(2), DataChange = false, Stats = reader.IsDBNull(3) ? null : reader.GetString(3) },
            });
        }));
    }

    private static Func<DbDataReader, int> Each(Action<DbDataReader> row) => reader =>
    {
        var rows = 0;
        for (; reader.Read(); rows++) row(reader);
        return rows;
    };

    private static async Task<string> CopyAsync(IObjectStore store, string path, TaskFolder folder, CancellationToken ct) =>
        await store.DownloadAsync(DatasetFolders.Container, path, folder.File($"{Guid.NewGuid():N}.parquet"), ct);
}
