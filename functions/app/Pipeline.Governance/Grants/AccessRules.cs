using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>A privilege of a user, of a group or of everybody.</summary>
/// <param name="Grantee">Its holder, with its kind.</param>
/// <param name="Privilege">The privilege.</param>
/// <param name="Grantor">Who granted it; null for the app.</param>
/// <param name="Opens">The closed sources that an owner of theirs has opened to the grantee within this object.</param>
internal sealed record Grant(string Grantee, Privilege Privilege, string? Grantor, IReadOnlyList<string> Opens)
{
    public const string Public = "public";
    public const string GroupPrefix = "group:";

    /// <summary>When it was made, or last opened a source. <see cref="AccessRules.Dated"/> sets it if its release did not.</summary>
    public DateTimeOffset? Since { get; init; }

    /// <summary>When it was made, if it has been repeated; otherwise null.</summary>
    public DateTimeOffset? FirstMade { get; init; }

    /// <summary>On a schema, the grantors all of whose sources it opens, also within later tables; null for none.</summary>
    public IReadOnlyList<string>? OpensSourcesOf { get; init; }

    /// <summary>Whether it opened its sources when a version was no longer the latest.</summary>
    public bool IsAfter(Succession? succession) => Since > succession?.At;

    /// <summary>The grant after it is repeated.</summary>
    public Grant With(Grant repeated) => repeated with
    {
        Opens = [.. Opens.Union(repeated.Opens)],
        OpensSourcesOf = OpensSourcesOf is null ? repeated.OpensSourcesOf : [.. OpensSourcesOf.Union(repeated.OpensSourcesOf ?? [])],
        Since = repeated.Opens.Except(Opens).Any() ? repeated.Since : Since,
        FirstMade = FirstMade ?? Since,
    };

    public bool IsTo(string principal) => SqlNames.Same(Grantee, principal);

    public bool AppliesTo(Identity user) => Grantee == Public || user.ActsAs(Grantee);
}

/// <summary>The grants on a name. They outlive its object, so that neither a reload nor a DROP opens anything.</summary>
/// <param name="Owner">Its owner, in place of the user who created it; null for no such change.</param>
/// <param name="IsClosed">Whether it has had a grant.</param>
/// <param name="Grants">Those that it has now.</param>
internal sealed record AccessList(Identity? Owner, bool IsClosed, IReadOnlyList<Grant> Grants)
{
    public static AccessList Open { get; } = new(null, IsClosed: false, []);

    /// <summary>The dataset that a rename has copied them from; null if it has not, or they have been changed since.</summary>
    public string? CopiedFrom { get; init; }

    /// <summary>When its closed table came from another schema; null if it did not. The new schema's grants count from then on.</summary>
    public DateTimeOffset? MovedAt { get; init; }

    /// <summary>A user's privilege.</summary>
    public Privilege GrantedTo(Identity user) =>
        Grants.Where(grant => grant.AppliesTo(user)).Select(grant => grant.Privilege).DefaultIfEmpty().Max();
}

/// <summary>All grants and groups of an app, as one document. As in SQL, names have no case.</summary>
internal sealed record AccessRules
{
    /// <summary>The grants, by subject.</summary>
    public ImmutableDictionary<string, AccessList> Objects { get; init => field = IgnoreCase(value); } = IgnoreCase<AccessList>([]);

    /// <summary>The members of each group: users, and groups of Microsoft Entra.</summary>
    public ImmutableDictionary<string, string[]> Groups { get; init => field = IgnoreCase(value); } = IgnoreCase<string[]>([]);

    /// <summary>When members joined their groups, by <see cref="MembershipOf"/>. Earlier releases did not record that.</summary>
    public ImmutableDictionary<string, DateTimeOffset> Joined { get; init => field = IgnoreCase(value); } = IgnoreCase<DateTimeOffset>([]);

    /// <summary>The owner of each automatic copy of a local file, by subject.</summary>
    public ImmutableDictionary<string, string> Copies { get; init => field = IgnoreCase(value); } = IgnoreCase<string>([]);

    /// <summary>By table id, the sources that only the specs of jobs told at the first grant; null before that.</summary>
    public ImmutableDictionary<string, string[]>? SourcesFromJobs { get; init; }

    /// <summary>The ids of the latest statements, so that a task that runs twice cannot undo a later one.</summary>
    public IReadOnlyList<string> Applied { get; init; } = [];

    /// <summary>Whether anything has been closed.</summary>
    [JsonIgnore]
    public bool HasGrants => SourcesFromJobs is not null;

    /// <summary>Whether it keeps any user from reading anything.</summary>
    [JsonIgnore]
    public bool RestrictsReading => HasGrants || Copies.Count > 0;

    public AccessList On(string? subject) => subject is not null && Objects.TryGetValue(subject, out var list) ? list : AccessList.Open;

    public AccessRules With(string subject, AccessList list) => this with { Objects = Objects.SetItem(subject, list) };

    /// <summary>A user with the app's groups added to those of their sign-in.</summary>
    public Identity WithGroups(Identity user)
    {
        var names = MemberNamesOf(user);
        return user with { Groups = [.. user.Groups.Union(Groups.Where(group => names.Overlaps(group.Value)).Select(group => group.Key))] };
    }

    /// <summary>The rules with other members in a group.</summary>
    public AccessRules WithMembers(string group, IReadOnlyCollection<string> members, DateTimeOffset now)
    {
        var before = Groups.GetValueOrDefault(group) ?? [];
        var left = before.Except(members, StringComparer.OrdinalIgnoreCase).Select(member => MembershipOf(group, member));
        var joined = members.Except(before, StringComparer.OrdinalIgnoreCase).ToDictionary(member => MembershipOf(group, member), _ => now);
        return this with { Groups = Groups.SetItem(group, [.. members]), Joined = Joined.RemoveRange(left).SetItems(joined) };
    }

    /// <summary>Since when a user has had a grant that applies to them: it was made by then, and they were in its group.</summary>
    public DateTimeOffset HeldSince(Grant grant, Identity user)
    {
        var made = (grant.FirstMade ?? grant.Since).GetValueOrDefault();
        if (grant.Grantee.Split(':') is not ["group", var group]) return made;
        var joined = (Groups.GetValueOrDefault(group) ?? []).Where(MemberNamesOf(user).Contains)
            .Select(member => Joined.GetValueOrDefault(MembershipOf(group, member))).DefaultIfEmpty().Min();
        return joined > made ? joined : made;
    }

    /// <summary>The times from which the grants on a table and on its schema apply to some user.</summary>
    public IEnumerable<DateTimeOffset> GrantTimesOf(AccessNode table)
    {
        var grants = On(table.Subject).Grants.Concat(On(table.Schema?.Subject).Grants).ToList();
        var joined = grants.Select(grant => grant.Grantee.Split(':')).Where(grantee => grantee is ["group", _])
            .SelectMany(grantee => (Groups.GetValueOrDefault(grantee[1]) ?? []).Select(member => MembershipOf(grantee[1], member)))
            .Select(membership => (DateTimeOffset?)Joined.GetValueOrDefault(membership));
        return grants.Select(grant => grant.FirstMade ?? grant.Since).Concat(joined).Append(On(table.Subject).MovedAt)
            .OfType<DateTimeOffset>();
    }

    /// <summary>The rules with a time for the grants that have none: that of the document, which none of them can have followed.</summary>
    public AccessRules Dated(DateTimeOffset written) => this with
    {
        Objects = Objects.SetItems(
            from pair in Objects
            where pair.Value.Grants.Any(grant => grant.Since is null)
            let dated = pair.Value.Grants.Select(grant => grant with { Since = grant.Since ?? written })
            select KeyValuePair.Create(pair.Key, pair.Value with { Grants = [.. dated] })),
    };

    /// <summary>The rules without the grants, memberships and ownerships of a user or a group. Nothing becomes open.</summary>
    public AccessRules Without(string principal)
    {
        var removed = $"removed:{principal}";
        return this with
        {
            Objects = Objects.ToImmutableDictionary(pair => pair.Key, pair => pair.Value with
            {
                Owner = pair.Value.Owner?.Is(principal) == true ? new Identity(removed) : pair.Value.Owner,
                Grants = [.. pair.Value.Grants.Where(grant => !grant.IsTo(principal))
                    .Select(grant => grant with { OpensSourcesOf = grant.OpensSourcesOf?.Where(IsOther).ToList() })],
            }),
            Groups = Groups.ToImmutableDictionary(pair => pair.Key, pair => Array.FindAll(pair.Value, IsOther)),
            Copies = Copies.ToImmutableDictionary(pair => pair.Key, pair => IsOther(pair.Value) ? pair.Value : removed),
        };

        bool IsOther(string name) => !SqlNames.Same(name, principal);
    }

    private static string MembershipOf(string group, string member) => $"{group}/{member}";

    private static HashSet<string> MemberNamesOf(Identity user) =>
        user.Groups.Select(group => Grant.GroupPrefix + group).Append(user.Name).ToHashSet(StringComparer.OrdinalIgnoreCase);

    private static ImmutableDictionary<string, T> IgnoreCase<T>(ImmutableDictionary<string, T> items) =>
        items.WithComparers(StringComparer.OrdinalIgnoreCase);
}
