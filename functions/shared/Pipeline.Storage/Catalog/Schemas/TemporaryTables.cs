using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>Expires the temporary tables and views of sessions that ended without dropping them.</summary>
internal static class TemporaryTables
{
    /// <summary>How long they outlive the last write to any of their session.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromDays(7);

    /// <summary>Deletes those that are over.</summary>
    public static async Task ExpireAsync(IObjectStore store, DateTimeOffset now, CancellationToken ct)
    {
        var sessions = store.ListAsync(DatasetFolders.Container, SchemaNames.Temporary, ct)
            .Where(file => SchemaNames.IsTemporary(file.Path)).GroupBy(file => SchemaNames.PrefixOf(file.Path));
        await foreach (var files in sessions.Where(files => files.All(file => now - file.LastModified > Lifetime)))
            await TableDeletion.DeleteUnusedAsync(store, files, ct);
    }
}
