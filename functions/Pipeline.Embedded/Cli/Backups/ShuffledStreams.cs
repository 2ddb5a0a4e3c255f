using Pipeline.Storage;
using Pipeline.Streams;

namespace Pipeline.Embedded.Cli.Backups;

/// <summary>
/// The streams whose state depends on the shuffle hub. If that hub is not restored with them, it has messages from after the backup, which
/// they would take for their own.
/// </summary>
internal static class ShuffledStreams
{
    /// <summary>Pauses those that run.</summary>
    /// <returns>Their names.</returns>
    public static async Task<List<string>> PauseAsync(IObjectStore store, CancellationToken ct)
    {
        var (definitions, paused) = (new DefinitionStore(store), new List<string>());
        foreach (var stream in (await definitions.ReadAllAsync(ct)).Definitions)
        {
            if (stream is not { ShufflePartitions: > 0, Status: StreamStatus.Running }) continue;
            var etag = (await definitions.FindAsync(stream.Name, ct))?.ETag;
            await definitions.WriteAsync(stream with { Status = StreamStatus.Paused }, etag, ct);
            paused.Add(stream.Name);
        }

        return paused;
    }
}
