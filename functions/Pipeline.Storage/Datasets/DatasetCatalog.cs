using System.Runtime.CompilerServices;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Finds datasets and what is in them. A dataset is a Delta table, or a plain folder of Parquet files.</summary>
public sealed class DatasetCatalog(IObjectStore store, DatasetListing listing, FooterReader footers)
{
    private const int ParallelReads = 16;
    private const int Attempts = 3;

    // Each job that reads a table asks for it several times.
    private static readonly ConditionalWeakTable<DeltaSnapshot, DatasetSnapshot> s_snapshots = [];

    /// <summary>Lists the datasets that have Parquet files, by name, without temporary tables. Reads no footers.</summary>
    public Task<IReadOnlyList<DatasetView>> ListAsync(CancellationToken ct) => ListAsync([], ct);

    /// <summary>The same, and collects the names of the folders that have an <see cref="UnloadedList"/>.</summary>
    internal async Task<IReadOnlyList<DatasetView>> ListAsync(HashSet<string> withUnloadedFiles, CancellationToken ct)
    {
        var views = new List<DatasetView>();
        var (closed, logged) = (new HashSet<string>(StringComparer.Ordinal), new HashSet<string>(StringComparer.Ordinal));
        await foreach (var file in store.ListAsync(DatasetFolders.Container, "", ct))
        {
            if (file.Path.EndsWith($"/{DatasetFolders.SuccessMarker}", StringComparison.Ordinal)) closed.Add(file.Path[..^(DatasetFolders.SuccessMarker.Length + 1)]);
            if (file.Path.IndexOf('/') is not (var slash and > 0) || SchemaNames.IsTemporary(file.Path)) continue;
            var name = file.Path[..slash];
            var isLog = DeltaPath.Parse(file.Path) is not null;
            if (isLog || file.Path == CompactionFiles.Marker(name) || DatasetPseudonyms.IsSetting(file.Path)) logged.Add(name);
            if (file.Path == UnloadedList.PathOf(name)) withUnloadedFiles.Add(name);
            if (!isLog && !DatasetFolders.IsDataFile(file.Path)) continue;
            if (views.Count > 0 && views[^1].Name == name)
                views[^1] = views[^1] with { Files = views[^1].Files + 1, Bytes = views[^1].Bytes + file.Length };
            else
                views.Add(new DatasetView(name, 1, file.Length, KeysOf(file.Path)));
        }

        views = await Access.FilterAsync(views, view => DataUse.Dataset(view.Name), ct);
        logged.UnionWith(withUnloadedFiles);
        // What a log says counts, and not what lies in the folder.
        await Parallel.ForAsync(0, views.Count, new ParallelOptions { MaxDegreeOfParallelism = ParallelReads, CancellationToken = ct }, async (i, token) =>
        {
            if (logged.Contains(views[i].Name)) views[i] = await CountAsync(views[i], token);
        });
        var schemaOf = views.Exists(view => SchemaNames.PrefixOf(view.Name) is not null) ? await Schemas.ReadMembershipAsync(ct) : null;
        return [.. views.Where(v => v.Files >= 0)
            .Select(v => v with { Closed = closed.Contains(v.Name), Schema = schemaOf?.Invoke(v.Name) })
            .OrderBy(v => v.Name, StringComparer.Ordinal)];
    }

    /// <summary>The versions of a dataset that can be read, newest first; none of a plain folder.</summary>
    /// <exception cref="DatasetNotFoundException">There is no such dataset.</exception>
    public async Task<IReadOnlyList<DatasetVersionView>> HistoryAsync(string name, int top, CancellationToken ct)
    {
        ObjectName.CheckSegment(name);
        if (await listing.Log.FindAsync(name, ct) is null)
        {
            await FindAsync(name, ct);
            return [];
        }

        var versions = new List<DatasetVersionView>();
        await foreach (var (version, at, actions) in listing.Log.HistoryAsync(name, ct))
        {
            versions.Add(new DatasetVersionView(
                version, at, actions.Select(a => a.CommitInfo?.Operation).FirstOrDefault(o => o is not null) ?? "", actions.Count(a => a.Add is not null), actions.Count(a => a.Remove is not null),
                actions.Sum(a => a.Add is { } add ? DeltaStatistics.Rows(add.Stats) ?? 0 : 0))
            {
                User = actions.Select(a => a.CommitInfo?.UserName).FirstOrDefault(user => user is not null),
            });
            if (versions.Count == top) break;
        }

        return versions;
    }

    /// <summary>Describes a dataset in full.</summary>
    /// <inheritdoc cref="FindAsync(string, CancellationToken)" path="/exception"/>
    public async Task<DatasetView> DescribeAsync(string name, CancellationToken ct)
    {
        var dataset = await FindAsync(name, ct);
        var unknown = await LoadAsync([.. dataset.Files.Where(f => f.Rows is null)], ct);
        var table = dataset.Version is null ? null : await listing.Log.FindAsync(name, ct);
        var constraints = TableConstraints.Of(table).All.Select(own => $"{own.Name}: {own.ToSql()}").ToList();
        return new DatasetView(
            name, dataset.Files.Count, dataset.Files.Sum(f => f.Object.Length), dataset.PartitionColumns,
            dataset.Files.Sum(f => f.Rows ?? 0) + unknown.Sum(f => f.Rows), dataset.Columns,
            await store.FindAsync(DatasetFolders.Container, $"{name}/{DatasetFolders.SuccessMarker}", ct) is not null, dataset.Version)
        {
            ClusterColumns = dataset.ClusterColumns.Count > 0 ? dataset.ClusterColumns : null,
            Schema = SchemaNames.PrefixOf(name) is null ? null : (await Schemas.ReadMembershipAsync(ct))(name),
            Comment = table?.Metadata.Description,
            Constraints = constraints.Count > 0 ? constraints : null,
        };
    }

    /// <summary>Opens a dataset with all of its files.</summary>
    /// <inheritdoc cref="FindAsync(string, CancellationToken)" path="/exception"/>
    public async Task<Dataset> OpenAsync(string name, CancellationToken ct)
    {
        var dataset = await FindAsync(name, ct);
        return new Dataset(name, dataset.Columns, dataset.PartitionColumns, await LoadAsync(dataset.Files, ct));
    }

    /// <summary>Finds a dataset. Of a Delta table it reads the log alone; of a plain folder also the footers, which say what columns there are.</summary>
    /// <exception cref="InvalidObjectNameException">No dataset can have that name.</exception>
    /// <exception cref="DatasetNotFoundException">There is no such dataset, or it has no Parquet files.</exception>
    /// <exception cref="CorruptParquetException">A file is no whole Parquet file.</exception>
    /// <exception cref="SchemaMismatchException">The files disagree on their columns or partition folders.</exception>
    public async Task<DatasetSnapshot> FindAsync(string name, CancellationToken ct)
    {
        ObjectName.CheckSegment(name);
        return await FindAsync(new DatasetVersion(name), ct);
    }

    /// <summary>Finds a dataset as it is or as it was, or a table behind a connection: <c>lake:sales/orders</c>.</summary>
    /// <inheritdoc cref="FindAsync(string, CancellationToken)" path="/exception"/>
    /// <exception cref="StorageException">The dataset has no such version any more.</exception>
    public async Task<DatasetSnapshot> FindAsync(DatasetVersion dataset, CancellationToken ct)
    {
        ArgumentNullException.ThrowIfNull(dataset);
        if (ConnectedName.Parse(dataset.Name) is { } connected)
            return await new ConnectedTables(this, listing.Log).FindAsync(connected, dataset, ct);
        ObjectName.CheckSegment(dataset.Name);
        return await FindMountedAsync(dataset, ct);
    }

    /// <summary>Whether there is a dataset of that name.</summary>
    internal async Task<bool> ExistsAsync(string name, CancellationToken ct)
    {
        try
        {
            await FindAsync(name, ct);
            return true;
        }
        catch (DatasetNotFoundException)
        {
            return false;
        }
    }

    /// <summary>Finds a dataset or a mounted table, whose name has been checked.</summary>
    internal async Task<DatasetSnapshot> FindMountedAsync(DatasetVersion dataset, CancellationToken ct)
    {
        var name = dataset.Name;
        var latest = await listing.Log.FindLastAsync(name, ct);
        if (latest?.IsDeleted == true) throw await NotFoundAsync(name, [], ct);
        if (dataset.IsPast)
        {
            return SnapshotOf(latest is null
                ? throw new StorageException(
                    $"Dataset '{name}' has no versions yet: it is a plain folder. "
                    + "It becomes a table when its upload is complete, or when a job or a stream writes to it.")
                : await listing.Log.ReadAsync(latest, dataset, ct));
        }

        if (latest?.HasSchema == true) return SnapshotOf(latest);
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await FindFolderAsync(name, ct);
            }
            catch (Exception e) when (e is ConditionFailedException or ObjectNotFoundException && attempt < Attempts)
            {
                // A file was replaced or deleted after it was listed: look again.
            }
        }
    }

    /// <summary>The databases; null without a connector.</summary>
    internal IDatabases? Databases { get; init; }

    /// <summary>The storage connections; null for none.</summary>
    internal StorageConnections? Connections { get; init; }

    /// <summary>Reports copied files that are not loaded; null for nobody.</summary>
    internal IUnloadedFileNotifier? Notifier { get; init; }

    /// <summary>The clock.</summary>
    internal TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Datasets that the current flow expects to be missing. Their errors suggest no other name, which takes a listing.</summary>
    internal static AsyncLocal<IReadOnlyCollection<string>?> ExpectedMissing { get; } = new();

    /// <summary>The store that has the datasets.</summary>
    internal IObjectStore Store => store;

    /// <summary>What the current user may do.</summary>
    internal DataAccess Access { get; } = DataAccess.Of(store);

    /// <summary>Resolves and reserves names.</summary>
    internal DatasetNames Names { get; } = new(store);

    /// <summary>The schemas.</summary>
    internal SchemaFiles Schemas { get; } = new(store);

    /// <summary>The logs of the datasets that are tables.</summary>
    internal DeltaLog Log => listing.Log;

    /// <summary>Reads and caches Parquet footers.</summary>
    internal FooterReader Footers => footers;

    /// <summary>Whether a file lies on a disk of this machine.</summary>
    internal bool IsLocal(SnapshotFile file) => store.LocalPath(file.Object.Container, file.Object.Path) is not null;

    /// <summary>Reads the footers of files.</summary>
    /// <exception cref="CorruptParquetException">A file is no whole Parquet file.</exception>
    /// <exception cref="ObjectNotFoundException">A file is gone.</exception>
    public async Task<IReadOnlyList<DatasetFile>> LoadAsync(IReadOnlyList<SnapshotFile> files, CancellationToken ct)
    {
        var loaded = new DatasetFile[files.Count];
        await Parallel.ForAsync(0, files.Count, new ParallelOptions { MaxDegreeOfParallelism = ParallelReads, CancellationToken = ct }, async (i, token) =>
            loaded[i] = new DatasetFile(files[i].Object, files[i].Partition, files[i].Footer ?? await footers.ReadAsync(files[i].Object, token)) { Deletes = files[i].Deletes });
        return loaded;
    }

    /// <summary>A table's version as a dataset.</summary>
    internal static DatasetSnapshot SnapshotOf(DeltaSnapshot table) =>
        s_snapshots.GetValue(table, all => SnapshotOf(all, all.Files.Values));

    /// <summary>Some data files with a table's schema.</summary>
    internal static DatasetSnapshot SnapshotOf(DeltaSnapshot table, IEnumerable<DeltaAdd> files)
    {
        var partitions = table.Metadata.PartitionColumns;
        var stored = partitions.Select(p => table.Columns.FirstOrDefault(c => c.Name == p)?.StoredName ?? p).ToList();
        return new DatasetSnapshot(
            table.Dataset, table.Version,
            [.. table.Columns.Select(c => new DatasetColumn(c.Name, c.SqlType, c.Nullable)
            {
                Source = DeltaSchema.Source(c) is { } sql ? new ColumnSource(c.StoredName, sql) : null,
                Default = ColumnDefinition.DefaultOf(c),
                Comment = ColumnDefinition.CommentOf(c),
            })],
            partitions,
            [.. files.Select(f => new SnapshotFile(DatasetListing.ObjectOf(table.Dataset, f),
                stored.Count == 0 ? [] : [.. stored.Select(p => f.PartitionValues.GetValueOrDefault(p))])
            {
                Statistics = f.Stats,
                Deletes = f.DeletionVector,
                Entry = f,
            }).OrderBy(f => f.Object.Path, StringComparer.Ordinal)])
        {
            TableId = table.Metadata.Id,
            Metadata = table.Metadata,
            HasDeclaredTypes = DeclaredTypes.AreOf(table),
            ClusterColumns = Clustering.Of(table),
        };
    }

    private async Task<DatasetSnapshot> FindFolderAsync(string name, CancellationToken ct)
    {
        var others = new List<string>();
        var objects = await listing.ReadAsync(name, others.Add, ct);
        if (objects.Count == 0) throw await NotFoundAsync(name, others, ct);
        return await DescribeFolderAsync(name, objects, ct);
    }

    /// <summary>Some files of a plain folder as a dataset.</summary>
    internal async Task<DatasetSnapshot> DescribeFolderAsync(string name, IReadOnlyList<ObjectInfo> objects, CancellationToken ct)
    {
        var (partitionColumns, values) = PartitionColumns.Read(name, objects);
        var files = await LoadAsync([.. objects.Select((o, i) => new SnapshotFile(o, values[i]))], ct);
        return new DatasetSnapshot(
            name, null, DatasetSchema.Join(name, files, partitionColumns), partitionColumns,
            [.. files.Select(f => new SnapshotFile(f.Object, f.Partition) { Rows = f.Rows, Footer = f.Footer })]);
    }

    private async Task<DatasetView> CountAsync(DatasetView view, CancellationToken ct)
    {
        try
        {
            if (await listing.Log.FindLastAsync(view.Name, ct) is { IsDeleted: true }) return view with { Files = -1 };
            var files = await listing.ReadAsync(view.Name, null, ct);
            var table = await listing.Log.FindAsync(view.Name, ct);
            return view with
            {
                Comment = table?.Metadata.Description,
                Files = files.Count,
                Bytes = files.Sum(f => f.Length),
                PartitionColumns = table is { HasSchema: true } ? table.Metadata.PartitionColumns : view.PartitionColumns,
            };
        }
        catch (StorageException e) when (e is DeltaException or DataPolicyException)
        {
            // The others can be read.
            return view with { Fault = e.Message };
        }
    }

    private async Task<DatasetNotFoundException> NotFoundAsync(string name, List<string> others, CancellationToken ct)
    {
        if (await ViewFiles.FindAsync(store, name, ct) is { } view)
        {
            return new DatasetNotFoundException(
                $"'{name}' is a view, which only SQL queries read. Query it, or make it a materialized view.")
            {
                View = view,
            };
        }

        if (ObjectName.IsSegment(name) && await store.FindAsync(DatasetFolders.Container, UnloadedList.PathOf(name), ct) is not null)
        {
            return new DatasetNotFoundException(
                $"There is no dataset '{name}' yet: none of the files in its folder is loaded. 'pipeline datasets {name}' says why.");
        }

        if (others.Count > 0)
            return new DatasetNotFoundException(
                $"Dataset '{name}' has no Parquet files; it has {others.Count} other files, such as '{others[0]}'. " +
                $"Data files must end with {DatasetFolders.Extension}.{(others.Exists(o => o.EndsWith(".txt", StringComparison.OrdinalIgnoreCase)) ? " Upload delimited text as .csv or .tsv." : "")}");
        if (ExpectedMissing.Value?.Contains(name) == true) return new DatasetNotFoundException($"There is no dataset '{name}'.");
        var known = (await ListAsync(ct)).Select(d => d.Name).ToList();
        var hint = known.Count == 0 ? " There are no datasets yet: upload one." : NearestName.Hint(name, known);
        if (Path.GetExtension(name).ToLowerInvariant() is ".csv" or ".tsv" or ".json" or ".jsonl" or ".parquet" or ".xlsx")
            hint += $" To query a file from the command line, quote its name: FROM '{name}'.";
        return new DatasetNotFoundException($"There is no dataset '{name}'.{hint}");
    }

    private static IReadOnlyList<string> KeysOf(string path) =>
        [.. path.Split('/')[1..^1].Where(HivePartition.IsPartition).Select(folder => folder[..folder.IndexOf('=')])];
}
