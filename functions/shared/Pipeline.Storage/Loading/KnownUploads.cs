namespace Pipeline.Storage;

/// <summary>What the files of an upload are to those that a table has.</summary>
/// <param name="Unchanged">The names of the files whose rows the table has already.</param>
/// <param name="Corrected">The names of the table's files whose rows the others replace.</param>
internal sealed record KnownUploads(IReadOnlySet<string> Unchanged, IReadOnlySet<string> Corrected)
{
    public static KnownUploads None { get; } = new(new HashSet<string>(), new HashSet<string>());

    /// <summary>Tells the sender which files were left out.</summary>
    public IEnumerable<string> Warnings => Unchanged.Count == 0 ? [] :
    [
        $"Not loaded again, as the dataset has this content: {Show(Unchanged)}. "
            + "To bring back rows that were changed or deleted since, use --overwrite.",
    ];

    /// <summary>Compares some files with a table.</summary>
    /// <exception cref="DeliveryConflictException">A file may be no correction of the one whose rows it would replace.</exception>
    public static async Task<KnownUploads> FindAsync(
        IObjectStore store, DeltaSnapshot table, IEnumerable<Delivery> uploads, CancellationToken ct)
    {
        var (records, mayHaveRows) = (FileRecords.Of(table), UploadOrigin.MayHaveRowsOf(table));
        var namesakes = new Lazy<ILookup<string, FileRecord>>(() => records.Values.ToLookup(file => DatasetUploads.WithoutId(file.Name)));
        var byFileName = new Lazy<ILookup<string, FileRecord>>(() => records.Values.ToLookup(file => Path.GetFileName(file.Name)));
        var files = uploads.Select(file => (File: file, Earlier: EarlierOf(file).ToList())).Where(one => one.Earlier.Count > 0).ToList();
        if (files.Count == 0) return None;

        // Once all rows of a file are deleted, there are none to lose or to double.
        var names = files.SelectMany(one => one.Earlier, (_, earlier) => earlier.Name).ToHashSet();
        var loaded = await UploadOrigin.FindLoadedAsync(store, table, names, ct);
        var (unchanged, corrected) = (new HashSet<string>(), new HashSet<string>());
        foreach (var (file, earlier) in files.OrderBy(one => one.File.Name, StringComparer.Ordinal))
        {
            var withRows = earlier.FindAll(one => one.IsUntracked || loaded.Contains(one.Name));
            var fromItsPath = withRows.FindAll(one => one.Source is not null && one.Source == file.Source);
            var (kind, target) = ContentMatcher.Classify(file, fromItsPath.Count > 0 ? fromItsPath : withRows);
            // A file always replaces the rows of its own name, which a concurrent upload may have taken.
            var takesAnothersName = kind == DeliveryKind.Correction && target!.Name != file.Name && loaded.Contains(file.Name);
            if (kind == DeliveryKind.Conflict || takesAnothersName)
                throw Conflict(table.Dataset, takesAnothersName ? null : target, withRows);
            if (kind == DeliveryKind.Same) unchanged.Add(file.Name);
            else if (target is not null) corrected.Add(target.Name);
        }

        return new KnownUploads(unchanged, corrected);

        // The files from its path, and those that came with its name. A name alone says what is meant if the sender names no folder.
        IEnumerable<FileRecord> EarlierOf(Delivery file)
        {
            var own = records.GetValueOrDefault(file.Name) ?? (mayHaveRows(file.Name) ? new FileRecord(file.Name, 0, default) : null);
            if (file is not { Source: not null, Terms.Appends: false }) return own is null ? [] : [own];
            var known = FileRecords.BySource(table)[file.Source].Concat(namesakes.Value[file.Name]).Append(own).OfType<FileRecord>()
                .DistinctBy(one => one.Name).ToList();
            return known.Count > 0 || file.Terms.IsCopy || file.Terms.HasExactPaths ? known
                : byFileName.Value[Path.GetFileName(file.Name)].Where(other => MayBeFromAnotherLevel(file, other));
        }
    }

    // Whether one of two files may have come with a folder, and the other by itself, from different places.
    private static bool MayBeFromAnotherLevel(Delivery file, FileRecord other) =>
        (other.Name.EndsWith($"/{file.Name}", StringComparison.Ordinal) || file.Name.EndsWith($"/{other.Name}", StringComparison.Ordinal))
        && other.Source is not null && other.Source != Delivery.SourceOf(file.Terms, other.Name, file.Findings.Part);

    private static string Show(IEnumerable<string> names) => FileNames.Some([.. names.Select(RowOrigins.AsUploaded).Order()]);

    private static DeliveryConflictException Conflict(string dataset, FileRecord? target, List<FileRecord> earlier)
    {
        const string Append = "Nothing was changed. To keep those rows and add the new ones, use --append.";
        if (target is null)
        {
            return new($"Dataset '{dataset}' has rows of several files with this name and other content: "
                + $"{Show(earlier.Select(one => one.Name))}. {Append} "
                + "To correct one of them, give your file that one's name, and use --overwrite.");
        }

        var when = target.At == default ? "" : FormattableString.Invariant($", loaded at {target.At.UtcDateTime:yyyy-MM-dd HH:mm} UTC,");
        return new($"Dataset '{dataset}' has rows of '{target.ShownName()}'{when} with other content. This file may correct "
            + $"those, or be another one. {Append} To replace them, use --overwrite (over HTTP: append=1 or overwriteRows=1).");
    }
}
