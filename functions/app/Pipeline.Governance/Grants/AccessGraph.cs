using System.Collections.Concurrent;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>
/// The lineage for one decision, read node by node so that its cost does not depend on the number of tables. A table is closed
/// from the commit on that gives it rows of a closed source, so only the <see cref="LineageCache"/> may keep nodes for longer.
/// </summary>
internal sealed class AccessGraph(
    LineageDocuments documents, DeltaLog log, AccessRules rules, CancellationToken ct, AccessNodes? shared = null)
{
    private readonly ConcurrentDictionary<string, AccessNode> _current = shared?.Current ?? new();
    private readonly ConcurrentDictionary<SourceRef, AccessNode> _resolved = shared?.Resolved ?? new();

    /// <summary>The catalog, which looks up each name once.</summary>
    public RelationCatalog Relations { get; private init; } = new RelationCatalog(documents.Store, log).ForStatement();

    /// <summary>Whether other decisions may have read some of its nodes.</summary>
    public bool IsShared => shared is not null;

    public PinnedVersions Pinned => field ??= new PinnedVersions(Relations, log, ct);

    private IReadOnlyList<AccessNode> Overrides { get; init; } = [];

    /// <summary>Reads the logs of a node's ancestors concurrently, before they are walked.</summary>
    public Task PrefetchAsync(AccessNode node) =>
        Relations.ResolveAsync([.. node.Ancestors.Where(name => !_current.ContainsKey(DataUse.Dataset(name)))], [], ct);

    /// <summary>The graph under other rules, and with some nodes in place of the stored ones.</summary>
    public AccessGraph With(AccessRules other, IEnumerable<AccessNode> nodes)
    {
        var graph = new AccessGraph(documents, log, other, ct) { Relations = Relations, Overrides = [.. Overrides, .. nodes] };
        foreach (var node in graph.Overrides) graph._current[node.Subject] = node;
        return graph;
    }

    /// <summary>The graph in which a version of a table is the latest.</summary>
    public async Task<AccessGraph> AtAsync(DatasetSnapshot version, Succession? succession)
    {
        var latest = await GetAllVersionsAsync(DataUse.Dataset(version.Name));
        if (succession is null && latest.Lineage == version.Metadata!.Configuration.GetValueOrDefault(TableLineage.Setting)) return this;
        var past = await WithLineageAsync(latest, version.Metadata!);
        var owners = latest.Sources.Where(edge => edge.Move is not null && edge.EndedAt > TableLineage.Of(version.Metadata).Revision)
            .Select(edge => edge with { EndedAt = null });
        return With(rules, [past with { Sources = [.. past.Sources, .. owners], Succession = succession, IsPlainView = false }]);
    }

    /// <summary>What has a name now.</summary>
    public Task<AccessNode> GetAsync(string subject) => ResolveAsync(SourceRef.Current(subject));

    /// <summary>What has a name now, with the sources of all its versions.</summary>
    public async Task<AccessNode> GetAllVersionsAsync(string subject) =>
        _current.GetValueOrDefault(subject) ?? _current.GetOrAdd(subject, await ReadAsync(subject));

    /// <summary>What an edge leads to, which may have been renamed or deleted since.</summary>
    public async Task<AccessNode> ResolveAsync(SourceRef source) =>
        _resolved.GetValueOrDefault(source) ?? _resolved.GetOrAdd(source, await FollowAsync(source));

    /// <summary>Whether a table still had the version that a copy was made from when a grant on it began.</summary>
    public async Task<bool> WasGrantedAsCopiedAsync(AccessNode table, DataSource copy, DateTimeOffset grantedAt)
    {
        if (table.TableId is not null && (copy.Id ?? table.TableId) == table.TableId)
        {
            if (copy.ReadAt >= table.CommittedAt) return true;
            if ((await Relations.FindAsync(Securables.Of(table.Subject)!.Name, ct)).Table is { } latest
                && (await VersionSpan.FindAsync(log, latest, grantedAt, ct))?.Covers(copy, grantedAt) == true)
                return true;
        }

        foreach (var name in ((string[])[copy.Name, table.Subject]).Distinct())
        {
            if ((await documents.Tombstones.FindAsync(name, ct))?.Granted?.Any(span => span.Covers(copy, grantedAt)) == true) return true;
        }

        return false;
    }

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
        var current = await GetAllVersionsAsync(source.Subject);
        if (source.Move is { } move) return await FollowPredecessorAsync(source, move, current);
        if (source.Through is { } path && source.TableId == current.TableId && await IsUnchangedAsync(path, source.Subject))
        {
            var views = path.Names().Select(view => source.Versions.Within(SourceRef.Current(DataUse.Dataset(view))));
            return new AccessNode($"views/{path.Hash}") { Sources = [.. views] };
        }

        if (source.Since == DateTimeOffset.MaxValue || (source.TableId is not null && source.TableId == current.TableId))
            return Narrow(current, source);
        var tombstone = await documents.Tombstones.FindAsync(source.Subject, ct);
        var named = Narrow(source.TableId is null ? current : current with { Sources = [], Copied = [], IsPlainView = false }, source);
        if (tombstone is null || tombstone.At < source.Since) return named;

        foreach (var name in tombstone.RenamedTo.Where(_ => source.TableId is not null))
        {
            if (await GetAllVersionsAsync(name) is var renamed && renamed.TableId == source.TableId) return Narrow(renamed, source);
        }

        var stored = tombstone.Sources.Select(edge => edge.IsVersioned ? VersionScope.Latest.Within(edge) : edge);
        var deleted = source.Versions.Narrow(new AccessNode(source.Subject) { Sources = [.. stored] });
        var successors = tombstone.RenamedTo.Select(name => source with { Subject = name, RenamedFrom = named.ListedAs });
        // Any other reader lists these itself.
        var copied = tombstone.Sources.Where(edge => source.AnyVersionSince is not null && edge.EndedAt != 0)
            .Select(edge => new DataSource(edge.Subject, edge.TableId) { ReadAt = edge.ReadAt, Revision = edge.IsVersioned ? 0 : null });
        return named with
        {
            Sources = [.. named.Sources, .. deleted.Sources, .. successors],
            Copied = [.. named.Copied, .. copied],
            IsPlainView = false,
        };
    }

    // Only its own grants count here: its sources are in the lineage of the name that it has left.
    private async Task<AccessNode> FollowPredecessorAsync(SourceRef edge, TableMove move, AccessNode current)
    {
        var tombstone = await documents.Tombstones.FindAsync(edge.Subject, ct);
        var renamed = tombstone?.At >= move.At ? tombstone.RenamedTo.Where(name => name != DataUse.Dataset(move.From)) : [];
        List<SourceRef> later = [.. renamed.Select(name => edge with { Subject = name })];

        // Once it is gone, grants that nobody has touched leave the decision to the name that they were copied from.
        var grants = rules.On(edge.Subject);
        var addsNothing = current.TableId != edge.TableId && (!grants.IsClosed || grants.CopiedFrom == move.From)
            && current.Schema?.Subject == (await SchemaOfAsync(move.From)).Subject;
        var node = addsNothing ? new AccessNode($"former/{edge.Subject}") : current;
        return node with { Sources = later, Ancestors = [], Copied = [], IsPlainView = false, FormerSubject = DataUse.Dataset(move.From) };
    }

    // Its reader knows a table by the name that it had.
    private static AccessNode Narrow(AccessNode node, SourceRef edge)
    {
        var narrowed = edge.Versions.Narrow(node with { Subject = edge.Subject }) with
        {
            Subject = node.Subject,
            ListedAs = edge.RenamedFrom ?? edge.Subject,
            Copied = node.CommittedAt >= edge.AnyVersionSince
                ? [.. node.Copied.Where(source => source.EndedAt != 0).Select(source => source with { ReadAt = source.EarliestReadAt })]
                : [.. node.Copied.Where(source => source.EndedAt is null)],
        };
        // The spec and the result of another's job may have values that the table has lost since.
        if (edge.Versions != VersionScope.All || edge.QuotedAt is not { } at) return narrowed;
        return node.TableId is not null && node.CommittedAt < at ? narrowed : narrowed with { Succession = new(at) };
    }

    private async Task<bool> IsUnchangedAsync(ViewPath path, string subject) => path == await ViewPath.FindAsync(
        path.Names(), DataUse.Datasets([subject]).Single(),
        async name => await SubjectOfAsync(name) is { } stored ? (await GetAllVersionsAsync(stored)).View : null);

    // Null if the name fits several datasets.
    private async Task<string?> SubjectOfAsync(string name)
    {
        try
        {
            return DataUse.Dataset(await Relations.Names.ResolveAsync(name, ct) ?? name);
        }
        catch (AmbiguousNameException)
        {
            return null;
        }
    }

    private async Task<AccessNode> ReadAsync(string subject)
    {
        var node = new AccessNode(Securables.KeyOf(subject));
        try
        {
            return subject.Split('/', 2) switch
            {
                [DatasetFolders.Container, var name] when ConnectedName.Parse(name) is { } table =>
                    await WithSourcesAsync(node, await documents.ListExportedAsync(table, ct)),
                [JobFiles.Container or JobFiles.Results, var id] => await JobAsync(node, id),
                [_, var name] when !ObjectName.IsSegment(name) => node with { IsMissing = true },
                [DatasetFolders.Container, var name] => await DatasetAsync(node, name),
                ["schemas", var name] => await SchemaAsync(name),
                [("models" or "streams") and var container, var name] =>
                    OfUses(node, await documents.ListUsesAsync(container, name, ct), readsAsOwner: container == "models"),
                _ => node,
            };
        }
        catch (StorageException e) when (e is DeltaException or DamagedObjectException)
        {
            return node with { HasUnknownSources = true };
        }
    }

    private static AccessNode OfUses(AccessNode node, List<DataUse?> uses, bool readsAsOwner = false) => node with
    {
        IsMissing = uses.Count == 0,
        HasUnknownSources = uses.Contains(null),
        Creator = IdentityOf(uses.FirstOrDefault()?.Owner),
        Sources = [.. uses.OfType<DataUse>().SelectMany(use => use.Subjects.Concat(use.FormerSubjects)
            .Select(subject => new SourceRef(subject) { UsedBy = readsAsOwner ? use.Owner : null })).Distinct()],
        Copied = [.. uses.OfType<DataUse>().Where(use => use.ReadAt is not null)
            .SelectMany(use => use.Inputs.Select(input => new DataSource(input) { ReadAt = use.ReadAt }))],
    };

    private async Task<AccessNode> SchemaAsync(string name)
    {
        if (SchemaNames.IsPublic(name)) return new AccessNode(DataUse.Schema(SchemaNames.Public));
        if (_current.TryGetValue(DataUse.Schema(name), out var known)) return known;
        var stored = await new SchemaFiles(documents.Store, log).FindAsync(name, ct);
        var node = new AccessNode(DataUse.Schema(stored?.Name ?? name)) { IsMissing = stored is null, Creator = IdentityOf(stored?.Owner) };
        return _current.GetOrAdd(DataUse.Schema(name), node);
    }

    private async Task<AccessNode> DatasetAsync(AccessNode node, string name)
    {
        if (SqlNames.Same(SchemaNames.PrefixOf(name) ?? "", SchemaNames.Information)) return node;
        if (DroppedNames.Contains(name)) return node with { IsPrivate = true, HasUnknownSources = true };
        node = await Relations.FindAsync(name, ct) switch
        {
            { Table: { } table } => await TableAsync(node, table),
            StoredDefinition { View: var view } => await ViewAsync(node, view),
            MissingRelation => node with { IsMissing = true },
            _ => node,
        };

        if (IsCopy(node.Subject)) return node with { IsPrivate = true, Creator = IdentityOf(rules.Copies[node.Subject]) };
        if (SchemaNames.IsTemporary(name)) return node with { IsPrivate = rules.HasGrants && node.Creator is not null };
        return node with { Schema = await SchemaOfAsync(name) };
    }

    private async Task<AccessNode> TableAsync(AccessNode node, DeltaSnapshot table)
    {
        node = await WithLineageAsync(node, table.Metadata);
        // Earlier versions stored no lineage in their commits.
        var named = (ViewState.Of(table)?.Sources ?? []).Select(source => DataUse.Dataset(source.Dataset))
            .Except(node.Sources.Where(source => source.EndedAt is null).Select(source => source.Subject));
        return node with
        {
            Creator = IdentityOf(TableRules.CreatorOf(table)),
            OpenPrivilege = TableRules.IsEnabled(table, TableRules.WritesNeedGrant) ? Privilege.Select : Privilege.Modify,
            CommittedAt = table.CommittedAt,
            Sources = [.. node.Sources, .. named.Select(subject => new SourceRef(subject))],
        };
    }

    private async Task<AccessNode> WithLineageAsync(AccessNode node, DeltaMetadata table)
    {
        var id = TableLineage.IdOf(table);
        var lineage = TableLineage.Of(table);
        var stored = lineage.Sources;
        var ofJobs = (rules.SourcesFromJobs?.GetValueOrDefault(id) ?? [])
            .Except(stored.Where(source => source is { Via: null, EndedAt: null }).Select(source => source.Name));
        node = await WithSourcesAsync(node, stored);
        return node with
        {
            TableId = id,
            Lineage = table.Configuration.GetValueOrDefault(TableLineage.Setting),
            Ancestors = [.. DataUse.Datasets(stored.Where(source => source.EndedAt is null).Select(source => source.Name)).Distinct()],
            Sources =
            [
                .. node.Sources, .. ofJobs.Select(subject => new SourceRef(subject)),
                .. (lineage.Predecessors ?? []).Select(SourceRef.Of),
            ],
        };
    }

    private async Task<AccessNode> WithSourcesAsync(AccessNode node, IReadOnlyList<DataSource> sources) =>
        node with { Sources = await NearestAsync(sources), Copied = sources };

    private async Task<AccessNode> ViewAsync(AccessNode node, ViewDefinition view)
    {
        var sources = new List<SourceRef>();
        foreach (var source in view.Tables.Values.Distinct())
        {
            if (await SubjectOfAsync(source) is not { } subject) return node with { HasUnknownSources = true };
            sources.Add(SourceRef.Current(subject));
        }

        return node with { IsPlainView = true, View = view, Creator = view.Creator, Sources = sources };
    }

    // The direct sources, and the sources of those that have left neither a table nor a tombstone.
    private async Task<List<SourceRef>> NearestAsync(IReadOnlyList<DataSource> sources)
    {
        var byVia = sources.ToLookup(source => source.Via);
        var traceable = new HashSet<string?>();
        foreach (var source in byVia[null].Where(source => source.Id is not null && byVia.Contains(source.Id)))
        {
            var name = Securables.Of(source.Name)!.Name;
            var table = ObjectName.IsSegment(name) ? (await Relations.FindAsync(name, ct)).Table : await log.FindAsync(name, ct);
            var exists = table is not null && TableLineage.IdOf(table.Metadata) == source.Id;
            if (exists || await documents.Tombstones.FindAsync(source.Name, ct) is not null) traceable.Add(source.Id);
        }

        var listed = VersionScope.ListedIn(sources);
        return [.. sources.Where(source => !traceable.Contains(source.Via)).Select(source => SourceRef.Of(source, listed)).Distinct()];
    }

    // A job's spec, result, errors and log may quote all that it reads and writes.
    private async Task<AccessNode> JobAsync(AccessNode node, string id)
    {
        if (await documents.FindJobAsync(id, ct) is not var (use, submission, storedAt))
            return node with { IsMissing = true, HasUnknownSources = true };
        if (use is null) return node with { HasUnknownSources = true };
        var owner = submission?.Owner;
        var travelsInTime = use.TravelsInTime || (submission?.ViewsTravelInTime ?? use.ViewSources.Count > 0);
        return node with
        {
            Creator = owner,
            // Others cannot see the sources that its transaction has given its tables.
            IsPrivate = IsPrivate(use) || (rules.HasGrants && submission?.Transaction is not null),
            Sources = [.. use.Subjects.Where(subject => subject != DataUse.Result(id)).Select(EdgeTo)],
        };

        SourceRef EdgeTo(string subject) => new(subject, Since: submission?.At ?? default)
        {
            ReadBy = submission?.Hidden.Contains(subject) == true ? owner!.Name : null,
            UsedBy = owner?.Name,
            QuotedAt = Securables.Of(subject)?.Type != SecurableType.Table ? null
                : travelsInTime ? DateTimeOffset.MinValue : submission?.At ?? storedAt,
        };
    }

    private bool IsPrivate(DataUse use) => use.Subjects.Except(use.ViewSources).Any(IsCopy) || (rules.HasGrants && use.IsPrivate);

    private bool IsCopy(string subject) => rules.Copies.ContainsKey(subject) && !rules.On(subject).IsClosed;
}
