using System.Collections.Immutable;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>
/// Decides what one user may do. Reading an object takes SELECT on it and on every closed object in its lineage, unless each path to that
/// source leads through a grant that opens it, or through a granted view whose owner may read it.
/// </summary>
/// <param name="rules">The grants.</param>
/// <param name="graph">The lineage.</param>
/// <param name="signedIn">The user.</param>
/// <param name="refresh">Gives a view's owner with their current role.</param>
internal sealed class AccessCheck(AccessRules rules, AccessGraph graph, Identity signedIn, Func<Identity, Task<Identity>> refresh)
{
    private readonly Identity _user = rules.WithGroups(signedIn);

    public AccessRules Rules => rules;

    public AccessGraph Graph => graph;

    public Identity User => signedIn;

    // The views whose owners' rights are being checked. A table may have been filled from a view that reads it.
    private ImmutableHashSet<string> Within { get; init; } = [];

    /// <summary>The same for another user.</summary>
    public AccessCheck For(Identity user) => new(rules, graph, user, refresh);

    /// <summary>The same for another state of the app.</summary>
    public AccessCheck In(AccessRules otherRules, AccessGraph otherGraph) => new(otherRules, otherGraph, signedIn, refresh);

    public bool IsClosed(AccessNode node) =>
        rules.On(node.Subject).IsClosed || rules.On(node.Schema?.Subject).IsClosed || (node.HasUnknownSources && rules.HasGrants);

    public Identity? OwnerOf(AccessNode node) => rules.On(node.Subject).Owner ?? node.Creator;

    /// <summary>The user's privilege on an object, regardless of its sources.</summary>
    public Privilege PrivilegeOn(AccessNode node)
    {
        if (_user.IsOperator) return Privilege.All;
        if (node.HasUnknownSources && rules.HasGrants) return Privilege.None;
        if (node.Schema is { } schema && Owns(schema)) return Privilege.All;
        var ofSchema = rules.On(node.Schema?.Subject);
        var held = GrantsOn(node).ToList();
        // A user who is locked out of a schema is also locked out of what they have created in it.
        if (Owns(node) && (!ofSchema.IsClosed || held.Count > 0)) return Privilege.All;
        if (!IsClosed(node)) return node.OpenPrivilege;
        return held.Where(one => !(one.Since > node.Succession?.At)).Select(one => one.Privilege).DefaultIfEmpty().Max();
    }

    /// <summary>From which time on the user may read the versions of a table.</summary>
    public DateTimeOffset ReadableSince(AccessNode node) =>
        PrivilegeOn(node with { Succession = new(DateTimeOffset.MinValue) }) > Privilege.None ? DateTimeOffset.MinValue
            : GrantsOn(node).Select(one => one.Since).DefaultIfEmpty(DateTimeOffset.MaxValue).Min();

    public bool MaySeeGrantsOn(AccessNode node) => PrivilegeOn(node) >= (node.IsPrivate ? Privilege.All : Privilege.Select);

    /// <summary>Why the user lacks a privilege; null if they have it.</summary>
    public async Task<string?> FindDenialAsync(string subject, Privilege privilege)
    {
        if (_user.IsOperator) return null;
        var node = await graph.GetAsync(subject);
        if (node.IsPrivate && !Owns(node)) return $"Only its owner may use {Securables.Describe(subject)}.";
        if (PrivilegeOn(node) < privilege) return Lacks(privilege, node);
        if (!rules.HasGrants || await FindClosedSourceAsync(node) is not { } source) return null;
        if (PrivilegeOn(source) > Privilege.None)
        {
            return $"The view {Securables.Describe(source.Subject)} reads with the rights of its owner {OwnerOf(source)?.Name}, who may "
                + "not read its sources. Grant them SELECT, or change the owner with ALTER VIEW … OWNER TO.";
        }

        return $"There is data from {Securables.Describe(source.Subject)} in {Securables.Describe(subject)}. "
            + Lacks(Privilege.Select, source);
    }

    /// <summary>The same, and what a query would only find when it opens the earlier versions that views name.</summary>
    public async Task<string?> PredictDenialAsync(string subject, Privilege privilege)
    {
        if (await FindDenialAsync(subject, privilege) is { } denial) return denial;
        foreach (var (rows, succession) in await PinnedByAsync(subject))
        {
            var earlier = In(rules, await graph.AtAsync(rows, succession));
            if (await earlier.FindDenialAsync(subject, Privilege.Select) is { } ofVersion) return ofVersion;
        }

        return null;
    }

    /// <summary>The versions that a plain view reads by time travel, also through other views.</summary>
    public async Task<List<(DatasetSnapshot Rows, Succession? Succession)>> PinnedByAsync(string subject)
    {
        var versions = new List<(DatasetSnapshot, Succession?)>();
        foreach (var node in await WalkAsync([SourceRef.Current(subject)], OfView))
        {
            if (node.View is { Stream: null } view) versions.AddRange(await graph.Pinned.OfAsync(view));
        }

        return versions;
    }

    /// <summary>Why the user may not run a query or a job; null if they may.</summary>
    public async Task<string?> FindDenialAsync(DataUse use)
    {
        var behindViews = await BehindViewsAsync(use.Inputs.Except(use.ViewSources));
        var read = use.Inputs.Except(use.ViewSources.Where(behindViews.Contains)).Select(subject => (subject, Privilege.Select));
        var written = use.Outputs.Concat(use.WrittenConnections).Select(subject => (subject, Privilege.Modify));
        foreach (var (subject, privilege) in written.Concat(read))
        {
            if (await FindDenialAsync(subject, privilege) is { } denial) return denial;
        }

        var published = await ClosedAmongAsync(use.IsPublic ? use.Inputs.Select(SourceRef.Current) : []);
        return published.Find(node => PrivilegeOn(node) < Privilege.All) is { } closed
            ? $"This job sends its input to volunteers. {Lacks(Privilege.All, closed)}" : null;
    }

    /// <summary>Whether the user may see another's stored spec.</summary>
    public async Task<bool> MaySeeSpecAsync(DataUse use) =>
        graph.OfSpec(use) is { IsPrivate: false } spec && (!rules.HasGrants || await FindClosedSourceAsync(spec) is null);

    /// <summary>Some sources and all of theirs.</summary>
    public Task<List<AccessNode>> AncestorsAsync(IEnumerable<SourceRef> sources) => WalkAsync(sources, node => node.Sources);

    /// <summary>The closed objects among some sources and all of theirs.</summary>
    public async Task<List<AccessNode>> ClosedAmongAsync(IEnumerable<SourceRef> sources) =>
        [.. (await AncestorsAsync(sources)).Where(IsClosed).DistinctBy(node => node.Subject)];

    /// <summary>The message for a missing privilege.</summary>
    public string Lacks(Privilege privilege, AccessNode node)
    {
        var name = Securables.Describe(node.Subject);
        if (node.HasUnknownSources) return $"Only operators may use {name}, because its lineage cannot be read.";
        var grantors = OwnerOf(node) is { } owner && !Owns(node) ? $"its owner {owner.Name} or an operator" : "an operator";
        if (node.Succession is not null && PrivilegeOn(node with { Succession = null }) >= privilege)
        {
            return $"{_user.Name} may read {name} only from the grant on, and this may show earlier rows. Ask {grantors} for them, "
                + "or to refresh or grant a copy that has them.";
        }

        var more = privilege == Privilege.Modify && !IsClosed(node) ? " To drop or rename the table takes ALL." : "";
        return $"{_user.Name} lacks {AccessStatement.WordOf(privilege)} on {name}. Ask {grantors} to grant it.{more}";
    }

    // Those of the user on an object and on its schema, each with the time from which it covers versions.
    private IEnumerable<(Privilege Privilege, DateTimeOffset Since)> GrantsOn(AccessNode node)
    {
        var own = rules.On(node.Subject);
        return Held(own, default).Concat(Held(rules.On(node.Schema?.Subject), own.MovedAt.GetValueOrDefault()));

        IEnumerable<(Privilege, DateTimeOffset)> Held(AccessList list, DateTimeOffset earliest) =>
            from grant in list.Grants
            where grant.AppliesTo(_user)
            let since = rules.HeldSince(grant, _user)
            select (grant.Privilege, since > earliest ? since : earliest);
    }

    private bool Owns(AccessNode node) => _user.ActsAs(OwnerOf(node)?.Name);

    private bool UsesOwnersRights(AccessNode node) =>
        node.IsPlainView && !Owns(node) && rules.On(node.Subject).GrantedTo(_user) > Privilege.None;

    private IEnumerable<SourceRef> NeededSourcesOf(AccessNode node) =>
        UsesOwnersRights(node) ? [] : node.Sources.Where(source => !_user.ActsAs(source.ReadBy))
            .Select(source => _user.Is(source.UsedBy) ? VersionScope.Latest.Within(source) : source)
            .Select(source => Owns(node) ? source with { ReadAt = null } : source);

    private bool Opens(AccessNode node, AccessNode source) => rules.On(node.Subject).Grants.Concat(rules.On(node.Schema?.Subject).Grants)
        .Where(grant => grant.AppliesTo(_user) && !grant.IsAfter(node.Succession))
        .Any(grant => grant.Opens.Intersect([source.Subject, source.FormerSubject], StringComparer.OrdinalIgnoreCase).Any()
            || OpensLater(grant, node, source));

    private bool OpensLater(Grant grant, AccessNode node, AccessNode source)
    {
        if (grant.OpensSourcesOf is not { } grantors) return false;
        // Anybody could define a view over a name before that has closed rows.
        if (node.IsPlainView && OwnerOf(node) is { } owner && For(owner).PrivilegeOn(source) == Privilege.None) return false;
        // The operator role would open all data. A creator is no longer known once the source is dropped.
        return grantors.Any(grantor => For(new Identity(grantor)).PrivilegeOn(source with { Creator = null }) == Privilege.All);
    }

    private async Task<AccessNode?> FindClosedSourceAsync(AccessNode root)
    {
        Nesting.EnsureStack();
        await graph.PrefetchAsync(root);
        var nodes = (await WalkAsync(NeededSourcesOf(root), NeededSourcesOf)).Prepend(root).ToList();
        // An earlier version of a copy has its sources' earlier rows, which later grants on those do not cover.
        var earliest = nodes.Select(node => node.Succession).OfType<Succession>().MinBy(succession => succession.At);
        foreach (var node in nodes)
        {
            if (UsesOwnersRights(node) && !await MayOwnerReadAsync(node)) return node;
            if (ReferenceEquals(node, root)) continue;
            // A grant that covers a version also covers what that has got back from copies of the same table.
            var copied = node.TableId is not null && node.TableId == root.TableId ? null : await FindCopiedVersionAsync(node, nodes);
            var succession = node.Succession ?? copied ?? (node.TableId is null ? null : earliest);
            var asRead = node with { Succession = succession };
            if (PrivilegeOn(asRead) > Privilege.None) continue;
            if ((await WalkAsync(Unopened(root), Unopened)).Exists(reached => ReferenceEquals(reached, node))) return asRead;

            IEnumerable<SourceRef> Unopened(AccessNode derived) => Opens(derived, node) ? [] : NeededSourcesOf(derived);
        }

        return null;
    }

    // Even the latest version of a copy has the rows that its source had then. Null if the user's grant covers that version.
    private async Task<Succession?> FindCopiedVersionAsync(AccessNode source, List<AccessNode> nodes)
    {
        var grantedAt = ReadableSince(source);
        if (grantedAt == DateTimeOffset.MaxValue || Securables.Of(source.Subject)?.Type != SecurableType.Table) return null;
        var copies = nodes.Where(node => (node.TableId is null || node.TableId != source.TableId) && !Owns(node))
            .SelectMany(node => node.Copied)
            .Where(copy => copy.ReadAt < grantedAt && string.Equals(copy.Name, source.ListedAs, StringComparison.OrdinalIgnoreCase));
        foreach (var copy in copies.DistinctBy(copy => (copy.Id, copy.ReadAt)).OrderBy(copy => copy.ReadAt))
        {
            // Views and plain folders have no versions.
            if (copy.Id is null && source.TableId is null && (copy.Revision is not null || !source.IsMissing)) continue;
            var table = nodes.Find(node => copy.Id is not null && node.TableId == copy.Id) ?? source;
            if (!await graph.WasGrantedAsCopiedAsync(table, copy, grantedAt)) return new Succession(copy.ReadAt!.Value);
        }

        return null;
    }

    private async Task<bool> MayOwnerReadAsync(AccessNode view)
    {
        if (Within.Contains(view.Subject) || OwnerOf(view) is not { } stored) return true;
        var owner = await refresh(stored);
        var check = new AccessCheck(rules, graph, owner, refresh) { Within = Within.Add(view.Subject) };
        return owner.IsOperator || await check.FindClosedSourceAsync(view with { IsPlainView = false }) is null;
    }

    private async Task<HashSet<string>> BehindViewsAsync(IEnumerable<string> subjects)
    {
        var reached = await WalkAsync(subjects.Select(SourceRef.Current), OfView);
        return [.. reached.SelectMany(OfView).Select(source => source.Subject)];
    }

    private static IEnumerable<SourceRef> OfView(AccessNode node) => node.IsPlainView ? node.Sources : [];

    // Breadth first, so that an error names the nearest source.
    private async Task<List<AccessNode>> WalkAsync(IEnumerable<SourceRef> start, Func<AccessNode, IEnumerable<SourceRef>> next)
    {
        var seen = new HashSet<SourceRef>();
        var open = new Queue<SourceRef>(start.Where(seen.Add));
        var nodes = new List<AccessNode>();
        while (open.TryDequeue(out var source))
        {
            nodes.Add(await graph.ResolveAsync(source));
            if (next(nodes[^1]).Any(further => !seen.Contains(further))) await graph.PrefetchAsync(nodes[^1]);
            foreach (var further in next(nodes[^1]).Where(seen.Add)) open.Enqueue(further);
        }

        return nodes;
    }
}
