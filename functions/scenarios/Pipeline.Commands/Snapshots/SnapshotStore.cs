using System.Collections.Concurrent;
using System.Text;
using System.Text.RegularExpressions;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>
/// Stores manifests and chunks under their checksums. A snapshot is named <c>AREA/SHA256</c>. The area is the shared one or a user's own,
/// and grants treat it as a dataset of that name.
/// </summary>
internal sealed partial class SnapshotStore(IObjectStore store)
{
    public const string SharedArea = "command-files";
    public const string Manifests = $"{JobFiles.Snapshots}/manifests/";
    public const string Chunks = $"{JobFiles.Snapshots}/chunks/";
    public const string Advice = "Submit the job from its folder again.";

    /// <summary>The caller's own area.</summary>
    public static string PrivateArea => $"{SharedArea}-{Manifest.Hash(Encoding.UTF8.GetBytes(Caller.Current?.Name ?? ""))[..16]}";

    public static string AreaOf(string snapshot) => snapshot.Split('/')[0];

    /// <summary>Whether an input of a job stands for an area.</summary>
    public static bool IsArea(string subject) => subject.StartsWith(DataUse.Dataset(SharedArea), StringComparison.Ordinal);

    public static string ChunkPath(string area, string hash) => $"{Chunks}{area}/{hash}";

    /// <summary>The names of snapshots in a text.</summary>
    public static IEnumerable<string> NamesIn(string text) => Name().Matches(text).Select(match => match.Value);

    /// <summary>Stores a manifest, or renews it. It comes before its chunks, so that none of them expires meanwhile.</summary>
    public async Task<SnapshotReceipt> AddAsync(string area, ReadOnlyMemory<byte> json, CancellationToken ct)
    {
        var chunks = Manifest.Parse(json.Span).Files.SelectMany(file => file.Chunks).Distinct();
        var name = $"{area}/{Manifest.Hash(json.Span)}";
        await store.WriteIdenticalAsync(JobFiles.Container, Manifests + name, new MemoryStream(json.ToArray()), ct);
        var missing = new ConcurrentBag<string>();
        await Parallel.ForEachAsync(chunks, CommandFiles.Concurrently(ct), async (hash, token) =>
        {
            if (await store.FindAsync(JobFiles.Container, ChunkPath(area, hash), token) is null)
                missing.Add(hash);
        });
        return new SnapshotReceipt(name, [.. missing]);
    }

    public Task AddChunkAsync(string area, ReadOnlyMemory<byte> content, CancellationToken ct) =>
        store.CommitAsync(JobFiles.Container, ChunkPath(area, Manifest.Hash(content.Span)), new MemoryStream(content.ToArray()), ct);

    /// <exception cref="SpecException">There is none.</exception>
    public async Task<Manifest> ReadAsync(string snapshot, CancellationToken ct) =>
        await store.TryReadAllAsync(JobFiles.Container, Manifests + snapshot, ct) is { } json
            ? Manifest.Parse(json)
            : throw new SpecException("/snapshot", $"The job's local files have expired. {Advice}");

    /// <summary>The files, folders and links of a snapshot.</summary>
    public async Task<List<InputFile>> ListAsync(string snapshot, CancellationToken ct)
    {
        var manifest = await ReadAsync(snapshot, ct);
        return
        [
            .. manifest.Files.Select(file => new InputFile(file.Path, null, file.Offset, file.Length)
            {
                Chunks = file.Chunks,
                Checksum = file.Checksum,
                Modified = file.Modified,
                Mode = file.Mode,
            }),
            .. manifest.Folders.Select(path => new InputFile(path, null, 0, 0) { Checksum = "" }),
            .. manifest.Links.Select(link => new InputFile(link.Key, null, 0, 0) { Link = link.Value, Checksum = link.Value }),
        ];
    }

    [GeneratedRegex("command-files(-[0-9a-f]{16})?/[0-9a-f]{64}")]
    private static partial Regex Name();
}
