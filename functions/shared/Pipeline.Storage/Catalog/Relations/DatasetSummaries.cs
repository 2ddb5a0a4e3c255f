using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>An entry in the list of datasets.</summary>
/// <param name="Name">The folder.</param>
/// <param name="Dataset">Its dataset; null if it has neither a log nor Parquet files.</param>
/// <param name="HasUnloadedFiles">Whether it has an <see cref="UnloadedList"/>.</param>
internal sealed record DatasetSummary(string Name, DatasetView? Dataset, bool HasUnloadedFiles)
{
    /// <summary>Whether it is a plain view, a source or a sink.</summary>
    public bool IsDefinition { get; init; }

    /// <summary>Its schema; null for <c>public</c>.</summary>
    public string? Schema { get; private init; }

    /// <summary>Whether a statement can name it.</summary>
    public bool IsRelation => Dataset is not null || IsDefinition;

    /// <summary>The same as a member of a schema.</summary>
    public DatasetSummary In(string? schema) =>
        this with { Schema = schema, Dataset = Dataset is null ? null : Dataset with { Schema = schema } };
}

/// <summary>Counts the files of datasets for lists: those of a table from its log, and only those of a plain folder by listing.</summary>
internal sealed class DatasetSummaries(DatasetCatalog datasets, DatasetListing listing)
{
    // An error for an unknown name opens at most this many datasets to suggest another.
    private const int MaxCandidates = 16;

    private readonly IObjectStore _store = datasets.Store;
    private readonly RelationCatalog _relations = datasets.Relations.ForStatement();

    /// <summary>The folders that the user may read, by name, without temporary and dropped tables.</summary>
    public async Task<List<DatasetSummary>> ListAsync(CancellationToken ct) => await DescribeAsync(await ListNamesAsync(ct), ct);

    /// <summary>The same for one name.</summary>
    public async Task<List<DatasetSummary>> FindAsync(string name, CancellationToken ct) =>
        ObjectName.IsSegment(name) && IsListed(name) ? await DescribeAsync([name], ct) : [];

    /// <summary>The sentence that follows the error for an unknown name.</summary>
    public async Task<string> SuggestAsync(string unknown, CancellationToken ct)
    {
        var names = await ListNamesAsync(ct);
        var areFew = names.Count <= MaxCandidates;
        var candidates = await DescribeAsync(areFew ? names : Nearest(unknown, names), ct);
        var known = candidates.Where(one => one.Dataset is not null).Select(one => one.Name).ToList();
        return areFew && known.Count == 0 ? " There are no datasets yet: upload one." : NearestName.Hint(unknown, known);
    }

    // Some folders, as far as the user may read them.
    private async Task<List<DatasetSummary>> DescribeAsync(IEnumerable<string> names, CancellationToken ct)
    {
        var readable = await datasets.Access.FilterAsync(names, DataUse.Dataset, ct);
        var describing = Concurrent.SelectAsync(readable, name => DescribeAsync(name, ct), ct);
        var membership = datasets.Schemas.ReadMembershipAsync(readable, ct);
        await Task.WhenAll(describing, membership);
        var schemaOf = await membership;
        return [.. (await describing).Select(one => one.In(schemaOf(one.Name)))];
    }

    private static List<string> Nearest(string unknown, List<string> names)
    {
        var similar = names.FindAll(name => NearestName.Find(unknown, [name]) is not null);
        var nearest = new List<string>();
        while (nearest.Count < MaxCandidates && NearestName.Find(unknown, similar.Except(nearest)) is { } next) nearest.Add(next);
        return nearest;
    }

    private static bool IsListed(string name) => !SchemaNames.IsTemporary(name) && !DroppedNames.Contains(name);

    private static string SuccessMarkerOf(string name) => $"{name}/{DatasetFolders.SuccessMarker}";

    private static IReadOnlyList<string> PartitionColumnsOf(string path) =>
        [.. path.Split('/')[1..^1].Where(HivePartition.IsPartition).Select(folder => folder[..folder.IndexOf('=')])];

    private async Task<List<string>> ListNamesAsync(CancellationToken ct) =>
        (await _store.ListFoldersAsync(DatasetFolders.Container, "", ct)).FindAll(IsListed);

    private async Task<DatasetSummary> DescribeAsync(string name, CancellationToken ct)
    {
        // Another program has made a folder whose name the store cannot list by.
        if (!ObjectName.IsSegment(name))
        {
            var all = _store.ListAsync(DatasetFolders.Container, "", ct);
            return (await ScanAsync(name, all.Where(file => file.Path.StartsWith($"{name}/", StringComparison.Ordinal)))).Summary;
        }

        var finding = _relations.FindOrUnreadableAsync(name, ct);
        var marker = LakeListing.FindAsync(_store, SuccessMarkerOf(name), ct);
        var unloaded = UnloadedList.ExistsAsync(_store, _relations, name, ct);
        await Task.WhenAll(finding, marker, unloaded);
        var relation = await finding;
        var isDefinition = relation.Table is null && (await _relations.ProbeAsync(name, ct)).ViewFile is not null;
        if (relation is MissingRelation || isDefinition)
            return new DatasetSummary(name, null, await unloaded) { IsDefinition = isDefinition };
        if (relation.Table is { HasSchema: true } table)
        {
            var bytes = table.Files.Values.Sum(file => file.Size);
            var dataset = new DatasetView(name, table.Files.Count, bytes, table.Metadata.PartitionColumns)
            {
                Comment = table.Metadata.Description,
                Closed = await marker is not null,
            };
            return new DatasetSummary(name, dataset, await unloaded);
        }

        var files = LakeListing.ListAsync(_store, name, ct);
        if (relation is PlainFolder) files = files.Where(file => !DeltaPath.IsInLogFolder(file.Path));
        var (summary, isFiltered) = await ScanAsync(name, files);
        return summary.Dataset is { } listed && isFiltered ? summary with { Dataset = await CountAsync(listed, ct) } : summary;
    }

    // The folder as it is listed, and whether something in it decides which of its files count.
    private static async Task<(DatasetSummary Summary, bool IsFiltered)> ScanAsync(string name, IAsyncEnumerable<ObjectInfo> files)
    {
        DatasetView? dataset = null;
        var (isClosed, isFiltered, hasUnloaded) = (false, false, false);
        await foreach (var file in files)
        {
            var isLog = DeltaPath.Parse(file.Path) is not null;
            isClosed |= file.Path == SuccessMarkerOf(name);
            hasUnloaded |= file.Path == UnloadedList.PathOf(name);
            isFiltered |= isLog || file.Path == CompactionFiles.Marker(name) || DatasetPseudonyms.IsSetting(file.Path);
            if (!isLog && !DatasetFolders.IsDataFile(file.Path)) continue;
            dataset ??= new DatasetView(name, 0, 0, PartitionColumnsOf(file.Path));
            dataset = dataset with { Files = dataset.Files + 1, Bytes = dataset.Bytes + file.Length };
        }

        if (dataset is not null) dataset = dataset with { Closed = isClosed };
        return (new DatasetSummary(name, dataset, hasUnloaded), isFiltered || hasUnloaded);
    }

    private async Task<DatasetView> CountAsync(DatasetView dataset, CancellationToken ct)
    {
        try
        {
            var files = await listing.ReadAsync(dataset.Name, null, ct);
            return dataset with { Files = files.Count, Bytes = files.Sum(file => file.Length) };
        }
        catch (StorageException e) when (e is DeltaException or DataPolicyException)
        {
            // The others can be read.
            return dataset with { Fault = e.Message };
        }
    }
}
