using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Finds who can read what, in one state of the app.</summary>
internal sealed class Audiences(AccessCheck check, IEnumerable<Identity> users)
{
    private readonly List<AccessCheck> _users = [.. users.OrderBy(user => user.Name, StringComparer.Ordinal).Select(check.For)];

    public AccessCheck Check => check;

    /// <summary>Who can read a subject.</summary>
    public async Task<List<string>> ReadersAsync(string subject)
    {
        var readers = new List<string>();
        foreach (var user in _users)
        {
            if (await user.PredictDenialAsync(subject, Privilege.Select) is null) readers.Add(user.User.Name);
        }

        return readers;
    }

    /// <summary>Who has a privilege on all of some nodes, regardless of their sources.</summary>
    public IEnumerable<string> GranteesOf(params IReadOnlyList<AccessNode> nodes) =>
        _users.Where(user => nodes.All(node => user.PrivilegeOn(node) > Privilege.None)).Select(user => user.User.Name);

    /// <summary>The closed objects that a subject has data from.</summary>
    public async Task<List<AccessNode>> ClosedSourcesAsync(string subject) =>
        (await check.ClosedAmongAsync((await check.Graph.GetAsync(subject)).Sources)).FindAll(source => source.Subject != subject);

    /// <summary>The edges from a subject and from all that it is derived from, by name.</summary>
    public async Task<HashSet<(string Derived, string Source, ViewPath? Through)>> LineageEdgesAsync(string subject) =>
        [.. (await check.AncestorsAsync([SourceRef.Current(subject)]))
            .SelectMany(node => node.Sources.Select(source => (node.Subject, source.Subject, source.Through)))];

    /// <summary>Who can read a subject, although they have no privilege on one of its sources.</summary>
    public async Task<List<string>> IndirectReadersAsync(string subject) =>
        [.. (await ReadersAsync(subject)).Except(GranteesOf(await ClosedSourcesAsync(subject)))];

    /// <summary>Whether a subject is among some objects, in one of them, or derived from one.</summary>
    public async Task<bool> DependsOnAsync(string subject, IReadOnlySet<string> objects) =>
        (await check.AncestorsAsync([SourceRef.Current(subject)]))
            .Exists(node => objects.Contains(node.Subject) || objects.Contains(node.Schema?.Subject ?? ""))
        // An earlier version has other sources.
        || await check.PinnedByAsync(subject) is [_, ..];
}
