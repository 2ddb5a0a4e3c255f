using System.Globalization;

namespace Pipeline.Storage;

/// <summary>Consecutive rows of a data file.</summary>
/// <param name="Name">The path in the dataset under which they were uploaded; null for the rows of a job.</param>
/// <param name="Rows">The number of rows.</param>
/// <param name="Bytes">The size of the uploaded file as Parquet.</param>
/// <param name="ModificationTime">When it was uploaded, in milliseconds since 1970.</param>
internal sealed record UploadPart(string? Name, long Rows, long Bytes, long ModificationTime);

/// <summary>
/// Tracks which uploaded file each row came from, so that uploading or deleting a file replaces its rows after a compaction or an erasure
/// too. A data file that holds exactly one upload has its name. Any other lists its parts as a <see cref="FileOrigin"/>.
/// </summary>
/// <remarks>It is an index of rows, and has no state of a file. It stands in for the ledger only where a file has no record.</remarks>
internal static class UploadOrigin
{
    // No stream can have this name.
    private const string Writer = "(uploads)";

    // The range of names in a file, so that most lists of parts need not be read.
    private const string MinName = "pipeline.minName";
    private const string MaxName = "pipeline.maxName";

    private const string UploadedBytes = "pipeline.uploadedBytes";

    /// <summary>The stream that wrote a file; null if none did.</summary>
    public static string? StreamOf(DeltaAdd file) => FileOrigin.WriterOf(file) is var writer and not Writer ? writer : null;

    /// <summary>The path in the dataset under which a file was uploaded; null if it is not one upload.</summary>
    public static string? NameOf(DeltaAdd file) =>
        FileOrigin.WriterOf(file) is null && DatasetUploads.ShownName(Uri.UnescapeDataString(file.Path)) is var name
            && !DatasetFolders.IsTableFile(name)
            ? name
            : null;

    /// <summary>Whether a file lists its parts.</summary>
    public static bool HasParts(DeltaAdd file) => FileOrigin.WriterOf(file) == Writer;

    /// <summary>A test of names that needs no request. It is false only for an upload of which the table has no rows.</summary>
    public static Func<string, bool> MayHaveRowsOf(DeltaSnapshot table)
    {
        var (names, merged) = (table.Files.Values.Select(NameOf).ToHashSet(), table.Files.Values.Where(HasParts).ToList());
        return name => names.Contains(name) || merged.Exists(file => MayHaveNames(file, name, name));
    }

    /// <summary>Those of some uploads of which a table has rows.</summary>
    public static async Task<HashSet<string>> FindLoadedAsync(
        IObjectStore store, DeltaSnapshot table, IReadOnlySet<string> names, CancellationToken ct)
    {
        var (min, max) = (names.Min(StringComparer.Ordinal), names.Max(StringComparer.Ordinal));
        var files = table.Files.Values.Where(file => HasParts(file) ? MayHaveNames(file, min, max) : names.Contains(NameOf(file) ?? ""));
        var parts = await Concurrent.SelectAsync([.. files], file => PartsAsync(store, table.Dataset, file, ct), ct);
        return [.. parts.SelectMany(some => some).Select(part => part.Name).OfType<string>().Where(names.Contains)];
    }

    /// <summary>The tags of a converted copy: they retain the size of the upload.</summary>
    public static IReadOnlyDictionary<string, string?> TagsOfCopy(DeltaAdd source) =>
        new Dictionary<string, string?> { [UploadedBytes] = BytesOf(source).ToString(CultureInfo.InvariantCulture) };

    /// <summary>The parts of a file that no stream wrote, in row order.</summary>
    public static async Task<IReadOnlyList<UploadPart>> PartsAsync(
        IObjectStore store, string dataset, DeltaAdd file, CancellationToken ct) =>
        FileOrigin.WriterOf(file) == Writer
            ? await FileOrigin.ReadAsync<UploadPart>(store, dataset, file, ct)
            : [new UploadPart(NameOf(file), DeltaStatistics.Rows(file.Stats) ?? 0, BytesOf(file), file.ModificationTime)];

    /// <summary>Records the parts of a file that concatenates others.</summary>
    public static async Task<DeltaAdd> JoinAsync(
        IObjectStore store, string dataset, DeltaAdd file, IReadOnlyList<DeltaAdd> sources, CancellationToken ct)
    {
        var parts = new List<UploadPart>();
        foreach (var source in sources)
            parts.AddRange(await PartsAsync(store, dataset, source, ct));
        return await TagAsync(store, dataset, file, parts, ct);
    }

    /// <summary>Records the parts of a file that is another one without some rows, given by their ascending numbers.</summary>
    public static async Task<DeltaAdd> CutAsync(
        IObjectStore store, string dataset, DeltaAdd file, DeltaAdd source, IReadOnlyList<long> without, CancellationToken ct)
    {
        var parts = await PartsAsync(store, dataset, source, ct);
        // The file may lack statistics or have a deletion vector, if another program wrote it.
        if (parts is [var only])
            return await TagAsync(store, dataset, file, [only with { Rows = DeltaStatistics.Rows(file.Stats) ?? 0 }], ct);
        var (rest, next, end) = (new List<UploadPart>(), 0, 0L);
        foreach (var part in parts)
        {
            var first = next;
            for (end += part.Rows; next < without.Count && without[next] < end;)
                next++;
            rest.Add(part with { Rows = part.Rows - (next - first) });
        }
        return await TagAsync(store, dataset, file, rest, ct);
    }

    /// <summary>Finds the rows of some uploads in a table, and writes the files that share them with other rows again.</summary>
    /// <param name="store">The store.</param>
    /// <param name="rewriter">Writes the files.</param>
    /// <param name="table">The table.</param>
    /// <param name="names">The uploads' paths in the dataset.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <param name="wholeFiles">The paths in the log of further files to remove, which are not read.</param>
    /// <returns>What a commit must remove and add to delete those rows.</returns>
    /// <exception cref="IncompatibleColumnsException">Version 1.0 compacted one of them, so its rows cannot be told from
    /// others.</exception>
    public static async Task<(List<DeltaAdd> Removed, List<DeltaAdd> Added)> RemoveAsync(
        IObjectStore store, FileRewriter rewriter, DeltaSnapshot table, IReadOnlySet<string> names, CancellationToken ct,
        IReadOnlySet<string>? wholeFiles = null)
    {
        var (removed, added, found) = (new List<DeltaAdd>(), new List<DeltaAdd>(), new HashSet<string>());
        var (min, max) = (names.Min(StringComparer.Ordinal), names.Max(StringComparer.Ordinal));
        foreach (var file in table.Files.Values)
        {
            if (wholeFiles?.Contains(file.Path) == true)
            {
                removed.Add(file);
                continue;
            }

            if (FileOrigin.WriterOf(file) != Writer)
            {
                if (DatasetUploads.ShownName(Uri.UnescapeDataString(file.Path)) is var name && names.Contains(name))
                {
                    found.Add(name);
                    removed.Add(file);
                }
                continue;
            }

            if (!MayHaveNames(file, min, max))
                continue;
            var parts = await PartsAsync(store, table.Dataset, file, ct);
            if (!parts.Any(IsRemoved))
                continue;
            found.UnionWith(parts.Where(IsRemoved).Select(part => part.Name!));
            removed.Add(file);
            if (Ranges(parts, IsRemoved) is not { Count: > 0 } rows)
                continue;
            var rest =
                await rewriter.CutAsync(table.Dataset, file, new FileSchema(table.Columns, table.Metadata.PartitionColumns), rows, ct);
            rest = await TagAsync(store, table.Dataset, rest, [.. parts.Where(part => !IsRemoved(part))], ct);
            added.Add(AddedRows.AsRewrite(rest, file));
        }

        RejectIfUntracked(table, names.Except(found));
        return (removed, added);

        bool IsRemoved(UploadPart part) => part.Name is not null && names.Contains(part.Name);
    }

    /// <summary>Copies the data files with the rows of some uploads, and records those uploads' new names for the copies.</summary>
    public static async Task<List<(DeltaAdd Old, DeltaAdd New)>> RenameAsync(
        IObjectStore store, FileRewriter rewriter, DeltaSnapshot table, IReadOnlyDictionary<string, string> names, CancellationToken ct)
    {
        var copies = new List<(DeltaAdd, DeltaAdd)>();
        var (min, max) = (names.Keys.Min(StringComparer.Ordinal), names.Keys.Max(StringComparer.Ordinal));
        foreach (var file in table.Files.Values.Where(file => StreamOf(file) is null && (!HasParts(file) || MayHaveNames(file, min, max))))
        {
            var parts = await PartsAsync(store, table.Dataset, file, ct);
            var renamed = parts.Select(part => part with { Name = names.GetValueOrDefault(part.Name ?? "") ?? part.Name }).ToList();
            if (renamed.SequenceEqual(parts)) continue;
            var copy = await rewriter.DuplicateAsync(table.Dataset, file, string.Join('\n', renamed.Select(part => part.Name)), ct);
            copies.Add((file, AddedRows.AsRewrite(await TagAsync(store, table.Dataset, copy, renamed, ct), file)));
        }

        return copies;
    }

    private static bool MayHaveNames(DeltaAdd file, string? min, string? max) =>
        string.CompareOrdinal(file.Tags![MaxName], min) >= 0 && string.CompareOrdinal(file.Tags[MinName], max) <= 0;

    private static List<(long First, long Last)> Ranges(IReadOnlyList<UploadPart> parts, Func<UploadPart, bool> isRemoved)
    {
        var (ranges, first) = (new List<(long First, long Last)>(), 0L);
        foreach (var part in parts.Where(part => part.Rows > 0))
        {
            if (!isRemoved(part) && ranges is [.., var previous] && previous.Last + 1 == first)
                ranges[^1] = (previous.First, first + part.Rows - 1);
            else if (!isRemoved(part))
                ranges.Add((first, first + part.Rows - 1));
            first += part.Rows;
        }
        return ranges;
    }

    // Version 1.0 recorded no parts. Until the tombstones expire, they show which files it compacted.
    private static void RejectIfUntracked(DeltaSnapshot table, IEnumerable<string> names)
    {
        var compacted = names.FirstOrDefault(name =>
            table.Removed.GetValueOrDefault(
                (DeltaPath.FromObject(table.Dataset, $"{table.Dataset}/{name}"), null)) is { DataChange: false });
        if (compacted is not null && table.Files.Values.Any(
            file => file.Tags is null && Path.GetFileName(file.Path).StartsWith("compacted~", StringComparison.Ordinal)))
        {
            throw new IncompatibleColumnsException(
                $"Pipeline 1.0 merged '{compacted}' with other files of dataset '{table.Dataset}', so its rows "
                + "cannot be replaced or deleted separately. Upload all files with --replace, or remove the rows with a job.");
        }
    }

    /// <summary>Records the parts of a file.</summary>
    public static async Task<DeltaAdd> TagAsync(
        IObjectStore store, string dataset, DeltaAdd file, List<UploadPart> parts, CancellationToken ct)
    {
        parts.RemoveAll(part => part.Rows == 0);
        var names = parts.Select(part => part.Name).OfType<string>().Order(StringComparer.Ordinal).ToList();
        if (names.Count == 0)
            return file with { Tags = TagsOfCopy(file) };
        var tagged = await FileOrigin.TagAsync(store, dataset, file, Writer, 0, 0, parts, ct);
        return tagged.Tagged(MinName, names[0]).Tagged(MaxName, names[^1]);
    }

    private static long BytesOf(DeltaAdd file) =>
        file.Tags?.GetValueOrDefault(UploadedBytes) is { } bytes ? long.Parse(bytes, CultureInfo.InvariantCulture) : file.Size;
}
