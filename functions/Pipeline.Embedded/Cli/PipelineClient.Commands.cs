using System.Text;
using System.Text.Json.Nodes;
using Pipeline.Commands;

namespace Pipeline.Embedded.Cli;

internal sealed partial class PipelineClient
{
    private const string SnapshotsPath = "api/command-files";

    public Task<SnapshotSettings> GetSnapshotSettingsAsync(CancellationToken ct) =>
        SendAsync(HttpMethod.Get, SnapshotsPath, null, CliJson.Default.SnapshotSettings, ct);

    public Task<SnapshotReceipt> AddSnapshotAsync(byte[] manifest, bool isPrivate, CancellationToken ct) =>
        SendAsync(HttpMethod.Post, AreaPath(isPrivate), new ByteArrayContent(manifest), CliJson.Default.SnapshotReceipt, ct);

    public Task AddSnapshotChunkAsync(byte[] chunk, bool isPrivate, CancellationToken ct) =>
        SendAsync(HttpMethod.Put, AreaPath(isPrivate), new ReadOnlyMemoryContent(chunk), ct);

    public Task<JsonObject> GetSpecAsync(string id, CancellationToken ct) => ExchangeAsync(HttpMethod.Get, $"{JobPath(id)}/spec", null,
        async (response, token) => JsonObject.Create(SpecJson.Parse(await response.Content.ReadAsByteArrayAsync(token)))!, ct);

    public Task<JobArchives> ListArchivesAsync(string id, CancellationToken ct) =>
        SendAsync(HttpMethod.Get, $"{JobPath(id)}/archives", null, CliJson.Default.JobArchives, ct);

    /// <summary>Downloads an archive, however long that takes.</summary>
    public Task SaveArchiveAsync(string id, string file, Stream target, CancellationToken ct) =>
        ExchangeAsync(HttpMethod.Get, $"{JobPath(id)}/archives/{Segment(file, "file name")}", null, async (response, _) =>
        {
            await response.Content.CopyToAsync(target, ct);
            return true;
        }, ct);

    public Task SendInputAsync(string id, int part, ReadOnlyMemory<byte> content, CancellationToken ct) =>
        SendAsync(HttpMethod.Put, $"{JobPath(id)}/stdin?part={part}", new ReadOnlyMemoryContent(content), ct);

    /// <summary>Deletes the batches that have been shown, and returns the next.</summary>
    public Task<OutputPage> TakeOutputAsync(string id, IEnumerable<string> shown, CancellationToken ct) => SendAsync(
        HttpMethod.Post, $"{JobPath(id)}/stdout", new ReadOnlyMemoryContent(Encoding.UTF8.GetBytes(string.Join('\n', shown))),
        CliJson.Default.OutputPage, ct);

    private static string AreaPath(bool isPrivate) => $"{SnapshotsPath}?private={(isPrivate ? 1 : 0)}";
}
