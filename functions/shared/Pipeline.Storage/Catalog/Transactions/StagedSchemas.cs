using Pipeline.Sql;

namespace Pipeline.Storage;

/// <summary>
/// Commits the staged changes of schemas and of their types. Schemas are stored apart from the logs, so a new one precedes the decision,
/// and all else follows the new versions. No table is ever without its schema, and a crash between leaves at most an empty one.
/// </summary>
internal sealed class StagedSchemas(DatasetCatalog catalog, TransactionRecord record)
{
    // One for each schema, from before the transaction to its end.
    private readonly List<StagedSchema> _changes =
    [
        .. record.Schemas.GroupBy(one => one.Name, StringComparer.OrdinalIgnoreCase)
            .Select(same => same.First() with { After = same.Last().After }).Where(one => one.Before != one.After),
    ];

    /// <exception cref="StorageException">Another session has created or dropped one of the schemas, or a table in it.</exception>
    public async Task CheckAsync(CancellationToken ct)
    {
        foreach (var (_, name, before, after) in _changes.Where(one => !SchemaNames.IsPublic(one.Name)))
        {
            var now = await catalog.Schemas.FindAsync(name, ct);
            var isSame = now is null ? before is null || after is null : now.Owner == (before ?? after)!.Owner;
            // A dropped schema must be empty, and a new owner would have ALL on the tables of others.
            var needsNoOthers = after is null || (after.Owner is not null && after.Owner != now?.Owner);
            if (!isSame || (needsNoOthers && await HasOtherMembersAsync(name, ct))) throw TransactionStore.Conflict(name);
        }
    }

    /// <summary>Creates the new schemas.</summary>
    public async Task CreateAsync(CancellationToken ct)
    {
        foreach (var (_, name, before, after) in _changes)
        {
            if (before is null) await catalog.Schemas.CreateAsync(new StoredSchema(name) { Owner = after!.Owner }, ct);
        }
    }

    /// <summary>Makes the other changes. It may run twice.</summary>
    public async Task ApplyAsync(CancellationToken ct)
    {
        foreach (var (_, name, before, after) in _changes)
        {
            if (after is null) await catalog.Schemas.DeleteAsync(name, ct);
            else if (SchemaNames.IsPublic(name) || await catalog.Schemas.FindAsync(name, ct) is not null)
                await catalog.Schemas.ChangeAsync(name, now => Merge(now, before ?? new(name) { Owner = after.Owner }, after), ct);
        }
    }

    // What others have changed meanwhile stays, unless the transaction has changed it too.
    private static StoredSchema Merge(StoredSchema now, StoredSchema before, StoredSchema after)
    {
        var (had, has) = (before.Types ?? [], after.Types ?? []);
        var types = (now.Types ?? []).RemoveRange(had.Keys.Except(has.Keys)).SetItems(has.Except(had));
        return new StoredSchema(after.Name, after.Comment == before.Comment ? now.Comment : after.Comment)
        {
            Owner = after.Owner == before.Owner ? now.Owner : after.Owner,
            Types = types.IsEmpty ? null : types,
        };
    }

    private async Task<bool> HasOtherMembersAsync(string schema, CancellationToken ct)
    {
        var names = (await catalog.Relations.ListNamesAsync("", ct))
            .FindAll(name => SqlNames.Same(SchemaNames.PrefixOf(name) ?? "", schema) && record.Find(name) is null);
        return await catalog.Relations.ListAsync(names, ct) is not [];
    }
}
