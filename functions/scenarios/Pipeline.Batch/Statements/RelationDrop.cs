using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Drops a table or a view. It may run twice, and a late attempt leaves alone what has got the name since.</summary>
internal sealed class RelationDrop(DatasetCatalog datasets, TableCommitter tables, DroppedRelation relation)
{
    private const int MaxCopies = 4;

    /// <summary>The run of the statement that names it; null if it goes with something else, so that it need only be gone.</summary>
    public string? Statement { get; init; }

    /// <summary>Whether it is deleted for good, with all that was dropped under its name.</summary>
    public bool Purges { get; init; }

    private string Name => relation.Name;

    private Action? OnHidden => Statement is null ? null : CommitTracker.MarkCommitted;

    /// <summary>Returns false if another statement has renamed, replaced or dropped the table first.</summary>
    public async Task<bool> TryRunAsync(CancellationToken ct)
    {
        if (!Purges) return await TryRetainAndDeleteAsync(ct);
        await tables.RecycleBin.PurgeAsync(Name, ct);
        return await tables.DeleteAsync(Name, IsMeant, ct, OnHidden, Statement) || await WasDroppedAsync(ct);
    }

    // In a transaction, the COMMIT retains it for UNDROP.
    private async Task<bool> TryRetainAndDeleteAsync(CancellationToken ct)
    {
        for (var attempt = 1; attempt <= MaxCopies; attempt++)
        {
            var found = tables.Staging is null ? await datasets.Relations.FindOrUnreadableAsync(Name, ct) : null;
            var (retained, warnings) = found is not null && DroppedRelation.Of(found) == relation
                ? await tables.RecycleBin.RetainAsync(found, ct, statement: Statement) : (null, []);
            var wasWritten = false;
            var isDeleted = await tables.DeleteAsync(Name, state =>
            {
                wasWritten = state.Table?.Metadata.Id == relation.TableId && state.Table?.Version > retained?.Version;
                return IsMeant(state) && !wasWritten;
            }, ct, OnHidden, Statement);
            if (isDeleted || (!wasWritten && await WasDroppedAsync(ct)))
            {
                ReadWarnings.Add(warnings);
                return true;
            }

            // UNDROP would bring the table back without those writes, or although it was not dropped.
            if (retained is not null) await tables.RecycleBin.DiscardAsync(retained, ct);
            if (!wasWritten) return false;
        }

        throw new StorageException($"Write conflict: '{Name}' is being written, so it was not dropped. Stop its writers, or add PURGE.")
        {
            Code = ErrorCodes.WriteConflict,
        };
    }

    private bool IsMeant(NameState state)
    {
        if (state is not NameState.Marked marked) return state.Table?.Metadata.Id == relation.TableId;
        var isOwn = datasets.Log.IsOwnReservation(state) || marked.Mark.Statement == Statement;
        return isOwn || Statement is null || relation.TableId is null;
    }

    // Whether what is gone counts as dropped by this statement. That is assumed if its log has gone with it.
    private async Task<bool> WasDroppedAsync(CancellationToken ct)
    {
        if (Statement is null) return true;
        if (tables.Staging is not null) return relation.TableId is null;
        return !await tables.Deletion.ContradictsDropAsync(Name, Statement, ct);
    }
}
