namespace Pipeline.Storage;

/// <summary>Recognises moves, duplicates and corrections among the <see cref="FileRecord"/>s of a table, for every route.</summary>
/// <remarks>Two files have the same content if their bytes are equal after decompression, apart from the line ends of text. Under
/// another name, the encoding and blank lines may differ too. Under the same name, those may be what a correction changes.</remarks>
/// <param name="table">The table.</param>
/// <param name="isGone">Whether a loaded file is no longer where it was last seen.</param>
internal sealed class ContentMatcher(DeltaSnapshot table, Func<FileRecord, Task<bool>> isGone)
{
    private readonly IReadOnlyDictionary<string, FileRecord> _records = FileRecords.Of(table);
    private readonly bool _allowsDuplicates = LoadOptions.Of(table).Duplicates == LoadPolicy.Allow;

    /// <summary>Decides what a file is to its table.</summary>
    /// <param name="file">The file.</param>
    /// <param name="loaded">The record of the file with its name; null if there is none.</param>
    public static DeliveryKind Classify(Delivery file, FileRecord? loaded)
    {
        if (loaded?.IsSkipped() != false) return DeliveryKind.New;
        if (file.Terms is { OverwritesRows: true }) return DeliveryKind.Correction;
        var correctsIt = file.Source is null || (file.Source == loaded.Source && !loaded.IsAppended);
        if (!HasContentOf(file, loaded)) return correctsIt ? DeliveryKind.Correction : DeliveryKind.Conflict;

        // An upload may bring other options, under which the same bytes are other rows.
        return file.Terms is null || (file.Reading is { } reading && reading == loaded.Reading)
            ? DeliveryKind.Same : DeliveryKind.Correction;
    }

    /// <summary>Decides what an upload is to the files that came from its path, or else to those with its name.</summary>
    /// <returns>That, and the file that it repeats or would replace; null if there is none, or several are equally likely.</returns>
    public static (DeliveryKind Kind, FileRecord? Target) Classify(Delivery file, List<FileRecord> candidates)
    {
        if (candidates.Count <= 1) return (Classify(file, candidates.FirstOrDefault()), candidates.FirstOrDefault());
        if (candidates.Find(loaded => HasContentOf(file, loaded)) is { } same) return (Classify(file, same), same);
        if (!candidates.TrueForAll(loaded => loaded.Source == file.Source)) return (DeliveryKind.Conflict, null);
        return (file.Terms is { OverwritesRows: true } ? DeliveryKind.Correction : DeliveryKind.Conflict, candidates.MaxBy(one => one.At));
    }

    /// <summary>Decides what a file is to a table, by the table's ledger.</summary>
    public static DeliveryKind Classify(DeltaSnapshot table, Delivery file) =>
        Classify(file, FileRecords.Of(table).GetValueOrDefault(file.Name));

    /// <summary>The archived files under whose former names some deliveries have other content, and so correct them.</summary>
    public static List<FileRecord> FindCorrected(DeltaSnapshot table, IEnumerable<Delivery> files)
    {
        var records = FileRecords.Of(table);
        var moved = ByFormerName(records.Values);
        return
        [
            .. from file in files
            where !records.ContainsKey(file.Name)
            from old in moved[file.Name]
            where ArchiveNames.IsArchiveOf(old.Name, file.Name) && !KeysOf(old).Intersect(KeysOf(file)).Any()
            select old,
        ];
    }

    /// <summary>Flags the files whose rows count twice, and clears the flags that no longer apply.</summary>
    /// <param name="files">All current files. Of those with equal content, the first one is the original.</param>
    /// <param name="superseded">The versions whose place others have taken.</param>
    public static List<FileRecord> FlagDoubles(List<FileRecord> files, IEnumerable<FileRecord> superseded)
    {
        var originals = new Originals();
        var versions = new Versions(files, superseded);
        return files.ConvertAll(file =>
        {
            var defects = (file.Defects ?? [])
                .Where(one => one.Kind is not (FileDefectKind.Duplicate or FileDefectKind.OtherVersion)).ToList();
            var original = originals.Add(file);
            if (file.MayRepeat) return file;
            if (original is not null) defects.Add(new FileDefect(FileDefectKind.Duplicate, original));
            else if (versions.OtherOf(file) is { } other) defects.Add(new FileDefect(FileDefectKind.OtherVersion, other.ShownName()));
            return defects.SequenceEqual(file.Defects ?? []) ? file : file with { Defects = defects.Count > 0 ? defects : null };
        });
    }

    /// <summary>The files with a new name and the content of one that is gone, or that they only compress, by former name.</summary>
    public async Task<Dictionary<string, Delivery>> FindMovesAsync(IEnumerable<Delivery> files, CancellationToken ct)
    {
        var moves = new Dictionary<string, Delivery>();
        if (_allowsDuplicates) return moves;
        var byContent = ByContent(_records.Values);
        var pairs = files.Where(IsNew)
            .SelectMany(file => KeysOf(file).SelectMany(key => byContent[key]), (file, old) => (New: file, Old: old))
            .Where(pair => MayBeMoveOf(pair.New, pair.Old)).ToList();
        var gone = await FindGoneAsync(pairs.Select(pair => pair.Old), ct);
        var moved = new HashSet<string>();
        foreach (var (file, old) in pairs.Where(pair => gone.Contains(pair.Old) || IsCompressed(pair.Old, pair.New)))
        {
            if ((file.IsParquet || !IsDataFile(old)) && !moves.ContainsKey(old.Name) && moved.Add(file.Name)) moves[old.Name] = file;
        }

        return moves;
    }

    /// <summary>The records of moved files under their new names.</summary>
    public IEnumerable<FileRecord> RecordsOf(Dictionary<string, Delivery> moves) =>
        moves.Select(move => _records[move.Key].MovedTo(move.Value));

    /// <summary>The new records of the loaded files that were packed into a zip; null unless the zip has only such files.</summary>
    public async Task<List<FileRecord>?> FindPackedAsync(Delivery zip, CancellationToken ct)
    {
        if (_allowsDuplicates || zip.Findings.Members is null || !IsNew(zip)) return null;
        var place = RowOrigins.AsUploaded(zip.Name);
        var byContent = ByContent(_records.Values.Where(record => !IsDataFile(record)));
        var outdated = FileRecords.Superseded(table).SelectMany(KeysOf).ToHashSet();
        var members = zip.Findings.Members.Where(member => member.Rows > 0).Select(member => KeysOf(zip.Name, member)).ToList();
        var gone = await FindGoneAsync(members.SelectMany(keys => keys).SelectMany(key => byContent[key]), ct);
        var packed = new HashSet<FileRecord>();
        foreach (var keys in members)
        {
            var same = keys.SelectMany(key => byContent[key]).Except(packed)
                .FirstOrDefault(old => old.ZippedIn == place || gone.Contains(old));
            if (same is not null) packed.Add(same);
            else if (!keys.Exists(outdated.Contains)) return null;
        }

        return packed.Count == 0 ? null : [.. packed.Select(record => record with { ZippedIn = place })];
    }

    /// <summary>The archived copies of versions that a correction has replaced, or is replacing in this delivery.</summary>
    public List<Delivery> FindOutdated(IReadOnlyList<Delivery> files)
    {
        if (_allowsDuplicates) return [];
        var names = _records.Values.SelectMany(record => record.AllNames()).ToHashSet();
        var replacing = files.Where(file => Classify(table, file) == DeliveryKind.Correction)
            .Select(file => _records.GetValueOrDefault(file.Name));
        var outdated = ByContent(
            FileRecords.Superseded(table).Where(old => old.AllNames().Any(names.Contains)).Concat(replacing.OfType<FileRecord>()));
        return [.. files.Where(file => !names.Contains(file.Name)
            && KeysOf(file).SelectMany(key => outdated[key]).Any(old => Archives(file, old)))];

        static bool Archives(Delivery file, FileRecord old) => old.AllNames().Any(name => ArchiveNames.IsArchiveOf(file.Name, name));
    }

    private static bool HasContentOf(Delivery file, FileRecord loaded) =>
        KeysOf(file.Name, loaded.Hash, loaded.TextHash).Intersect(KeysOf(file.Name, file.Hash, file.Findings.TextHash)).Any();

    private static ILookup<string, FileRecord> ByFormerName(IEnumerable<FileRecord> files) =>
        files.SelectMany(file => file.FormerNames ?? [], (file, name) => (file, name)).ToLookup(one => one.name, one => one.file);

    private static ILookup<string, FileRecord> ByContent(IEnumerable<FileRecord> files) => files
        .SelectMany(file => file.Rows == 0 ? [] : KeysOf(file).Concat(KeysOf(file.Name, file.ChangedHash)), (file, key) => (file, key))
        .ToLookup(one => one.key, one => one.file);

    private static List<string> KeysOf(FileRecord file) =>
        file.Rows == 0 ? [] : KeysOf(file.Name, file.Hash, file.TextHash, file.LooseHash);

    private static List<string> KeysOf(Delivery file) => KeysOf(file.Name, file.Hash, file.Findings.TextHash, file.Findings.LooseHash);

    private static List<string> KeysOf(string zip, ZipMember member) => KeysOf(zip, member.Hash, member.TextHash, member.LooseHash);

    private static List<string> KeysOf(string name, params string?[] hashes) =>
        [.. hashes.OfType<string>().Select(hash => FileRecord.ContentKeyOf(name, hash))];

    // gzip -k keeps the original, which may be deleted at any time afterwards.
    private static bool IsCompressed(FileRecord original, Delivery file) =>
        Packed.Is(RowOrigins.AsUploaded(file.Name), out var inner) && inner == original.ShownName() && original.Bytes == 0;

    private bool IsNew(Delivery file) => Classify(table, file) == DeliveryKind.New;

    // Two large Parquet files may differ although their footers do not. So unless the file is read in place, its name must agree too.
    private bool MayBeMoveOf(Delivery file, FileRecord old) => !file.IsParquet || ContentHash.IsExact(file.File) || IsDataFile(old)
        || Path.GetFileName(file.Name) == Path.GetFileName(old.Name) || ArchiveNames.MayBeArchiveOf(file.Name, old.Name);

    // Whether the delivered blob itself is one of the table's files.
    private bool IsDataFile(FileRecord file) =>
        table.Files.ContainsKey((DeltaPath.FromObject(table.Dataset, $"{table.Dataset}/{file.Name}"), null));

    private async Task<HashSet<FileRecord>> FindGoneAsync(IEnumerable<FileRecord> files, CancellationToken ct)
    {
        // An upload has no blob that could have moved.
        var candidates = files.Where(file => file is { Reading: null, Source: null }).Distinct().ToList();
        var areGone = await Concurrent.SelectAsync(candidates, isGone, ct);
        return [.. candidates.Where((_, i) => areGone[i])];
    }

    /// <summary>The first file, or member of a zip, with each content.</summary>
    internal sealed class Originals
    {
        private readonly Dictionary<string, string> _paths = [];

        /// <summary>Adds a file, and returns the path of an earlier one whose rows it repeats; null if there is none.</summary>
        public string? Add(FileRecord file)
        {
            var original = Add(file.ShownName(), KeysOf(file));
            foreach (var member in (file.Members ?? []).Where(member => member.Rows > 0))
            {
                var ofMember = Add($"{file.ShownName()}/{member.Name}", KeysOf(file.Name, member));
                original ??= ofMember;
            }

            return original;
        }

        // Numbered parts of one run of Spark or of an exporter may be equal. A copy of one part is no other part.
        private static bool AreOfOneRun(string path, string otherPath)
        {
            var (own, other) = (Path.GetFileName(path), Path.GetFileName(otherPath));
            return own != other && DeltaPath.UuidOf(own) is { } run && run == DeltaPath.UuidOf(other)
                && WithoutDigits(own) == WithoutDigits(other);

            static string WithoutDigits(string name) => string.Concat(name.Where(character => !char.IsAsciiDigit(character)));
        }

        private string? Add(string path, List<string> keys)
        {
            var original = keys.Select(_paths.GetValueOrDefault).FirstOrDefault(other => other is not null && !AreOfOneRun(path, other));
            foreach (var key in keys) _paths.TryAdd(key, path);
            return original;
        }
    }

    // Finds the current files that seem to be two versions of one delivery. With COPY INTO, the user has decided on each change.
    private sealed class Versions(List<FileRecord> files, IEnumerable<FileRecord> superseded)
    {
        private readonly ILookup<string, FileRecord> _byFormerName = ByFormerName(files);
        private readonly ILookup<string, FileRecord> _byName = files.ToLookup(file => file.Name);
        private readonly ILookup<string, FileRecord> _superseded = ByContent(superseded);
        private readonly HashSet<string> _corrected = [.. superseded.Select(file => file.Name)];

        public FileRecord? OtherOf(FileRecord file) => file.Bytes > 0 ? null : ArchivedBefore(file) ?? CorrectionOf(file) ?? Unpacked(file);

        // A file has come under the former name of an archived one.
        private FileRecord? ArchivedBefore(FileRecord file) => (
            from name in file.AllNames()
            from other in _byFormerName[name]
            where other.Name != file.Name && other.At <= file.At && ArchiveNames.MayBeArchiveOf(other.Name, name)
            select other).FirstOrDefault();

        // A file, or one of its members, is a copy of a version that was corrected. To correct a duplicate leaves its original valid.
        private FileRecord? CorrectionOf(FileRecord file) => (
            from part in PartsOf(file)
            from old in part.Keys.SelectMany(key => _superseded[key])
            where !old.AllNames().Intersect(file.AllNames()).Any() && old.Find(FileDefectKind.Duplicate) is null
                && !(old.MayRepeat && file.At <= old.At)
            from name in old.AllNames()
            where ArchiveNames.MayBeArchiveOf(part.Name, name)
                || (!_corrected.Contains(file.Name) && ArchiveNames.MayBeCopyOf(part.Name, name))
            from correction in _byName[name].Concat(_byFormerName[name])
            where !KeysOf(correction).Intersect(part.Keys).Any()
            select correction).FirstOrDefault();

        // A compressed file, or a member with a date in its name, also lies unpacked in its folder, with other content.
        private FileRecord? Unpacked(FileRecord file)
        {
            if (!Packed.Is(file.ShownName(), out var inner)) return null;
            var members = PartsOf(file).Skip(1).Where(member => ArchiveNames.HasDate(Path.GetFileName(member.Name)));
            return (from part in members.Prepend((Name: DatasetFolders.DataName(inner), Keys: KeysOf(file)))
                    where !file.AllNames().Contains(part.Name)
                    from other in _byName[part.Name]
                    where other.Hash is not null && other.ZippedIn is null && !KeysOf(other).Intersect(part.Keys).Any()
                    select other).FirstOrDefault();
        }

        // The file itself, and then its members as if they lay beside the file.
        private static IEnumerable<(string Name, List<string> Keys)> PartsOf(FileRecord file) => (file.Members ?? [])
            .Select(member => (DatasetFolders.DataName(CommitManifests.FolderOf(file.Name) + member.Name), KeysOf(file.Name, member)))
            .Prepend((file.Name, KeysOf(file)));
    }
}
