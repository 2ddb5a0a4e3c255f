using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Storage;

namespace Pipeline.Migrations;

/// <summary>Changes stored documents without knowing all their fields.</summary>
internal static class JsonEdits
{
    /// <summary>Edits a document, again if somebody writes it meanwhile. A corrupt one stays, for its reader to report.</summary>
    /// <param name="store">The store.</param>
    /// <param name="container">The container.</param>
    /// <param name="path">The document.</param>
    /// <param name="edit">Gets the document, or null if there is none. Returns what to write, or null for nothing.</param>
    /// <param name="ct">Cancels the requests.</param>
    public static async Task EditAsync(
        this IObjectStore store, string container, string path, Func<JsonObject?, JsonObject?> edit, CancellationToken ct)
    {
        try
        {
            while (await store.FindJsonAsync<JsonObject>(container, path, null, ct) is var found && edit(found?.Value) is { } edited)
            {
                var unchanged = found is { ETag: var etag } ? WriteCondition.IfMatch(etag) : WriteCondition.IfAbsent;
                var json = JsonSerializer.SerializeToUtf8Bytes(edited, StoredJson.Options);
                if (await store.TryWriteAsync(container, path, json, unchanged, ct) is not null) return;
            }
        }
        catch (DamagedObjectException)
        {
            // One such document must not keep the whole store closed.
        }
    }
}
