using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>What one COPY INTO does beside inserting rows.</summary>
/// <param name="Positions">The versions of the files that its commit records.</param>
/// <param name="Notices">What its user should know.</param>
internal sealed record FileLoad(IReadOnlyList<ReadPosition> Positions, IReadOnlyList<string> Notices);

/// <summary>
/// Opens the files that a COPY INTO has yet to load. Each loaded file is a <see cref="ReadPosition"/> in the target's log, which commits
/// with its rows. So a retry finds it there, and of two runs that have planned the same file only one can commit.
/// </summary>
internal sealed class FileLoader(DatasetCatalog datasets, TableCommitter tables, string target, LoadClause load)
{
    /// <exception cref="StorageException">The source is not plain files, or a file has changed or cannot be read.</exception>
    public async Task<OpenTable> OpenAsync(string name, DatasetVersion source, CancellationToken ct)
    {
        if (ConnectedName.Parse(source.Name) is not { } connected || source != new DatasetVersion(source.Name))
        {
            throw new StorageException("COPY INTO loads the files behind a connection, as in FROM 'lake:inbox'. "
                + "For local files, use 'pipeline upload'; for a table, INSERT INTO.");
        }

        var table = await FindTargetAsync(source.Name, ct);
        var log = await datasets.Log.FindAsync(target, ct);
        var listing = await new ConnectedTables(datasets, datasets.Log).ListFilesAsync(connected, ct);
        var pending = listing.Files.Select(file => new SourceFile(file, PositionOf(file, log)))
            .Where(file => file.Position.From != file.Position.To).ToList();

        var notices = new List<string>();
        if (listing.Files.Count == 0) notices.Add($"'{source.Name}' has no files. If it should, check the path, which is case-sensitive.");
        if (pending.FindAll(file => !file.IsNew) is { Count: > 0 } changed) notices.Add(DecideOn(changed));
        var loaded = pending.FindAll(file => file.IsNew || load.OnChange == ChangedFiles.Append).ConvertAll(file => file.Object);
        var rows = loaded.Count == 0
            ? new DatasetSnapshot(source.Name, null, table.Columns, [], [])
            : await (listing with { Files = loaded }).DescribeAsync(datasets, source.Name, await TypesOfAsync(table, ct), ct);
        EnsureSameColumns(rows);
        var missing = table.Columns.Where(column => column.Default is null).Select(column => column.Name)
            .Except(rows.Columns.Select(column => column.Name), StringComparer.OrdinalIgnoreCase).ToList();
        if (missing.Count > 0)
            notices.Add($"The files lack columns of '{target}', which are null in their rows: {FileNames.Some(missing)}.");
        return new OpenTable(datasets, rows, name) { Load = new FileLoad(pending.ConvertAll(file => file.Position), notices) };
    }

    // Read together, Parquet files would give null for a column that only some have, in place of its default. CSV has its own check.
    private static void EnsureSameColumns(DatasetSnapshot rows)
    {
        var all = rows.Columns.Select(column => column.Name).Except(rows.PartitionColumns, StringComparer.OrdinalIgnoreCase).ToList();
        foreach (var file in rows.Files.Where(file => file.Footer is not null))
        {
            var missing = all.Except(file.Footer!.Columns.Select(column => column.Name), StringComparer.OrdinalIgnoreCase).ToList();
            if (missing.Count == 0) continue;
            throw new StorageException($"'{ConnectedStore.FileOf(file.Object.Path)}' lacks columns that other new files have: "
                + $"{FileNames.Some(missing)}. Nothing was loaded. Correct it, or load it by its own name.");
        }
    }

    // A file is the same through any folder or glob of its connection. The log has only hashes, as a path may name a person.
    private static ReadPosition PositionOf(ObjectInfo file, DeltaSnapshot? log)
    {
        var (connection, path) = ConnectedStore.FileOf(file.Path);
        var id = ReadPosition.FilePrefix + Fingerprint.Of(connection.ToLowerInvariant(), path);
        var version = PositionOwner.Hash($"{file.ETag.Trim('"')} {SqlText.Number(file.Length)}");
        return new ReadPosition(id, ReadPosition.Stored(log, id), version);
    }

    private async Task<DatasetSnapshot> FindTargetAsync(string source, CancellationToken ct)
    {
        try
        {
            return await datasets.FindAsync(target, ct);
        }
        catch (DatasetNotFoundException e) when (e.View is null)
        {
            throw new DatasetNotFoundException($"There is no table '{target}'. Create it with its columns, or with those of the files: "
                + $"CREATE TABLE {SqlText.Name(target)} AS FROM {SqlText.Literal(source)} WITH NO DATA.");
        }
    }

    // An INSERT widens no column, so all types count as declared.
    private async Task<KnownColumns> TypesOfAsync(DatasetSnapshot table, CancellationToken ct) => await DatasetTypes.ColumnsOfAsync(
        datasets, table with { HasDeclaredTypes = true }, replaces: false, (await tables.Pseudonyms.FindAsync(target, ct)).Columns, ct);

    // Returns the notice.
    private string DecideOn(List<SourceFile> changed)
    {
        var names = FileNames.Some(changed.ConvertAll(file => ConnectedStore.FileOf(file.Object.Path).Table));
        var cause = changed.Exists(file => file.Position.From == ReadPosition.Lost)
            ? $"The rows of '{target}' were replaced after these files were loaded: {names}."
            : $"These files have changed since they were loaded into '{target}': {names}.";
        return load.OnChange switch
        {
            ChangedFiles.Skip => $"{cause} They were not loaded again.",
            ChangedFiles.Append => $"{cause} They were loaded again, and no earlier rows were removed.",
            _ => throw new StorageException($"{cause} Nothing was loaded. Run the statement once with ON CHANGE SKIP to leave them out, "
                + "or with ON CHANGE APPEND to add all their rows."),
        };
    }

    private sealed record SourceFile(ObjectInfo Object, ReadPosition Position)
    {
        public bool IsNew => Position.From == ReadPosition.None;
    }
}
