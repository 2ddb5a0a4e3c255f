using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>What a GRANT, a REVOKE or a change of owner makes of one object's grants.</summary>
/// <param name="check">The rights of the user who runs it.</param>
/// <param name="node">The object.</param>
internal sealed class GrantChange(AccessCheck check, AccessNode node)
{
    private readonly AccessList _before = check.Rules.On(node.Subject);
    private readonly string _name = Securables.Describe(node.Subject);

    /// <summary>What that user should know.</summary>
    public List<string> Notices { get; } = [];

    private bool IsOnSchema => Securables.Of(node.Subject) is { Type: SecurableType.Schema };

    /// <summary>Adds privileges.</summary>
    /// <param name="privileges">The privileges.</param>
    /// <param name="grantees">Who gets them.</param>
    /// <param name="sources">What the object, or the tables of a schema, were derived from.</param>
    /// <param name="now">The time.</param>
    public async Task<AccessList> GrantAsync(
        IReadOnlyList<Privilege> privileges, IReadOnlyList<string> grantees, IEnumerable<SourceRef> sources, DateTimeOffset now)
    {
        var closed = await check.ClosedAmongAsync(node.IsPlainView ? [] : sources);
        closed.RemoveAll(source => source.Subject == node.Subject || source.Schema?.Subject == node.Subject);
        var byOwnership = closed.ToLookup(source => check.PrivilegeOn(source) == Privilege.All, source => source.Subject);
        var opened = byOwnership[true].ToList();
        var coversLater = IsOnSchema && check.PrivilegeOn(node) == Privilege.All;
        var added = grantees.SelectMany(grantee => privileges.Select(one =>
            new Grant(grantee, one, check.User.Name, opened) { Since = now, OpensSourcesOf = coversLater ? [check.User.Name] : null }))
            .ToList();

        // The owner of a source consents to another's grant by repeating it.
        if (opened.Count == 0 || !added.TrueForAll(grant => _before.Grants.Any(known => KeyOf(known) == KeyOf(grant)))) EnsureManages();
        // Otherwise, ALL on a schema would lend its holder the rights of every view's owner.
        if (node.IsPlainView && await check.FindDenialAsync(node.Subject, Privilege.Select) is { } denial) throw Denied(denial);

        if (opened.Count > 0) Notices.Add($"This also opens the data that {_name} has from {Securables.Names(opened)}.");
        if (byOwnership.Contains(false))
        {
            Notices.Add($"There is data from {Securables.Names([.. byOwnership[false]])} in {_name}. To read it, a grantee also "
                + "needs SELECT there or on a view that it came through, unless an owner of that data repeats this GRANT.");
        }

        if (coversLater) Notices.Add($"It covers later tables of {_name}, also with closed data that {check.User.Name} owns.");
        var merged = _before.Grants.Concat(added).GroupBy(KeyOf).Select(same => same.Aggregate((known, next) => known.With(next)));
        return Close() with { Grants = [.. merged] };
    }

    /// <summary>Removes privileges, with those that include them.</summary>
    public AccessList Revoke(IReadOnlyList<Privilege> privileges, IReadOnlyList<string> grantees)
    {
        EnsureManages();
        if (!check.IsClosed(node))
        {
            if (!grantees.Contains(Grant.Public))
                throw new StorageException($"Everybody may use {_name}, as it has no grants. Close it with a GRANT, or FROM PUBLIC.");
            // Everybody could read all versions so far.
            var readOnly = new Grant(Grant.Public, Privilege.Select, check.User.Name, []) { Since = DateTimeOffset.MinValue };
            return Close() with { Grants = privileges is [Privilege.Modify] && !node.IsPlainView ? [readOnly] : [] };
        }

        var lowest = privileges is [Privilege.Modify] ? Privilege.Modify : Privilege.Select;
        var removed = _before.Grants.Where(grant => grant.Privilege >= lowest && grantees.Any(grant.IsTo)).ToList();
        var reduced = removed.Where(grant => grant.Privilege == Privilege.All && lowest == Privilege.Modify)
            .Select(grant => grant with { Privilege = Privilege.Select });
        var after = _before with { Grants = [.. _before.Grants.Except(removed).Concat(reduced).DistinctBy(KeyOf)] };
        foreach (var grantee in grantees)
        {
            if (RemainingRightOf(grantee, lowest, after) is { } reason)
                Notices.Add($"{grantee} still has {AccessStatement.WordOf(lowest)} on {_name}, {reason}.");
            else if (!removed.Exists(grant => grant.IsTo(grantee)))
                Notices.Add($"{grantee} had no such grant on {_name}.");
            if (IsOnSchema && TablesGrantedTo(grantee, lowest) is [_, ..] tables)
                Notices.Add($"{grantee} keeps their own grants on {Securables.Names(tables)}.");
        }

        return after;
    }

    public AccessList SetOwner(string owner)
    {
        EnsureManages();
        if (owner == Grant.Public) throw new StorageException("An owner is a user or a group. To let all manage the object, grant ALL.");
        if (node.IsPlainView && !check.User.IsOperator)
            throw Denied("A view reads with its owner's rights, so only an operator may give it another owner.");
        return _before with { Owner = check.User.Is(owner) ? check.User : new Identity(owner) };
    }

    private static (string, Privilege) KeyOf(Grant grant) => (grant.Grantee.ToUpperInvariant(), grant.Privilege);

    private static DataPolicyException Denied(string message) => new(DataAccess.Rule, message);

    private void EnsureManages()
    {
        if (check.PrivilegeOn(node) < Privilege.All) throw Denied(check.Lacks(Privilege.All, node));
    }

    // The owner is recorded, as the grants outlive the commit that names the creator.
    private AccessList Close()
    {
        var owner = check.OwnerOf(node) is { } known && !check.User.Is(known.Name) ? known : check.User;
        if (!check.IsClosed(node))
            Notices.Insert(0, $"From now on, only its owner {owner.Name}, its grantees and operators may use {_name}.");
        return _before with { Owner = owner, IsClosed = true };
    }

    private List<string> TablesGrantedTo(string grantee, Privilege privilege)
    {
        var user = check.Rules.WithGroups(new Identity(grantee));
        var granted = DataUse.Datasets(check.Rules.Objects.Where(pair => pair.Value.GrantedTo(user) >= privilege).Select(pair => pair.Key));
        return [.. granted.Where(name => SqlNames.Same(DataUse.Schema(SchemaNames.PrefixOf(name) ?? SchemaNames.Public), node.Subject))
            .Order(StringComparer.Ordinal).Select(DataUse.Dataset)];
    }

    private string? RemainingRightOf(string grantee, Privilege privilege, AccessList after)
    {
        var user = check.Rules.WithGroups(new Identity(grantee));
        if (after.Grants.FirstOrDefault(grant => grant.Privilege >= privilege && grant.AppliesTo(user)) is { } other)
            return $"through {other.Grantee}";
        if (node.Schema is { } schema && (check.Rules.On(schema.Subject).GrantedTo(user) >= privilege || Owns(schema)))
            return $"through {Securables.Describe(schema.Subject)}";
        return Owns(node) ? "as its owner" : null;

        bool Owns(AccessNode owned) => user.ActsAs(check.OwnerOf(owned)?.Name);
    }
}
