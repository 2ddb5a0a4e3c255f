namespace Pipeline.Storage;

/// <summary>Compares the files of an upload with those that a table has under their names.</summary>
internal static class KnownUploads
{
    /// <summary>The names of the files whose rows the table has already.</summary>
    /// <exception cref="DeliveryConflictException">A file may be no correction of the one whose rows it would replace.</exception>
    public static async Task<HashSet<string>> FindAsync(
        IObjectStore store, DeltaSnapshot table, IEnumerable<Delivery> uploads, CancellationToken ct)
    {
        var (records, mayHaveRows) = (FileRecords.Of(table), UploadOrigin.MayHaveRowsOf(table));
        var doubtful = uploads.Where(file => IsUntracked(file) || mayHaveRows(file.Name))
            .ToLookup(file => ContentMatcher.Classify(file, records.GetValueOrDefault(file.Name) ?? new FileRecord(file.Name, 0, default)));
        List<Delivery> files = [.. doubtful[DeliveryKind.Same], .. doubtful[DeliveryKind.Conflict]];
        if (files.Count == 0) return [];

        // Once all rows of a file are deleted, there are none to lose or to double.
        var loaded = await UploadOrigin.FindLoadedAsync(store, table, files.Select(file => file.Name).ToHashSet(), ct);
        var conflicts = doubtful[DeliveryKind.Conflict].Where(HasRows).Select(file => RowOrigins.AsUploaded(file.Name)).Order().ToList();
        return conflicts.Count > 0 ? throw new DeliveryConflictException(table.Dataset, conflicts)
            : [.. doubtful[DeliveryKind.Same].Where(HasRows).Select(file => file.Name)];

        bool IsUntracked(Delivery file) => records.GetValueOrDefault(file.Name) is { IsUntracked: true };

        bool HasRows(Delivery file) => loaded.Contains(file.Name) || IsUntracked(file);
    }

    /// <summary>Tells the sender which files were left out.</summary>
    public static string Describe(IEnumerable<string> names) =>
        $"Not loaded again, as the dataset has this content: {FileNames.Some([.. names.Select(RowOrigins.AsUploaded).Order()])}. "
            + "To bring back rows that were changed or deleted since, use --overwrite.";
}
