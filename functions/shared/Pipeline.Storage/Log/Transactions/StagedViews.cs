using System.Text.Json;
using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>A staged view is a commit that says that its name has no table, and holds the definition. The COMMIT writes its file.</summary>
internal sealed class StagedViews(IObjectStore store, DeltaLog log)
{
    /// <summary>The mark that stages a view.</summary>
    public static DeletionMark MarkOf(ViewDefinition view) =>
        new(DeletionScope.Table) { View = JsonSerializer.Serialize(view, JsonSerializerOptions.Web) };

    /// <summary>The view of a staged mark; null if it has none.</summary>
    public static ViewDefinition? Of(DeletionMark mark) =>
        mark.View is { } json ? JsonSerializer.Deserialize<ViewDefinition>(json, JsonSerializerOptions.Web) : null;

    /// <summary>The value of <see cref="StagedTable.View"/>.</summary>
    public async Task<string?> VersionOfAsync(string name, CancellationToken ct) =>
        (await store.FindAsync(DatasetFolders.Container, DatasetFolders.ViewOf(name), ct))?.ETag;

    /// <summary>Deletes the view that had a reserved name, if any.</summary>
    public Task DeleteReplacedAsync(StagedTable table, CancellationToken ct) => table.View is { } etag
        ? store.DeleteIfMatchAsync(DatasetFolders.Container, DatasetFolders.ViewOf(table.Name), etag, ct) : Task.CompletedTask;

    /// <summary>Writes or deletes the file of a view, if a commit does that. Returns false if the name's lock is gone.</summary>
    public async Task<bool> TryPublishAsync(SquashedCommit commit, DeltaSnapshot locked, CancellationToken ct)
    {
        var path = DatasetFolders.ViewOf(locked.Dataset);
        var head = await log.FindHeadAsync(locked.Dataset, ct);
        if (head?.Version != locked.Version || head.Metadata.Id != locked.Metadata.Id) return false;
        if (commit.View is not { } view)
        {
            if (commit.Drops) await DeleteReplacedAsync(commit.Table, ct);
            return true;
        }

        // If the condition fails, another reader has published the view, or a statement after the COMMIT's check has replaced it.
        await store.TryWriteJsonAsync(DatasetFolders.Container, path, view, WriteCondition.IfUnchanged(commit.Table.View), ct);

        return true;
    }
}
