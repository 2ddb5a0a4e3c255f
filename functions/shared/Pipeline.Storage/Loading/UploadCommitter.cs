using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>The outcome of adding uploaded files.</summary>
/// <param name="Columns">The files' columns.</param>
/// <param name="Summary">What they have done to the dataset.</param>
/// <param name="Table">The table afterwards.</param>
internal sealed record UploadCommit(IReadOnlyList<ColumnSchema> Columns, UploadSummary Summary, DeltaSnapshot? Table)
{
    /// <summary>Whether <see cref="Table"/> is the very version that added the files. Otherwise they were known, or had no rows.</summary>
    public bool HasAdded { get; init; }
}

/// <summary>Adds uploaded Parquet files to a dataset in one commit, whether a client sent them or an import job converted them.</summary>
internal sealed class UploadCommitter(IObjectStore store, DatasetCatalog catalog, TableCommitter tables)
{
    // The table's health counts them all.
    private const int MaxDuplicateWarnings = 3;

    /// <summary>Says of the latest version whether the commit is still to be made; null for always.</summary>
    public Func<DeltaSnapshot?, bool>? IsNeeded { get; init; }

    /// <summary>Whether the commit throws <see cref="DatasetNotEmptyException"/> if the version before it has rows.</summary>
    public bool IfEmpty { get; init; }

    /// <summary>What a job has computed the files from; null for an upload.</summary>
    public IReadOnlyList<DataSource>? Sources { get; init; }

    /// <summary>How far a job that commits several times has written with these files.</summary>
    public IReadOnlyList<DeltaTransaction> Positions { get; init; } = [];

    /// <summary>What their writer has overwritten with the files.</summary>
    public Overwrite Overwrite { get; init; } = Overwrite.None;

    /// <inheritdoc cref="LoadRules.Copies"/>
    public IReadOnlyDictionary<string, Delivery> Copies { get; init; } = new Dictionary<string, Delivery>();

    /// <summary>The uploads that an import job has converted, by name.</summary>
    public IReadOnlyDictionary<string, Delivery> Imports { get; init; } = new Dictionary<string, Delivery>();

    /// <summary>What the sender of uploaded files says; null for the files of jobs, which are not hashed either.</summary>
    public UploadTerms? Terms { get; init; }

    /// <summary>The catalog in which the caller has just resolved the table, for the first attempt; null to resolve the table.</summary>
    public RelationCatalog? Resolved { get; init; }

    /// <summary>Commits the files. Calling it again with the same files changes nothing.</summary>
    /// <param name="dataset">The dataset.</param>
    /// <param name="uploaded">The Parquet files, already in the dataset's folder.</param>
    /// <param name="replace">Whether all earlier files are removed; otherwise only earlier uploads of the same names are.</param>
    /// <param name="ct">Cancels the commit.</param>
    /// <param name="superseded">Earlier attempts to upload the same files, which are discarded.</param>
    /// <param name="emptyFiles">The names of uploads that had no rows, and so have no file.</param>
    /// <exception cref="IncompatibleColumnsException">The files do not match the dataset, which is unchanged.</exception>
    /// <exception cref="DeliveryConflictException">Their sender must decide whether they replace rows.</exception>
    public async Task<UploadCommit> CommitAsync(
        string dataset, IReadOnlyList<ObjectInfo> uploaded, bool replace, CancellationToken ct,
        IEnumerable<ObjectInfo>? superseded = null, IEnumerable<string>? emptyFiles = null)
    {
        var (partitionBy, values) = PartitionColumns.Read(dataset, uploaded);
        var files = await catalog.LoadAsync([.. uploaded.Select((file, i) => new SnapshotFile(file, values[i]))], ct);
        foreach (var file in files)
        {
            EncodingGuard.Check(file);
            await VariantGuard.CheckAsync(store, file, ct);
        }

        var inFiles = DatasetSchema.Join(dataset, files, partitionBy).ToTable("t", partitionBy).Columns;
        var columns = WithOriginalTypes(await tables.Rewriter.WithoutUnusedNanosecondsAsync(inFiles, files, ct), files);
        var described = files.Select(file => DeltaFiles.Describe(dataset, file.Object, file.Footer, partitionBy.Zip(file.Partition)))
            .ToList();
        var uploads = Terms is null ? Imports : await UploadFindings.ReadAllAsync(catalog, [.. files.Where(IsUpload)], ct, Terms);
        var known = KnownUploads.None;
        DeltaSnapshot? before = null;
        var rowsRemoved = 0L;
        TableChange? last = null;
        var after = await tables.CommitAsync(dataset, async table => last = await ChangeAsync(table), ct, replacesAll: replace, Resolved);
        var warnings = before is null or { AwaitsColumns: true } || after is null ? [] : SchemaChanges(before, after);
        if (after is not null) warnings.AddRange(DescribeDuplicates(after, uploads));
        warnings.AddRange(known.Warnings);
        var rowsAdded = files.Where(file => !known.Unchanged.Contains(Delivery.NameOf(file.Object.Path))).Sum(file => file.Footer.Rows);
        return new UploadCommit(columns, new UploadSummary(rowsAdded, rowsRemoved, warnings), after)
        {
            HasAdded = last is { Added.Count: > 0 },
        };

        bool IsUpload(DatasetFile file) => !Copies.ContainsKey(Delivery.NameOf(file.Object.Path));

        async Task<TableChange?> ChangeAsync(DeltaSnapshot? table)
        {
            before = null;
            rowsRemoved = 0;
            known = KnownUploads.None;
            // Another attempt, or the end of the quiet period, may have committed some of them.
            var isCommitted = described.ToLookup(file => UnloggedFiles.IsKnown(table, file));
            var added = isCommitted[false].ToList();
            if (IsNeeded?.Invoke(table) == false || (added.Count == 0 && described.Count > 0))
                return null;
            if (IfEmpty && table is not null && await RowsAsync(table, [.. table.Files.Values], ct) > 0)
                throw new DatasetNotEmptyException(dataset);
            // A file under its own name is a copied one, which has overwritten whatever was there.
            var sent = added.Where(file => DatasetUploads.HasSuffix(file.Path)).Select(UploadOrigin.NameOf).Concat(emptyFiles ?? []);
            if (table is not null && !replace)
                known = await KnownUploads.FindAsync(store, table, uploads.Values.IntersectBy(sent, file => file.Name), ct);
            List<DeltaAdd> discarded =
            [
                .. (superseded ?? []).Select(file => DeltaFiles.Describe(dataset, file)).Where(file => !UnloggedFiles.IsKnown(table, file)),
                .. added.Where(IsUnchanged),
            ];
            if (added.RemoveAll(IsUnchanged) > 0 && added.Count == 0 && emptyFiles?.Any() != true)
                return new TableChange("WRITE") { Discarded = discarded, DataChange = false };
            var change = new TableChange("WRITE")
            {
                Added = added,
                Sources = Sources,
                Discarded = discarded,
                Columns = columns,
                PartitionBy = partitionBy,
                IsWhole = true,
                KeepsAutoCommit = !replace,
                Transactions = replace ? [.. ReadPosition.AfterReplace(table, isEmpty: files.All(file => file.Footer.Rows == 0))] : [],
            };
            var admitted = files.Where((_, i) => !UnloggedFiles.IsKnown(table, described[i]) && !IsUnchanged(described[i])).ToList();
            if (table is null)
                return WithRecords(change, takesSchema: true, replaced: null);

            var committed = isCommitted[true].Select(UploadOrigin.NameOf).OfType<string>().ToHashSet();
            var names = added.Select(UploadOrigin.NameOf).OfType<string>().Concat(emptyFiles ?? []).Concat(Overwrite.Names).ToHashSet();
            names.UnionWith(known.Corrected);
            if (!replace) names.UnionWith(FindCorrected(table, Copies.Values.Concat(uploads.Values).IntersectBy(names, one => one.Name)));
            var (removed, rest) = replace
                ? ([.. table.Files.Values.Where(file => !committed.Contains(UploadOrigin.NameOf(file) ?? ""))], [])
                : await UploadOrigin.RemoveAsync(store, tables.Rewriter, table, names, ct, Overwrite.Files);
            // A file that was overwritten in place has the same path in the log.
            var paths = added.Select(file => file.Path).ToHashSet();
            change = change with { Added = [.. added, .. rest], Removed = [.. removed.Where(file => !paths.Contains(file.Path))] };
            before = table;
            rowsRemoved = await RowsAsync(table, removed, ct) - await RowsAsync(table, rest, ct);
            // A table keeps its schema if that was declared, and if it has been emptied for a new load.
            var replacesAll = removed.Count == table.Files.Count && rest.Count == 0 && (replace || removed.Count > 0);
            var takesSchema = !table.HasSchema || table.AwaitsColumns || (replacesAll && !DeclaredTypes.AreOf(table));
            var replaced = names.Union(removed.Select(UploadOrigin.NameOf).OfType<string>())
                .Union(FileRecords.OverwrittenWith(table, removed.Where(file => Overwrite.Files.Contains(file.Path))));
            change = WithRecords(change, takesSchema, replace ? null : replaced);
            if (takesSchema)
                return change;
            var partitioner = new UploadPartitioner(store, catalog, table);
            if (partitionBy.Count == 0 && partitioner.CanSplit(columns))
            {
                var parts = new List<DeltaAdd>();
                foreach (var file in added) parts.AddRange(await partitioner.SplitAsync(file, columns, ct));
                change = change with
                {
                    Added = [.. parts, .. rest],
                    Discarded = [.. change.Discarded, .. added],
                    Columns = partitioner.WithPartitionTypes(columns),
                    PartitionBy = null,
                    IsWhole = false,
                };
                return await RetypeAsync(table, change, rest.Count > 0 ? [] : removed, files, ct);
            }

            if (!table.Metadata.PartitionColumns.SequenceEqual(partitionBy, StringComparer.OrdinalIgnoreCase) && added.Count > 0)
                throw OtherPartitioning(dataset, table.Metadata.PartitionColumns, names.FirstOrDefault() ?? added[0].Path, partitionBy);
            var spelled = partitionBy.Zip(table.Metadata.PartitionColumns).ToDictionary(pair => pair.First, pair => pair.Second);
            var respelled = added
                .Select(f => f with { PartitionValues = f.PartitionValues.ToDictionary(p => spelled[p.Key], p => p.Value) });
            change = change with
            {
                Added = [.. respelled, .. rest],
                PartitionBy = null,
                IsWhole = false,
            };
            return await RetypeAsync(table, change, rest.Count > 0 ? [] : removed, files, ct);

            bool IsUnchanged(DeltaAdd file) => known.Unchanged.Contains(UploadOrigin.NameOf(file) ?? "");

            // The files of a job are no deliveries.
            TableChange WithRecords(TableChange write, bool takesSchema, IEnumerable<string>? replaced)
            {
                var rules = new LoadRules(dataset, table, catalog.Time.GetUtcNow())
                {
                    Copies = Copies,
                    Uploads = uploads,
                    TakesSchema = takesSchema,
                };
                var records = rules.Admit(Sources is null ? admitted : [], replaced);
                var areFirst = takesSchema || table!.Files.Count == 0;
                return write with
                {
                    Transactions = [.. write.Transactions, .. Positions, .. records],
                    Properties = UploadChoices.ToProperties(table, areFirst ? uploads.Values : [], takesSchema),
                };
            }
        }
    }

    private static List<string> FindCorrected(DeltaSnapshot table, IEnumerable<Delivery> files)
    {
        var archived = ContentMatcher.FindCorrected(table, files);
        if (archived.Find(file => file.IsUntracked) is not { } untracked) return archived.ConvertAll(file => file.Name);
        throw new IncompatibleColumnsException($"'{untracked.ShownName()}' was loaded before a query rewrote '{table.Dataset}', "
            + $"so a correction cannot replace its rows. Remove them with DELETE FROM {SqlText.Name(table.Dataset)} WHERE …, "
            + "and deliver the file under a new name.");
    }

    // Parquet has no INTERVAL and the like. A converted file says what its columns were.
    private static List<ColumnSchema> WithOriginalTypes(IReadOnlyList<ColumnSchema> columns, IReadOnlyList<DatasetFile> files)
    {
        if (files.All(file => file.Footer.Metadata.Count == 0)) return [.. columns];
        var original = files.SelectMany(file => file.Footer.Columns.Where(column => !column.IsUntyped)
                .Select(column => (column.Name, Type: file.Footer.OriginalType(column))))
            .Distinct().ToLookup(column => column.Name, column => column.Type, StringComparer.OrdinalIgnoreCase);
        return [.. columns.Select(column => column.Type != "TIMESTAMP" && original[column.Name].ToList() is [var type]
            ? column with { Type = type } : column)];
    }

    private async Task<long> RowsAsync(DeltaSnapshot table, List<DeltaAdd> files, CancellationToken ct)
    {
        var rows = 0L;
        foreach (var file in files)
        {
            rows += DeltaStatistics.Rows(file.Stats)
                ?? (await catalog.Footers.ReadAsync(DatasetListing.ObjectOf(table.Dataset, file), ct)).Rows;
            rows -= file.DeletionVector?.Cardinality ?? 0;
        }

        return rows;
    }

    private static IEnumerable<string> DescribeDuplicates(DeltaSnapshot table, IReadOnlyDictionary<string, Delivery> uploads) =>
        FileRecords.DefectsOf(table).Where(one => uploads.ContainsKey(one.File.Name))
            .Where(one => one.Defect.Kind is FileDefectKind.Duplicate or FileDefectKind.OtherVersion)
            .Take(MaxDuplicateWarnings).Select(one => $"'{one.File.ShownName()}': {one.Defect.Explain(table.Dataset, one.File)}");

    private static List<string> SchemaChanges(DeltaSnapshot before, DeltaSnapshot after)
    {
        var earlier = before.Columns.ToLookup(column => column.Name, column => column.SqlType, StringComparer.OrdinalIgnoreCase);
        var changes = after.Columns.SelectMany(column => earlier[column.Name].Where(type => type != column.SqlType)
            .Select(type => $"Column '{column.Name}' has changed from {type} to {column.SqlType}.")).ToList();
        var names = after.Columns.Select(column => column.Name).ToList();
        var added = names.FindAll(name => !earlier.Contains(name));
        var dropped = earlier.Select(column => column.Key).Except(names, StringComparer.OrdinalIgnoreCase).ToList();
        if (added.Count > 0) changes.Add($"New in the dataset: {ReadReport.Names(added)}.");
        if (dropped.Count > 0) changes.Add($"No longer in the dataset: {ReadReport.Names(dropped)}.");
        return changes;
    }

    // Types without a common one may still go together, given the values: 10 and 10.5, or 80331 and 01067.
    private async Task<TableChange> RetypeAsync(
        DeltaSnapshot table, TableChange change, List<DeltaAdd> removed, IReadOnlyList<DatasetFile> files, CancellationToken ct)
    {
        if (DeclaredTypes.AreOf(table)) return change;
        var known = table.Columns.ToLookup(column => column.Name, column => column.SqlType, StringComparer.OrdinalIgnoreCase);
        var (columns, retyped, isNew) = (change.Columns!.ToList(), new List<string>(), files.Select(file => file.Object.Path).ToHashSet());
        IReadOnlyList<DatasetFile>? retained = null;
        foreach (var (index, column) in change.Columns!.Index())
        {
            if (known[column.Name].FirstOrDefault() is not { } type || type == column.Type
                || (CommonType.Of(type, column.Type) is not null && !IsUntyped(column, type)))
                continue;
            retyped.Add(column.Name);
            columns[index] = column with { Type = await TypeOfAsync(column, type) ?? throw OtherType(table.Dataset, column, type, files) };
        }
        return change with { Columns = columns, Retyped = retyped };

        bool IsUntyped(ColumnSchema column, string type) =>
            files.SelectMany(file => file.Footer.Columns).Where(own => SqlNames.Same(own.Name, column.Name)).ToList() is [_, ..] inFiles
            && inFiles.TrueForAll(own => own.IsUntyped && DatasetSchema.TakesUntyped(type, own.Type));

        async Task<string?> TypeOfAsync(ColumnSchema column, string type)
        {
            if (IsUntyped(column, type))
                return type;
            // The log has the values of partition columns as strings.
            if (table.Metadata.PartitionColumns.Contains(column.Name, StringComparer.OrdinalIgnoreCase))
                return files.All(file => file.Partition.All(value => value is null)) ? type : "VARCHAR";
            if (files.All(file => DatasetSchema.HasOnlyNulls(file, column.Name)))
                return type;
            var gone = removed.Select(file => file.Key).ToHashSet();
            retained ??= await catalog.LoadAsync(
                [.. DatasetCatalog.SnapshotOf(table).Files.Where(file => !gone.Contains(file.Entry!.Key))], ct);
            if (retained.Count == 0)
                return DuckDbType.Parse(type).IsInteger && column.Type is "FLOAT" or "DOUBLE" ? "DOUBLE" : null;
            if (retained.All(file => DatasetSchema.HasOnlyNulls(file, column.Name)))
                return column.Type;
            IReadOnlyList<DatasetFile> all = [.. retained, .. files];
            var types = all.SelectMany(file => file.Footer.Columns)
                .Where(c => c.Name.Equals(column.Name, StringComparison.OrdinalIgnoreCase));
            return DeltaTypes.Stored(type) != type ? null : DatasetSchema.TypeOf(
                column.Name, [.. types.Select(c => c.Type).Distinct()], all,
                file => isNew.Contains(file.Object.Path) && DatasetSchema.IsInferred(file));
        }
    }

    private static IncompatibleColumnsException OtherType(
        string dataset, ColumnSchema column, string type, IReadOnlyList<DatasetFile> files)
    {
        var file = files.FirstOrDefault(f => f.Footer.Columns.Any(c => c.Name == column.Name && c.Type == column.Type)) ?? files[0];
        var name = DatasetUploads.ShownName(file.Object.Path)[(dataset.Length + 1)..];
        return new($"The files do not match the schema of dataset '{dataset}': column '{column.Name}' is {type} in the dataset but "
            + $"{column.Type} in '{(DatasetSchema.IsInferred(file) ? name[..^DatasetFolders.Extension.Length] : name)}'. "
            + "Correct the file, cast the dataset's column with a job, or replace the dataset.");
    }

    private static IncompatibleColumnsException OtherPartitioning(
        string dataset, IReadOnlyList<string> expected, string file, IReadOnlyList<string> actual) => new(
        $"The files do not match dataset '{dataset}', which is "
        + $"{(expected.Count == 0 ? "not partitioned" : $"partitioned by {string.Join(", ", expected)}")}: '{file}' has "
        + $"{(actual.Count == 0 ? "no partition folders" : $"folders for {string.Join(", ", actual)}")}. "
        + "Upload them with the same folders, or replace the dataset.");
}
