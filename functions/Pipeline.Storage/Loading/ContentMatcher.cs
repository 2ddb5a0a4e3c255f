namespace Pipeline.Storage;

/// <summary>Recognises files by their content among the <see cref="FileRecord"/>s of a table, wherever they are delivered.</summary>
/// <param name="table">The table.</param>
/// <param name="isGone">Whether a loaded file is no longer where it was delivered.</param>
internal sealed class ContentMatcher(DeltaSnapshot table, Func<FileRecord, Task<bool>> isGone)
{
    private readonly IReadOnlyDictionary<string, FileRecord> _records = FileRecords.Of(table);

    /// <summary>Whether a file has the hash that was loaded under its name.</summary>
    public static bool HasSameHash(DeltaSnapshot table, Delivery file) =>
        file.Hash is not null && FileRecords.Of(table).GetValueOrDefault(file.Name)?.Hash == file.Hash;

    /// <summary>The files with a new name and the content of one that is gone, by former name.</summary>
    public async Task<Dictionary<string, Delivery>> FindMovesAsync(IEnumerable<Delivery> files, CancellationToken ct)
    {
        var moves = new Dictionary<string, Delivery>();
        if (LoadOptions.Of(table).Duplicates == LoadPolicy.Allow) return moves;
        var byContent = _records.Values
            .SelectMany(record => new[] { record.Hash, record.ChangedHash }, (record, hash) => record with { Hash = hash })
            .ToLookup(version => version.ContentKey(), version => _records[version.Name]);
        var pairs = files.Where(file => file.Hash is not null && _records.GetValueOrDefault(file.Name)?.IsSkipped() != false)
            .SelectMany(file => byContent[FileRecord.ContentKeyOf(file.Name, file.Hash!)], (file, old) => (New: file, Old: old)).ToList();
        var candidates = pairs.Select(pair => pair.Old).Distinct().ToList();
        var areGone = await Concurrent.SelectAsync(candidates, isGone, ct);
        var gone = candidates.Where((_, i) => areGone[i]).ToHashSet();
        var moved = new HashSet<string>();
        foreach (var (file, old) in pairs.Where(pair => gone.Contains(pair.Old)))
        {
            var isInPlace = table.Files.ContainsKey((DeltaPath.FromObject(table.Dataset, $"{table.Dataset}/{old.Name}"), null));
            if ((file.IsParquet || !isInPlace) && !moves.ContainsKey(old.Name) && moved.Add(file.Name)) moves[old.Name] = file;
        }

        return moves;
    }

    /// <summary>The records of moved files under their new names.</summary>
    public IEnumerable<FileRecord> RecordsOf(Dictionary<string, Delivery> moves) => moves.Select(move =>
        _records[move.Key] with { Name = move.Value.Name, Notes = $"Moved from '{_records[move.Key].ShownName()}'." });
}
