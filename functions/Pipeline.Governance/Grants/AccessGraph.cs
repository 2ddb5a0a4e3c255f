using System.Collections.Concurrent;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>
/// The lineage for one decision, read node by node so that its cost does not depend on the number of tables. A table is closed
/// from the commit on that gives it rows of a closed source, so only the <see cref="LineageCache"/> may keep nodes for longer.
/// </summary>
internal sealed class AccessGraph(LineageDocuments documents, AccessRules rules, CancellationToken ct, AccessNodes? shared = null)
{
    private readonly ConcurrentDictionary<string, AccessNode> _current = shared?.Current ?? new();
    private readonly ConcurrentDictionary<SourceRef, AccessNode> _resolved = shared?.Resolved ?? new();
    private readonly RelationCatalog _relations = documents.Relations.ForStatement();

    /// <summary>Whether other decisions may have read some of its nodes.</summary>
    public bool IsShared => shared is not null;

    /// <summary>Reads the logs of a node's ancestors concurrently, before they are walked.</summary>
    public Task PrefetchAsync(AccessNode node) =>
        _relations.ResolveAsync([.. node.Ancestors.Where(name => !_current.ContainsKey(DataUse.Dataset(name)))], [], ct);

    /// <summary>What has a name now.</summary>
    public async Task<AccessNode> GetAsync(string subject) =>
        _current.GetValueOrDefault(subject) ?? _current.GetOrAdd(subject, await ReadAsync(subject));

    /// <summary>What an edge leads to, which may have been renamed or deleted since.</summary>
    public async Task<AccessNode> ResolveAsync(SourceRef source) =>
        _resolved.GetValueOrDefault(source) ?? _resolved.GetOrAdd(source, await FollowAsync(source));

    /// <summary>The schema that a dataset of a name is in.</summary>
    public async Task<AccessNode> SchemaOfAsync(string dataset)
    {
        var named = SchemaNames.PrefixOf(dataset) is { } prefix ? await SchemaAsync(prefix) : null;
        return named is not null && (!named.IsMissing || rules.On(named.Subject).IsClosed) ? named : await SchemaAsync(SchemaNames.Public);
    }

    /// <summary>A stored spec, which may quote all that has ever had one of its names.</summary>
    public AccessNode OfSpec(DataUse use) => OfUses(new AccessNode("specs/stored"), [use]) with { IsPrivate = IsPrivate(use) };

    private static Identity? IdentityOf(string? name) => name is null ? null : new Identity(name);

    private async Task<AccessNode> FollowAsync(SourceRef source)
    {
        var current = await GetAsync(source.Subject);
        if (source.Since == DateTimeOffset.MaxValue || (source.TableId is not null && source.TableId == current.TableId)) return current;
        var tombstone = await documents.Tombstones.FindAsync(source.Subject, ct);
        var named = source.TableId is null ? current : current with { Sources = [], IsPlainView = false };
        if (tombstone is null || tombstone.At < source.Since) return named;

        foreach (var name in tombstone.RenamedTo.Where(_ => source.TableId is not null))
        {
            if (await GetAsync(name) is var renamed && renamed.TableId == source.TableId) return renamed;
        }

        var successors = tombstone.RenamedTo.Select(name => source with { Subject = name });
        return named with { Sources = [.. named.Sources, .. tombstone.Sources, .. successors], IsPlainView = false };
    }

    private async Task<AccessNode> ReadAsync(string subject)
    {
        var node = new AccessNode(Securables.KeyOf(subject));
        try
        {
            return subject.Split('/', 2) switch
            {
                [DatasetFolders.Container, var name] when ConnectedName.Parse(name) is { } table =>
                    node with { Sources = await NearestAsync(await documents.ListExportedAsync(table, ct)) },
                [JobFiles.Container or JobFiles.Results, var id] => await JobAsync(node, id),
                [_, var name] when !ObjectName.IsSegment(name) => node with { IsMissing = true },
                [DatasetFolders.Container, var name] => await DatasetAsync(node, name),
                ["schemas", var name] => await SchemaAsync(name),
                [("models" or "streams") and var container, var name] => OfUses(node, await documents.ListUsesAsync(container, name, ct)),
                _ => node,
            };
        }
        catch (StorageException e) when (e is DeltaException or DamagedObjectException)
        {
            return node with { HasUnknownSources = true };
        }
    }

    private static AccessNode OfUses(AccessNode node, List<DataUse?> uses) => node with
    {
        IsMissing = uses.Count == 0,
        HasUnknownSources = uses.Contains(null),
        Creator = IdentityOf(uses.FirstOrDefault()?.Owner),
        Sources = [.. uses.OfType<DataUse>().SelectMany(use => use.Subjects.Concat(use.FormerSubjects)).Distinct()
            .Select(subject => new SourceRef(subject))],
    };

    private async Task<AccessNode> SchemaAsync(string name)
    {
        if (SchemaNames.IsPublic(name)) return new AccessNode(DataUse.Schema(SchemaNames.Public));
        if (_current.TryGetValue(DataUse.Schema(name), out var known)) return known;
        var stored = await new SchemaFiles(documents.Store).FindAsync(name, ct);
        var node = new AccessNode(DataUse.Schema(stored?.Name ?? name)) { IsMissing = stored is null, Creator = IdentityOf(stored?.Owner) };
        return _current.GetOrAdd(DataUse.Schema(name), node);
    }

    private async Task<AccessNode> DatasetAsync(AccessNode node, string name)
    {
        if (NameScope.Same(SchemaNames.PrefixOf(name) ?? "", SchemaNames.Information)) return node;
        if (RecycleBin.Contains(name)) return node with { IsPrivate = true, HasUnknownSources = true };
        node = await _relations.FindAsync(name, ct) switch
        {
            { Table: { } table } => await TableAsync(node, table),
            StoredDefinition { View: var view } => await ViewAsync(node, view),
            _ => node,
        };

        if (IsCopy(node.Subject)) return node with { IsPrivate = true, Creator = IdentityOf(rules.Copies[node.Subject]) };
        if (SchemaNames.IsTemporary(name)) return node with { IsPrivate = rules.HasGrants && node.Creator is not null };
        return node with { Schema = await SchemaOfAsync(name) };
    }

    private async Task<AccessNode> TableAsync(AccessNode node, DeltaSnapshot table)
    {
        var id = TableLineage.IdOf(table.Metadata);
        var stored = TableLineage.Of(table.Metadata).Sources;
        // Earlier versions stored no lineage in their commits.
        var named = (ViewState.Of(table)?.Sources ?? []).Select(source => DataUse.Dataset(source.Dataset))
            .Concat(rules.SourcesFromJobs?.GetValueOrDefault(id) ?? [])
            .Except(stored.Where(source => source.Via is null).Select(source => source.Name));
        return node with
        {
            TableId = id,
            Ancestors = [.. DataUse.Datasets(stored.Select(source => source.Name)).Distinct()],
            Creator = IdentityOf(TableRules.CreatorOf(table)),
            Sources = [.. await NearestAsync(stored), .. named.Select(subject => new SourceRef(subject))],
        };
    }

    private async Task<AccessNode> ViewAsync(AccessNode node, ViewDefinition view)
    {
        var sources = new List<SourceRef>();
        foreach (var source in view.Tables.Values.Distinct())
        {
            try
            {
                var stored = await _relations.Names.ResolveAsync(source, ct);
                sources.Add(SourceRef.Current(DataUse.Dataset(stored ?? source)));
            }
            catch (AmbiguousNameException)
            {
                return node with { HasUnknownSources = true };
            }
        }

        return node with { IsPlainView = true, Creator = view.Creator, Sources = sources };
    }

    // The direct sources, and the sources of those that have left neither a table nor a tombstone.
    private async Task<List<SourceRef>> NearestAsync(IReadOnlyList<DataSource> sources)
    {
        var byVia = sources.ToLookup(source => source.Via);
        var traceable = new HashSet<string?>();
        foreach (var source in byVia[null].Where(source => source.Id is not null && byVia.Contains(source.Id)))
        {
            var name = Securables.Of(source.Name)!.Name;
            var table = ObjectName.IsSegment(name) ? (await _relations.FindAsync(name, ct)).Table : await documents.Log.FindAsync(name, ct);
            var exists = table is not null && TableLineage.IdOf(table.Metadata) == source.Id;
            if (exists || await documents.Tombstones.FindAsync(source.Name, ct) is not null) traceable.Add(source.Id);
        }

        return [.. sources.Where(source => !traceable.Contains(source.Via)).Select(SourceRef.Of).Distinct()];
    }

    // A job's spec, result, errors and log may quote all that it reads and writes.
    private async Task<AccessNode> JobAsync(AccessNode node, string id)
    {
        if (await documents.FindJobAsync(id, ct) is not var (use, submission))
            return node with { IsMissing = true, HasUnknownSources = true };
        if (use is null) return node with { HasUnknownSources = true };
        var owner = submission?.Owner;
        return node with
        {
            Creator = owner,
            // Others cannot see the sources that its transaction has given its tables.
            IsPrivate = IsPrivate(use) || (rules.HasGrants && TransactionScope.IsJob(id)),
            Sources = [.. use.Subjects.Where(subject => subject != DataUse.Result(id)).Select(subject => new SourceRef(
                subject, Since: submission?.At ?? default, ReadBy: submission?.Hidden.Contains(subject) == true ? owner!.Name : null))],
        };
    }

    private bool IsPrivate(DataUse use) => use.Subjects.Except(use.ViewSources).Any(IsCopy) || (rules.HasGrants && use.IsPrivate);

    private bool IsCopy(string subject) => rules.Copies.ContainsKey(subject) && !rules.On(subject).IsClosed;
}
