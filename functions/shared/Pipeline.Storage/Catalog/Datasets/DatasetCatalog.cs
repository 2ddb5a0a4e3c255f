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
    public async Task<IReadOnlyList<DatasetView>> ListAsync(CancellationToken ct) =>
        [.. (await Summaries.ListAsync(ct)).Select(summary => summary.Dataset).OfType<DatasetView>()];

    /// <summary>The datasets as one statement or request sees them: see <see cref="RelationCatalog"/>.</summary>
    internal DatasetCatalog ForStatement() => Copy(listing, footers, Relations.ForStatement());

    /// <summary>The datasets of another statement, which shares no resolved name with this one.</summary>
    internal DatasetCatalog ForOtherStatement() => Over(Log).ForStatement();

    /// <summary>The datasets as a transaction sees them; with null, as they are committed.</summary>
    internal DatasetCatalog In(OpenTransaction? transaction) => transaction == Transaction ? this : Over(Log.In(transaction));

    /// <inheritdoc cref="DeltaLog.OfApp"/>
    internal DatasetCatalog OfApp(DataFlow? flow = null) => Over(Log.OfApp(flow));

    /// <summary>Ends a dataset's deletion or reservation if its writer has died, and returns the state of its name.</summary>
    internal async Task<NameState> RecoverAsync(string dataset, CancellationToken ct)
    {
        var deletion = new TableDeletion(store, listing, Time);
        var state = await Log.FindStateAsync(dataset, ct);
        if (state is not NameState.Marked marked || !await deletion.NeedsTakeoverAsync(marked, ct)) return state;
        await deletion.FinishAsync(marked, ct);
        return await Log.FindStateAsync(dataset, ct);
    }

    private DatasetCatalog Over(DeltaLog log) => Copy(listing.Over(log), footers.Over(log.Store), new RelationCatalog(log.Store, log));

    private DatasetCatalog Copy(DatasetListing files, FooterReader reader, RelationCatalog relations) => new(files.Log.Store, files, reader)
    {
        Relations = relations,
        Databases = Databases,
        Connections = Connections,
        Notifier = Notifier,
        Time = Time,
    };

    /// <summary>The versions of a dataset that can be read, newest first; none of a plain folder.</summary>
    /// <exception cref="DatasetNotFoundException">There is no such dataset.</exception>
    public async Task<IReadOnlyList<DatasetVersionView>> HistoryAsync(string name, int top, CancellationToken ct)
    {
        ObjectName.CheckSegment(name);
        if ((await Relations.FindAsync(name, ct)).Table is not { } table)
        {
            await FindAsync(name, ct);
            return [];
        }

        var versions = new List<DatasetVersionView>();
        var first = await new VersionReader(this).FirstCoveredAsync(table, ct);
        await foreach (var (version, at, actions) in listing.Log.HistoryAsync(table, ct))
        {
            if (version < first) break;
            var operation = actions.Select(a => a.CommitInfo?.Operation).FirstOrDefault(o => o is not null) ?? "";
            var added = actions.Select(a => a.Add).OfType<DeltaAdd>().ToList();
            // A load also discards the files that it has converted, which the table never had.
            var isLoad = added.Count > 0 && added.TrueForAll(add => add.DataChange);
            versions.Add(new DatasetVersionView(
                version, at, operation, added.Count, actions.Count(a => a.Remove is { } remove && (remove.DataChange || !isLoad)),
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
        var statement = ForStatement();
        var dataset = await statement.FindAsync(name, ct);
        var unknown = await LoadAsync([.. dataset.Files.Where(f => f.Rows is null)], ct);
        var table = dataset.Version is null ? null : (await statement.Relations.FindAsync(name, ct)).Table;
        var constraints = TableConstraints.Of(table).All.Select(own => $"{own.Name}: {own.ToSql()}").ToList();
        return new DatasetView(
            name, dataset.Files.Count, dataset.Files.Sum(f => f.Object.Length), dataset.PartitionColumns,
            dataset.Files.Sum(f => f.Rows ?? 0) + unknown.Sum(f => f.Rows), dataset.Columns,
            await store.FindAsync(DatasetFolders.Container, $"{name}/{DatasetFolders.SuccessMarker}", ct) is not null, dataset.Version)
        {
            ClusterColumns = dataset.ClusterColumns.Count > 0 ? dataset.ClusterColumns : null,
            Schema = await Schemas.SchemaOfAsync(name, ct),
            DeltaVersion = table is { Layout.Offset: not 0 } ? table.Entry : null,
            Comment = table?.Metadata.Description,
            Constraints = constraints.Count > 0 ? constraints : null,
            Options = LoadOptions.Of(table).Values is { Count: > 0 } options ? options : null,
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
        ObjectName.CheckSegment(name);
        return await TryFindAsync(await Relations.FindAsync(name, ct), [], ct) is not null;
    }

    /// <summary>Finds a dataset or a mounted table, whose name has been checked.</summary>
    internal async Task<DatasetSnapshot> FindMountedAsync(DatasetVersion dataset, CancellationToken ct)
    {
        var name = dataset.Name;
        var relation = await ResolveMountedAsync(name, ct);
        if (dataset.IsPast && relation is not MissingRelation)
        {
            return relation.Table is { } latest
                ? await new VersionReader(this).OpenAsync(latest, dataset, ct)
                : throw new StorageException(
                    $"Dataset '{name}' has no versions yet: it is a plain folder. "
                    + "It becomes a table when its upload is complete, or when a job or a stream writes to it.");
        }

        var others = new List<string>();
        var found = await TryFindAsync(relation, others, ct) ?? await NetCdfCopy.FindAsync(store, name, ct)
            ?? throw await NotFoundAsync(relation, others, ct);
        await Access.EnsureVersionAsync(found, null, ct);
        return found;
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
    internal DataAccess Access => field ??= DataAccess.Of(store).In(Transaction);

    /// <summary>The transaction whose staged commits this catalog sees; null for none.</summary>
    internal OpenTransaction? Transaction => Log.Transaction;

    /// <summary>Lists the files of the datasets.</summary>
    internal DatasetListing Listing => listing;

    /// <summary>Resolves and reserves names.</summary>
    internal DatasetNames Names => Relations.Names;

    /// <summary>Tells what a name stands for.</summary>
    internal RelationCatalog Relations { get => field ??= new(store, listing.Log); private init; }

    /// <summary>Describes datasets for lists.</summary>
    internal DatasetSummaries Summaries => new(this, listing);

    /// <summary>The schemas.</summary>
    internal SchemaFiles Schemas => new(store, Log);

    /// <summary>The logs of the datasets that are tables.</summary>
    internal DeltaLog Log => listing.Log;

    /// <summary>Reads and caches Parquet footers.</summary>
    internal FooterReader Footers => footers;

    /// <summary>Whether a file lies on a disk of this machine.</summary>
    internal bool IsLocal(SnapshotFile file) => store.LocalPath(file.Object.Container, file.Object.Path) is not null;

    /// <summary>Reads the footers of files.</summary>
    /// <exception cref="CorruptParquetException">A file is no whole Parquet file.</exception>
    /// <exception cref="ObjectNotFoundException">A file is gone.</exception>
    public async Task<IReadOnlyList<DatasetFile>> LoadAsync(IReadOnlyList<SnapshotFile> files, CancellationToken ct) =>
        await Concurrent.SelectAsync(files, ParallelReads, async (file, token) =>
            new DatasetFile(file.Object, file.Partition, file.Footer ?? await footers.ReadAsync(file.Object, token))
            {
                Deletes = file.Deletes,
            }, ct);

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
                PostgresType = ColumnDefinition.PostgresTypeOf(c),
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

    /// <summary>Resolves a name of the catalog, or a mounted table, which is a Delta table or a folder.</summary>
    internal async Task<Relation> ResolveMountedAsync(string name, CancellationToken ct)
    {
        if (!ConnectedName.Is(name)) return await Relations.FindAsync(name, ct);
        return await listing.Log.FindStateAsync(name, ct) switch
        {
            NameState.Unused => new PlainFolder(name),
            { Table: { } table } => new DeltaTable(table),
            _ => new MissingRelation(name),
        };
    }

    // Null if it has no rows of its own. The files of a folder that are no data are added to the list of others.
    private async Task<DatasetSnapshot?> TryFindAsync(Relation relation, List<string> others, CancellationToken ct)
    {
        if (relation is MissingRelation or StoredDefinition) return null;
        if (relation.Table is { HasSchema: true, AwaitsColumns: false } table) return SnapshotOf(table);
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                others.Clear();
                // The folder may have become a table since it was resolved, and its files may have been converted.
                var objects = await listing.ReadAsync(relation.Name, others.Add, ct);
                return objects.Count == 0 ? null : await DescribeFolderAsync(relation.Name, objects, ct);
            }
            catch (Exception e) when (e is ConditionFailedException or ObjectNotFoundException && attempt < Attempts)
            {
                // A file was replaced or deleted after it was listed: look again.
            }
        }
    }

    /// <summary>Some files of a plain folder as a dataset.</summary>
    internal async Task<DatasetSnapshot> DescribeFolderAsync(string name, IReadOnlyList<ObjectInfo> objects, CancellationToken ct)
    {
        var (partitionColumns, values) = PartitionColumns.Read(name, objects);
        var files = await LoadAsync([.. objects.Select((o, i) => new SnapshotFile(o, values[i]))], ct);
        if (files.Select(file => LegacyCalendar.Find(file.Footer)).FirstOrDefault(found => found is not null) is { } julian)
            throw new CorruptParquetException(name, julian);
        return DatasetSnapshot.OfFiles(name, files, partitionColumns);
    }

    private async Task<DatasetNotFoundException> NotFoundAsync(Relation relation, List<string> others, CancellationToken ct)
    {
        var name = relation.Name;
        if (relation is StoredDefinition { View: var view })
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
        var hint = await Summaries.SuggestAsync(name, ct);
        if (Path.GetExtension(name).ToLowerInvariant() is ".csv" or ".tsv" or ".json" or ".jsonl" or ".parquet" or ".xlsx")
            hint += $" To query a file from the command line, quote its name: FROM '{name}'.";
        return new DatasetNotFoundException($"There is no dataset '{name}'.{hint}");
    }
}
