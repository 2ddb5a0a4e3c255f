namespace Pipeline.Storage;

/// <summary>
/// Recognises copied blobs whose rows a table has already: those with new metadata, and those that were moved or zipped. One commit
/// without a change of rows records them, so that what SQL has done to their rows stays.
/// </summary>
internal sealed class KnownContent(DatasetCatalog catalog, TableCommitter tables, string dataset)
{
    private IObjectStore Store => catalog.Store;

    /// <summary>Records the deliveries that are known, and returns them.</summary>
    /// <param name="seen">The table's latest version, as it was just read.</param>
    /// <param name="deliveries">The copied blobs.</param>
    /// <param name="ct">Cancels the commit.</param>
    /// <exception cref="IncompatibleColumnsException">Whether one has new content cannot be told.</exception>
    public async Task<List<Delivery>> SettleAsync(DeltaSnapshot? seen, IReadOnlyList<Delivery> deliveries, CancellationToken ct)
    {
        if (seen is null || (await MatchAsync(seen, deliveries, ct)).Files.Count == 0) return [];
        var known = new List<Delivery>();
        await tables.CommitAsync(dataset, async table =>
        {
            known = [];
            if (table is null) return null;
            var matches = await MatchAsync(table, deliveries, ct);
            known = matches.Files;
            var change = await ChangeAsync(table, matches, ct);
            return change is { Added: [], Discarded: [], Transactions: [] } ? null : change;
        }, ct);
        return known;
    }

    private async Task<Matches> MatchAsync(DeltaSnapshot table, IReadOnlyList<Delivery> deliveries, CancellationToken ct)
    {
        var matcher = MatcherOf(table, ct);
        var moves = await FindMovesAsync(table, deliveries, ct);
        var unchanged = deliveries.Where(file => IsUnchanged(table, file)).Union(matcher.FindOutdated(deliveries))
            .Except(moves.Values).ToList();
        var zips = new Dictionary<Delivery, List<FileRecord>>();
        foreach (var zip in deliveries.Except([.. unchanged, .. moves.Values]))
        {
            // A file is in one place only, so a further copy of it is a duplicate.
            var taken = moves.Keys.Concat(zips.Values.SelectMany(records => records).Select(record => record.Name));
            if (await matcher.FindPackedAsync(zip, ct) is { } packed && !packed.IntersectBy(taken, record => record.Name).Any())
                zips[zip] = packed;
        }

        return new Matches(unchanged, moves, zips);
    }

    // A file is also gone if a pseudonymised table has loaded it, or if Spark has overwritten it, perhaps with equal rows.
    private Task<Dictionary<string, Delivery>> FindMovesAsync(DeltaSnapshot table, IEnumerable<Delivery> deliveries, CancellationToken ct)
    {
        var names = FileRecords.Of(table).Keys.Select(Path.GetFileName).ToHashSet();
        var candidates = deliveries.Where(file => !ContentHash.IsKeyed(file.Hash))
            .Where(file => !CommitManifests.IsOfSpark(file.File.Path) || names.Contains(Path.GetFileName(file.Name)));
        return MatcherOf(table, ct).FindMovesAsync(candidates, ct);
    }

    private ContentMatcher MatcherOf(DeltaSnapshot table, CancellationToken ct) =>
        new(table,
            async old => await Store.FindAsync(DatasetFolders.Container, $"{dataset}/{old.ZippedIn ?? old.ShownName()}", ct) is null);

    private DeltaAdd Describe(Delivery file) => DeltaFiles.Describe(dataset, file.File);

    private bool IsUnchanged(DeltaSnapshot table, Delivery file)
    {
        var key = Describe(file).Key;
        // No writer uses such a name twice.
        if (file.IsParquet && DeltaPath.HasUuid(file.File.Path))
            return !table.Files.ContainsKey(key) && table.Removed.GetValueOrDefault(key)?.Size == file.File.Length;
        if (ContentMatcher.Classify(table, file) != DeliveryKind.Same) return false;
        if (ContentHash.IsExact(file.File)) return true;

        // Loading it again is right whatever its content, as long as nothing has changed its rows.
        if (table.Files.ContainsKey(key)) return false;
        throw new IncompatibleColumnsException($"'{file.Name}' has a new version with the same Parquet footer, and its rows have been "
            + "rewritten since it was loaded. If only its metadata has changed, delete it. If it is a correction, upload it.");
    }

    private async Task<TableChange> ChangeAsync(DeltaSnapshot table, Matches matches, CancellationToken ct)
    {
        var (touched, moves, zips) = matches;
        List<DeltaAdd> added = [], removed = [], discarded = [];
        var renames = moves.ToDictionary(move => move.Key, move => move.Value.Name);
        foreach (var (name, file) in moves.Concat(touched.ToDictionary(file => file.Name)).Where(pair => pair.Value.IsParquet))
        {
            var blob = Describe(file);
            if (table.Files.GetValueOrDefault((DeltaPath.FromObject(dataset, $"{dataset}/{name}"), null)) is not { } live)
            {
                discarded.Add(blob);
                continue;
            }

            // The blob itself is one of the table's data files.
            added.Add(live with { Path = blob.Path, ModificationTime = blob.ModificationTime });
            if (renames.Remove(name)) removed.Add(live);
        }

        var rewritten = await UploadOrigin.RenameAsync(Store, tables.Rewriter, table, renames, ct);
        var records = MatcherOf(table, ct).RecordsOf(moves).Concat(zips.Values.SelectMany(packed => packed));
        return new TableChange("OPTIMIZE")
        {
            DataChange = false,
            Added = [.. added, .. rewritten.Select(pair => pair.New)],
            Removed = [.. removed, .. rewritten.Select(pair => pair.Old)],
            Discarded = discarded,
            Transactions = FileRecords.ReplaceAll(table, FileRecords.After(table, moves.Keys, [.. records])),
        };
    }

    /// <param name="Unchanged">The files that were loaded as they are, or that a correction has superseded.</param>
    /// <param name="Moves">The moved files, by former name.</param>
    /// <param name="Zips">The zips of loaded files, each with the new records of those files.</param>
    private sealed record Matches(List<Delivery> Unchanged, Dictionary<string, Delivery> Moves, Dictionary<Delivery, List<FileRecord>> Zips)
    {
        public List<Delivery> Files => [.. Unchanged, .. Moves.Values, .. Zips.Keys];
    }
}
