using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Saves the <see cref="ReadChecks"/> of all tables, before the commits of their sources expire. It runs once a day.</summary>
internal sealed class ReadMaintenance(DatasetCatalog datasets, TimeProvider time)
{
    // A document that no run has renewed for so long belongs to no table.
    private static readonly TimeSpan s_retention = TimeSpan.FromDays(35);

    public async Task RunAsync(NameCursor cursor, CancellationToken ct)
    {
        await cursor.ForEachAsync(await datasets.Relations.ListNamesAsync("", ct), name => SaveAsync(name, ct), ct);
        if (!cursor.IsAtEnd) return;
        await foreach (var saved in datasets.Store.ListAsync(ReadChecks.Container, ReadChecks.Folder, ct))
        {
            if (time.GetUtcNow() - saved.LastModified > s_retention) await datasets.Store.DeleteAsync(saved.Container, saved.Path, ct);
        }
    }

    private async Task SaveAsync(string name, CancellationToken ct)
    {
        var catalog = datasets.OfApp().ForStatement();
        try
        {
            if ((await catalog.Relations.FindAsync(name, ct)).Table is { } table) await new ReadChecks(catalog, table).SaveAsync(ct);
        }
        catch (StorageException e) when (!e.IsTransient)
        {
            // The table's health reports that it or a source cannot be read.
        }
    }
}
