using System.Collections.Concurrent;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>
/// Remembers which blobs need nothing more, so that a folder with years of files costs one read, and not one for each receipt.
/// It holds hashes of names and versions, and drops those that were not asked for.
/// </summary>
internal sealed class ReceiptIndex(ArrivalState state, string name, HashSet<string> stored)
{
    private readonly ConcurrentDictionary<string, bool> _current = new(StringComparer.Ordinal);

    public static string NameOf(string dataset) => $"imports/{Fingerprint.Of(dataset)}";

    public static async Task<ReceiptIndex> ReadAsync(ArrivalState state, string name, CancellationToken ct) =>
        new(state, name, await state.ReadAsync<HashSet<string>>(name, ct) ?? []);

    /// <summary>Whether these versions of a blob and its receipt were added.</summary>
    public bool Contains(params ObjectInfo[] blobs)
    {
        var key = KeyOf(blobs);
        return stored.Contains(key) && (_current[key] = true);
    }

    public void Add(params ObjectInfo[] blobs) => _current[KeyOf(blobs)] = true;

    public Task SaveAsync(CancellationToken ct) =>
        stored.SetEquals(_current.Keys) ? Task.CompletedTask : state.WriteAsync(name, _current.Keys, ct);

    private static string KeyOf(ObjectInfo[] blobs) => Fingerprint.Of(blobs.Select(blob => $"{blob.Path} {blob.ETag}"));
}
