using System.Collections.Immutable;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Applies statements about grants to one version of the rules, and answers SHOW GRANTS.</summary>
internal sealed class GrantStatements(AccessCheck check, LineageDocuments documents, Principals principals, DatasetCatalog datasets)
{
    private const int MaxPrincipals = 1_000;

    /// <summary>What the stored specs tell about the sources of tables whose commits, from an earlier version, do not.</summary>
    public static async Task<ImmutableDictionary<string, string[]>> ReadSourcesFromJobsAsync(
        LineageDocuments documents, Lineage lineage, CancellationToken ct)
    {
        var all = await documents.Relations.ListAsync("", ct);
        var tables = all.Select(one => one.Table).OfType<DeltaSnapshot>().Where(table => TableRules.CreatorOf(table) is null).ToList();
        if (tables.Count == 0) return [];
        var graph = await lineage.ReadAsync(ct);
        return tables
            .SelectMany(table => graph.SourcesOf(DataUse.Dataset(table.Dataset))
                .Except(TableLineage.Of(table.Metadata).Sources.Select(source => source.Name))
                .Where(source => Securables.Of(source) is not null).Select(source => (Table: table, Source: source)))
            .GroupBy(edge => TableLineage.IdOf(edge.Table.Metadata), edge => edge.Source)
            .ToImmutableDictionary(sources => sources.Key, sources => sources.ToArray());
    }

    /// <summary>The rules after a statement, and what its user should know.</summary>
    public async Task<(AccessRules Rules, IReadOnlyList<string> Notices)> ApplyAsync(AccessStatement statement, CancellationToken ct)
    {
        if (statement.Principals.Count > MaxPrincipals)
            throw new StorageException($"A statement can name {MaxPrincipals:N0} users. Grant to a group instead.");
        var node = await FindAsync(statement.On, ct);
        var names = new List<string>();
        foreach (var written in statement.Principals) names.Add(await principals.ResolveAsync(written, check.Rules, ct));

        var change = new GrantChange(check, node);
        var after = statement.Operation switch
        {
            AccessStatement.Grant => await change.GrantAsync(statement.Privileges, names, await SourcesOfAsync(node, ct), NowFor(node)),
            AccessStatement.Revoke => change.Revoke(statement.Privileges, names),
            _ => change.SetOwner(names[0]),
        };
        return (check.Rules.With(node.Subject, after with { CopiedFrom = null }), change.Notices);
    }

    public async Task<IReadOnlyList<GrantView>> ShowAsync(ShowGrants show, CancellationToken ct)
    {
        var user = show.To is null ? null : check.Rules.WithGroups(new Identity(await principals.ResolveAsync(show.To, check.Rules, ct)));
        var only = show.On is null ? null : await FindAsync(show.On, ct);
        // The rules do not name the owner of what has had no grant.
        var created = user is null || only is not null ? [] : await documents.ListCreatedByAsync(user, ct, datasets.Transaction);
        var shown = new List<GrantView>();
        foreach (var row in only is null ? await AllRowsAsync(created) : RowsOn(only))
        {
            if (user is not null && row.Grantee != Grant.Public && !user.ActsAs(row.Grantee)) continue;
            var subject = only?.Subject ?? Securables.SubjectOf(new(Enum.Parse<SecurableType>(row.Type, ignoreCase: true), row.Name));
            shown.Add(row with { Warning = await FindObstacleAsync(subject, user?.Name ?? row.Grantee, ct) });
        }

        return shown;
    }

    // The instance that committed the table's latest version may have a clock that is ahead.
    private DateTimeOffset NowFor(AccessNode node) => new[] { datasets.Time.GetUtcNow(), node.CommittedAt.AddTicks(1) }.Max();

    private async Task<string?> FindObstacleAsync(string subject, string grantee, CancellationToken ct)
    {
        var name = Securables.Describe(subject);
        var node = await check.Graph.GetAsync(subject);
        if (node.IsMissing) return $"There is no {name} now. Its grants apply to the next one of that name.";
        var stored = check.OwnerOf(node) is { } owner && owner.Is(grantee) ? owner : new Identity(grantee);
        var user = check.User.Is(grantee) ? check.User : await principals.RefreshAsync(stored, ct);
        return await check.For(user).PredictDenialAsync(subject, Privilege.Select) is { } why
            ? $"{grantee} cannot use {name}. {why}" : null;
    }

    private static GrantView Row(AccessNode node, string grantee, string privilege)
    {
        var (type, name) = Securables.Of(node.Subject)!;
        return new GrantView(type.ToString().ToLowerInvariant(), name, grantee, privilege, null, []);
    }

    private List<GrantView> RowsOn(AccessNode node)
    {
        if (!check.MaySeeGrantsOn(node)) throw new DataPolicyException(DataAccess.Rule, check.Lacks(Privilege.Select, node));
        List<GrantView> rows = [.. OwnRowsOf(node), .. node.Schema is { } schema ? OwnRowsOf(schema) : []];
        if (!check.IsClosed(node) && !node.IsPrivate) rows.Add(Row(node, Grant.Public, AccessStatement.WordOf(node.OpenPrivilege)));
        return rows;
    }

    private async Task<List<GrantView>> AllRowsAsync(IEnumerable<string> created)
    {
        var rows = new List<GrantView>();
        var lasting = created.Where(subject => !SchemaNames.IsTemporary(Securables.Of(subject)!.Name))
            .Except(check.Rules.Copies.Keys);
        foreach (var subject in check.Rules.Objects.Keys.Union(lasting, StringComparer.OrdinalIgnoreCase).Order(StringComparer.Ordinal))
        {
            if (await check.Graph.GetAsync(subject) is var node && check.MaySeeGrantsOn(node)) rows.AddRange(OwnRowsOf(node));
        }

        return rows;
    }

    private IEnumerable<GrantView> OwnRowsOf(AccessNode node)
    {
        if (check.OwnerOf(node) is { } owner) yield return Row(node, owner.Name, "OWNER");
        foreach (var grant in check.Rules.On(node.Subject).Grants)
        {
            var row = Row(node, grant.Grantee, AccessStatement.WordOf(grant.Privilege));
            var later = (grant.OpensSourcesOf ?? []).Select(GrantView.DataOf);
            yield return row with { Grantor = grant.Grantor, Opens = [.. grant.Opens, .. later] };
        }
    }

    // A misspelt name must not look like a closed table. One that was dropped still has its grants.
    private async Task<AccessNode> FindAsync(Securable on, CancellationToken ct)
    {
        if (SchemaNames.IsTemporary(on.Name) || ConnectedName.Is(on.Name))
            throw new StorageException($"{on} cannot have grants. Name a permanent table, or write ON CONNECTION.");
        var stored = on.Type == SecurableType.Table ? await datasets.Names.ResolveAsync(on.Name, ct) : on.Name;
        var node = await check.Graph.GetAsync(Securables.SubjectOf(on with { Name = stored ?? on.Name }));
        var exists = on.Type == SecurableType.Connection ? HasConnection(on.Name) : stored is not null && !node.IsMissing;
        if (exists || check.Rules.Objects.ContainsKey(node.Subject)) return node;
        throw new DatasetNotFoundException($"There is no {(on.Type == SecurableType.Table ? "table or view " : "")}{on}.");
    }

    // The lookup of a storage connection explains itself how to add one.
    private bool HasConnection(string name) => datasets.Connections is { } all && (all.IsDatabase(name) || all.Get(name) is not null);

    private async Task<IReadOnlyList<SourceRef>> SourcesOfAsync(AccessNode node, CancellationToken ct)
    {
        if (Securables.Of(node.Subject) is not { Type: SecurableType.Schema }) return node.Sources;
        var members = new List<SourceRef>();
        var names = await documents.Relations.ListNamesAsync("", ct);
        foreach (var name in names.Where(name => !SchemaNames.IsTemporary(name)))
        {
            if ((await check.Graph.SchemaOfAsync(name)).Subject == node.Subject) members.Add(SourceRef.Current(DataUse.Dataset(name)));
        }

        return members;
    }
}
