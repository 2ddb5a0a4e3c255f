using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Decides whether a user who is no operator may drop, rename or bring back a table. Nothing that they do is final.</summary>
internal sealed class Ownership(DatasetCatalog datasets, TableCommitter tables)
{
    /// <summary>Checks that the user may drop or rename a relation.</summary>
    /// <exception cref="SpecException">They may not.</exception>
    public async Task EnsureMayRemoveAsync(Relation relation, CancellationToken ct)
    {
        if (SchemaNames.IsTemporary(relation.Name) || await AccessContext.FindUserAsync(ct) is not { IsOperator: false }) return;
        if (await FindObstacleAsync(relation, ct) is { } obstacle)
            await Operators.EnsureAsync($"Dropping or renaming '{relation.Name}' needs the operator role. {obstacle}", ct);
    }

    /// <summary>Checks that the user may bring back what was dropped. Its name may have been another's since.</summary>
    /// <exception cref="SpecException">They may not.</exception>
    public async Task EnsureMayUndropAsync(DroppedEntry entry, string name, CancellationToken ct)
    {
        if (await datasets.Access.IdentifyAsync(ct) is not { IsOperator: false } user) return;
        var wasTheirs = user.ActsAs(entry.Owner) || user.Is(entry.DroppedBy);
        if (!wasTheirs || !await datasets.Access.ManagesAsync(DataUse.Dataset(name), ct, creator: user.Name))
            await Operators.EnsureAsync($"Only its owner, the user who dropped it and operators may bring back '{name}'.", ct);
        await EnsureHasNoPseudonymsAsync(name, ct);
    }

    /// <summary>Checks that the user may give a table a free name.</summary>
    public async Task EnsureMayRenameToAsync(string name, CancellationToken ct)
    {
        await datasets.Access.EnsureMayTakeNameAsync(DataUse.Dataset(name), ct);
        await EnsureHasNoPseudonymsAsync(name, ct);
    }

    // Files that are copied there keep their real values.
    private async Task EnsureHasNoPseudonymsAsync(string name, CancellationToken ct)
    {
        if (await datasets.Relations.HasPseudonymsAsync(name, ct))
            await Operators.EnsureAsync($"'{name}' has pseudonymised columns, so moving a table there needs the operator role.", ct);
    }

    private async Task<string?> FindObstacleAsync(Relation relation, CancellationToken ct)
    {
        if (!await datasets.Access.ManagesAsync(DataUse.Dataset(relation.Name), ct)) return "You neither own it nor have ALL on it.";
        if (relation.View?.Stream is not null) return "It is part of a stream.";
        if (relation is StoredDefinition) return null;
        if (relation.Table is not { } table) return "It is a folder without a log.";
        // The next rows under that name would escape what an operator has set. A derived table gets its policy again.
        if ((await TableCopy.SettingsOfAsync(datasets.Store, table.Dataset, ct)).Count > 0)
            return "It has pseudonymised columns or a retention.";
        if (TableLineage.Of(table.Metadata).Sources.Count == 0
            && await datasets.Store.FindAsync(DatasetFolders.Container, $"{table.Dataset}/{DataUse.PolicyFile}", ct) is not null)
            return "It has a residency policy of its own.";
        return await tables.RecycleBin.FindLossAsync(table, ct);
    }
}
