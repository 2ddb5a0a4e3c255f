using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>The receipts of COPY INTO: the ETag of each file that it has handled. They are hashes, as a path may name a person.</summary>
/// <remarks>
/// While a file has a record with an exact hash, its position is a cache that spares reading the file. Only for other files does the
/// position decide: those of releases before 1.5 and of pseudonymised tables, and those beyond the limit of <see cref="FileRecords"/>.
/// </remarks>
internal static class FilePositions
{
    private const string MovedSuffix = ".moved";

    /// <summary>A file is the same through any folder or glob of its connection.</summary>
    public static ReadPosition Of(ObjectInfo file, DeltaSnapshot? log) =>
        new(IdOf(file), ReadPosition.Stored(log, IdOf(file)), VersionOf(file));

    /// <summary>Marks the names whose records have gone to another name. Their files would otherwise seem to have had none.</summary>
    public static IEnumerable<ReadPosition> MarksOfMoves(IEnumerable<string> formerNames, DeltaSnapshot? log) =>
        IdsOf(formerNames).Select(id => id + MovedSuffix).Where(id => ReadPosition.Stored(log, id) == ReadPosition.None)
            .Select(id => new ReadPosition(id, ReadPosition.None, To: 0));

    /// <summary>The new files that seem to be moved ones without a record, each with a description of that one.</summary>
    /// <param name="store">The app's own store, as a former file may lie beside those that the job has named.</param>
    /// <param name="log">The table.</param>
    /// <param name="listing">The files that the job has named.</param>
    /// <param name="files">The new ones among them.</param>
    /// <param name="ct">Cancels the requests.</param>
    public static async Task<List<(ObjectInfo File, string Former)>> FindUnrecordedMovesAsync(
        IObjectStore store, DeltaSnapshot log, FileListing listing, List<ObjectInfo> files, CancellationToken ct)
    {
        if (files.Count == 0) return [];
        var positions = log.Transactions.Values
            .Where(one => one.AppId.StartsWith(ReadPosition.FilePrefix, StringComparison.Ordinal) && one.Version != ReadPosition.None)
            .ToDictionary(one => one.AppId, one => one.Version);
        var recorded = IdsOf(FileRecords.Of(log).Values.Where(file => file.Hash is not null).Select(file => file.Name));
        var moved = positions.Keys.Where(id => id.EndsWith(MovedSuffix, StringComparison.Ordinal))
            .SelectMany(mark => (string[])[mark, mark[..^MovedSuffix.Length]]).ToList();
        foreach (var id in listing.Files.Select(IdOf).Concat(recorded).Concat(moved)) positions.Remove(id);

        var unrecorded = new UnrecordedFiles(store, positions);
        var moves = new List<(ObjectInfo, string)>();
        foreach (var file in positions.Count > 0 ? files : [])
        {
            var (connection, path) = ConnectedStore.FileOf(file.Path);
            var former = FormerPaths.Of(path).Where(one => one.StartsWith(listing.Folder.Below("").Table, StringComparison.Ordinal))
                .FirstOrDefault(one => positions.ContainsKey(IdOf(connection, one)));
            if (former is not null) moves.Add((file, $"'{former}'"));
            else if (await unrecorded.MayIncludeAsync(file, ct)) moves.Add((file, "a file with the same size and ETag"));
        }

        return moves;
    }

    private static long VersionOf(ObjectInfo file) => PositionOwner.Hash($"{file.ETag.Trim('"')} {SqlText.Number(file.Length)}");

    // Only the record of a file behind a connection has a colon in its name.
    private static IEnumerable<string> IdsOf(IEnumerable<string> recordNames) =>
        recordNames.Select(name => name.Split(':', 2)).Where(name => name.Length == 2).Select(name => IdOf(name[0], name[1]));

    private static string IdOf(ObjectInfo file)
    {
        var (connection, path) = ConnectedStore.FileOf(file.Path);
        return IdOf(connection, path);
    }

    private static string IdOf(string connection, string path) =>
        ReadPosition.FilePrefix + Fingerprint.Of(connection.ToLowerInvariant(), path);

    /// <summary>The loaded files of which only the position is known, with their versions by their ids.</summary>
    private sealed class UnrecordedFiles(IObjectStore store, Dictionary<string, long> versions)
    {
        private readonly ILookup<long, string> _idsByVersion = versions.ToLookup(one => one.Value, one => one.Key);
        private readonly Dictionary<ObjectInfo, string> _hashes = [];
        private Dictionary<string, ObjectInfo>? _present;

        // In a directory, all files of one size that were written at one time have the same ETag. So content decides where it can.
        public async Task<bool> MayIncludeAsync(ObjectInfo file, CancellationToken ct)
        {
            foreach (var id in _idsByVersion[VersionOf(file)])
            {
                _present ??= await store.ListAsync(file.Container, $"{file.Path.Split('/')[0]}/", ct)
                    .Where(other => versions.ContainsKey(IdOf(other))).ToDictionaryAsync(IdOf, cancellationToken: ct);
                if (!_present.TryGetValue(id, out var twin) || VersionOf(twin) != VersionOf(file)) return true;
                if (await HashAsync(twin, ct) == await HashAsync(file, ct)) return true;
            }

            return false;
        }

        private async Task<string> HashAsync(ObjectInfo file, CancellationToken ct) =>
            _hashes.GetValueOrDefault(file) ?? (_hashes[file] = await BlockHash.OfRangeAsync(
                (offset, block) => store.ReadRangeAsync(file.Container, file.Path, offset, block, file.ETag, ct), 0, file.Length));
    }
}
