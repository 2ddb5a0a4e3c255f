using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>A table of a query while it is planned: the dataset behind it, and the footers of those of its files that matter.</summary>
internal sealed class OpenTable(DatasetCatalog datasets, DatasetSnapshot dataset, string name, string? metadata = null)
{
    private readonly Dictionary<(string? Partitions, string? Statistics, long? Rows, int? RowGroups), List<SelectedFile>> _selected = [];

    public DatasetSnapshot Dataset => dataset;

    public TableSchema Schema { get; } = WithMetadata(dataset.Table(name), metadata);

    /// <summary>Whether an earlier version was asked for.</summary>
    public bool IsPast { get; init; }

    /// <summary>For an incremental table, which rows it has.</summary>
    public IncrementalRead? Incremental { get; init; }

    /// <summary>For the source of a COPY INTO, what is recorded of its new files.</summary>
    public FileLoad? Load { get; init; }

    /// <summary>For a variant, the name of the table that the query refers to.</summary>
    public string? VariantOf { get; init; }

    /// <summary>The user who may read it only with the rights of a view's owner; null if no such rights are needed.</summary>
    public string? HiddenFrom { get; private init; }

    /// <summary>For a plain view, its definition. It has no columns or files of its own.</summary>
    public ViewDefinition? View { get; private init; }

    // Set for NetCDF files that have no rows until a query names its variables.
    private UnalignedFilesException? Unaligned { get; init; }

    /// <summary>Opens a dataset or a plain view.</summary>
    /// <inheritdoc cref="DatasetCatalog.FindAsync(DatasetVersion, CancellationToken)" path="/exception"/>
    public static async Task<OpenTable> OpenAsync(DatasetCatalog datasets, DatasetVersion dataset, string name, CancellationToken ct)
    {
        var isHidden = ViewDefinition.IsSourceName(name) && !await datasets.Access.AllowsAsync(DataUse.Dataset(dataset.Name), ct);
        var hiddenFrom = isHidden ? (await AccessContext.FindUserAsync(ct))?.Name : null;
        try
        {
            var found = await datasets.FindAsync(dataset, ct);
            return new OpenTable(datasets, found, name) { IsPast = dataset.IsPast, HiddenFrom = hiddenFrom };
        }
        catch (DatasetNotFoundException e) when (e.View is not null)
        {
            return OfView(datasets, dataset.Name, name, e.View, hiddenFrom);
        }
        catch (UnalignedFilesException e)
        {
            return new OpenTable(datasets, e.Dataset.WithoutRows(), name) { HiddenFrom = hiddenFrom, Unaligned = e };
        }
    }

    /// <summary>The table with other cells of its NetCDF files. Under another name, it is a variant.</summary>
    public OpenTable With(DatasetSnapshot cells, string newName) =>
        new(datasets, cells, newName) { HiddenFrom = HiddenFrom, VariantOf = newName == name ? VariantOf : VariantOf ?? name };

    /// <summary>A plain view as a table.</summary>
    public static OpenTable OfView(DatasetCatalog datasets, string dataset, string name, ViewDefinition view, string? hiddenFrom = null) =>
        new(datasets, new DatasetSnapshot(dataset, null, [], [], []), name) { View = view, HiddenFrom = hiddenFrom };

    /// <summary>The columns of one of some tables; null if it is not among them, or is a view.</summary>
    public static IReadOnlyList<ColumnSchema>? ColumnsOf(IEnumerable<OpenTable> tables, string name) =>
        tables.FirstOrDefault(table => Same(table.Schema.Name, name) && table.View is null)?.Schema.Columns;

    /// <summary>Whether it lies on this machine.</summary>
    public bool IsLocal => dataset.Files is [var file, ..] && datasets.IsLocal(file);

    /// <summary>The size of all of its files.</summary>
    public long Bytes => dataset.Files.Sum(file => file.Object.Length);

    /// <inheritdoc cref="RowGroupSelector.HasExactRows"/>
    public bool HasExactRows => Selector.HasExactRows;

    private RowGroupSelector Selector => field ??= new RowGroupSelector(datasets, dataset, Schema);

    /// <summary>The number of row groups. A file that the log ruled out is assumed to have row groups like the opened ones.</summary>
    public int RowGroups
    {
        get
        {
            var size = Selector.Footers.Values.Where(f => f.RowGroups.Count > 1).Max(f => (double?)f.RowGroups[0].Rows) ?? double.MaxValue;
            return dataset.Files.Sum(f => Footer(f)?.RowGroups.Count ?? (int)Math.Max(1, Math.Ceiling((f.Rows ?? 0) / Math.Max(1, size))));
        }
    }

    /// <summary>The files and row groups that a read cannot do without: what partitions, the log's statistics and footers rule out is left out, in this order,
    /// so that a large table costs no more than what is read of it.</summary>
    public async Task<IReadOnlyList<BatchFile>> PruneAsync(TableRead read, CancellationToken cancellationToken)
    {
        if (Unaligned is not null) throw new SpecException("/query", Unaligned);
        // A plan in several tasks is made first, and then one in a single task, where that is faster.
        var key = (read.Filter?.Partitions, read.Filter?.Statistics, read.MaxRows, read.MaxRowGroups);
        if (!_selected.TryGetValue(key, out var files)) _selected[key] = files = await Selector.SelectAsync(read, cancellationToken);
        var stored = StoredNames(read.Columns);
        var share = files.Exists(file => file.IsSliced) ? ShareOf(stored) : 0;
        return [.. files.Select(file => WithOrigin(Describe(file, stored, share)))];
    }

    private static TableSchema WithMetadata(TableSchema schema, string? column) => column is null ? schema
        : schema with { Columns = [.. schema.Columns, new ColumnSchema(column, column == MetadataColumns.RowId ? "BIGINT" : "VARCHAR")] };

    private Dictionary<string, int> Numbers => field ??= dataset.Files.Index().ToDictionary(f => f.Item.Object.Path, f => f.Index);

    private BatchFile WithOrigin(BatchFile file) => metadata is null ? file : file with
    {
        Number = Numbers[file.Path],
        HasParts = metadata == MetadataColumns.SourceFile && dataset.Files[Numbers[file.Path]].Entry is { } add
            && UploadOrigin.HasParts(add),
    };

    /// <summary>Prunes a read, and packs what is left into tasks of at least about <paramref name="smallest"/> bytes.</summary>
    public async Task<(TableRead Read, IReadOnlyList<BatchTask> Tasks)> PackAsync(
        TableRead read, BatchOptions options, long smallest, CancellationToken cancellationToken)
    {
        read = read with { Columns = await NeverNoneAsync(read.Columns, cancellationToken) };
        var files = await PruneAsync(read, cancellationToken);
        return (read, TaskPacking.Pack(files, SizeOf(read.Columns), options.TaskSize, options.ParallelTasks, smallest));
    }

    /// <summary>Returns a function that gives the rows of a row group and the bytes of these columns in it.</summary>
    public Func<BatchFile, int, (long Rows, long Bytes)> SizeOf(IReadOnlyList<string> columns)
    {
        var stored = StoredNames(columns);
        return (file, group) => file.Slices > 0 ? FileSlices.SizeOf(file) : Measure(Selector.Footers[file.Path], group, stored);
    }

    /// <summary>The footer of a file that is not sliced.</summary>
    public ParquetFooter FooterOf(BatchFile file) => Selector.Footers[file.Path];

    /// <summary>What the table's log says of a file's columns; null for nothing.</summary>
    public string? LoggedStatisticsOf(BatchFile file) => dataset.Files[Numbers[file.Path]].Statistics;

    /// <summary>The column chunks of a row group of a file that is not sliced, by the table's column names.</summary>
    public IEnumerable<(string Column, ParquetChunk Chunk)> Chunks(BatchFile file, int group)
    {
        var footer = Selector.Footers[file.Path];
        return footer.Columns.Zip(footer.RowGroups[group].Chunks)
            .Where(c => ByStoredName.ContainsKey(c.First.Name))
            .Select(c => (ByStoredName[c.First.Name].Name, c.Second));
    }

    /// <summary>The columns that a task reads: those that are needed, and at least one, as a table without columns has no rows. A
    /// partition column costs nothing; failing that, the smallest does.</summary>
    public async Task<IReadOnlyList<string>> NeverNoneAsync(IReadOnlyList<string> columns, CancellationToken cancellationToken)
    {
        if (columns.Count > 0 || Schema.Columns.Count == 0)
            return columns;
        if (Schema.PartitionColumns.Count > 0)
            return [Schema.PartitionColumns[0]];
        // Any file will do where none was opened yet.
        var known = dataset.Files.Where(f => f.Footer is not null).ToList();
        var smallest = (await Selector.LoadAsync(known.Count > 0 ? known : [.. dataset.Files.Take(1)], cancellationToken))
            .SelectMany(f => f.Footer.RowGroups.SelectMany(g => f.Footer.Columns.Zip(g.Chunks)))
            .GroupBy(c => c.First.Name, StringComparer.OrdinalIgnoreCase)
            .MinBy(chunks => chunks.Sum(c => c.Second.CompressedBytes))?.Key;
        return [Schema.Columns.FirstOrDefault(c => Same(c.StoredName, smallest))?.Name ?? Schema.Columns[0].Name];
    }

    private ParquetFooter? Footer(SnapshotFile file) => file.Footer ?? Selector.Footers.GetValueOrDefault(file.Object.Path);

    private Dictionary<string, ColumnSchema> ByName => field ??= Index(c => c.Name);

    private Dictionary<string, ColumnSchema> ByStoredName => field ??= Index(c => c.StoredName);

    private Dictionary<string, ColumnSchema> Index(Func<ColumnSchema, string> key) =>
        Schema.Columns.DistinctBy(key, StringComparer.OrdinalIgnoreCase).ToDictionary(key, StringComparer.OrdinalIgnoreCase);

    private HashSet<string> StoredNames(IEnumerable<string> columns) =>
        columns.Where(ByName.ContainsKey).Select(name => ByName[name].StoredName).ToHashSet(StringComparer.OrdinalIgnoreCase);

    // The part of the opened files that some columns take.
    private double ShareOf(HashSet<string> stored)
    {
        var opened = dataset.Files.Where(file => Selector.Footers.ContainsKey(file.Object.Path)).ToList();
        var footers = opened.Select(file => Selector.Footers[file.Object.Path]);
        var bytes = footers.Sum(footer => Enumerable.Range(0, footer.RowGroups.Count).Sum(group => Measure(footer, group, stored).Bytes));
        return (double)bytes / opened.Sum(file => file.Object.Length);
    }

    private BatchFile Describe(SelectedFile selected, HashSet<string> stored, double share)
    {
        var (file, groups, isSliced) = selected;
        List<(long Rows, long Bytes)> sizes = isSliced
            ? [(Math.Max(1, file.Rows!.Value), (long)(share * file.Object.Length))]
            : [.. groups.Select(group => Measure(Selector.Footers[file.Object.Path], group, stored))];
        return new BatchFile(file.Object.Path, file.Object.ETag, groups, sizes.Sum(s => s.Rows), sizes.Sum(s => s.Bytes), file.Partition)
        {
            Slices = isSliced ? groups.Count : 0,
            Deletes = file.Deletes,
            // No erasure would evict the files of a connection or of a plain folder.
            Cacheable = dataset.TableId is not null && !ConnectedName.Is(file.Object.Path) ? file.Object : null,
        };
    }

    /// <summary>The rows of a row group, and the bytes of some of its columns.</summary>
    public static (long Rows, long Bytes) Measure(ParquetFooter footer, int group, HashSet<string> stored)
    {
        var rowGroup = footer.RowGroups[group];
        return (rowGroup.Rows, footer.Columns.Zip(rowGroup.Chunks).Where(c => stored.Contains(c.First.Name)).Sum(c => c.Second.CompressedBytes));
    }

    private static bool Same(string? a, string? b) => string.Equals(a, b, StringComparison.OrdinalIgnoreCase);
}
