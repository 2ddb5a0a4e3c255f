using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Reviews a statement that writes, defines, renames or drops datasets. Most change no right, and list no tables.</summary>
/// <param name="rules">The rules before it.</param>
/// <param name="nodes">The datasets before it.</param>
/// <param name="readAgain">Gives the state after it.</param>
/// <param name="principals">The users.</param>
/// <param name="store">The store.</param>
internal sealed class DatasetReview(
    AccessRules rules, IReadOnlyList<AccessNode> nodes, Func<CancellationToken, Task<AccessCheck>> readAgain, Principals principals,
    IObjectStore store) : AccessReview
{
    public override async Task<IReadOnlyList<string>> EndAsync(CancellationToken ct)
    {
        try
        {
            var now = await readAgain(ct);
            var before = now.In(rules, now.Graph.With(rules, nodes));
            return await CompareAsync(await AudienceChanges.BetweenAsync(before, now, principals, ct), ct);
        }
        catch (Exception e) when (AfterCommit.IsOutage(e))
        {
            return ["The statement has committed, but whether it changes who can read is unknown: the storage failed. See SHOW GRANTS."];
        }
    }

    // The same under another name, and for a view that is created again as it was.
    private static string? ContentOf(AccessNode node) => node.View is { } view ? ViewPath.TextOf(view) : node.TableId;

    private async Task<IReadOnlyList<string>> CompareAsync(AudienceChanges changes, CancellationToken ct)
    {
        var notices = new List<string>();
        var affectsOthers = false;
        foreach (var old in nodes)
        {
            var node = await changes.After.Check.Graph.GetAsync(old.Subject);
            if (old.IsMissing && node.IsMissing) continue;
            var renamed = old.IsMissing ? nodes.FirstOrDefault(other => !other.IsMissing && ContentOf(other) == ContentOf(node)) : null;
            if (renamed is not null) await changes.AddAsync(renamed.Subject, node.Subject);
            else if (!node.IsMissing) notices.AddRange(await DescribeSourcesAsync(changes, old, node));
            affectsOthers = affectsOthers || await ChangesRightsAsync(changes, renamed ?? old, node)
                || await ChangesViewsAsync(changes, old, node, ct);
        }

        if (affectsOthers) await changes.AddDependentsAsync(nodes.Select(node => node.Subject), store, ct);
        return [.. changes.Notices(), .. notices];
    }

    // Who gets closed data that an object did not have, and whom that data shuts out.
    private static async Task<List<string>> DescribeSourcesAsync(AudienceChanges changes, AccessNode old, AccessNode node)
    {
        var known = (await changes.Before.ClosedSourcesAsync(old.Subject)).Select(source => source.Subject);
        var added = (await changes.After.ClosedSourcesAsync(node.Subject)).ExceptBy(known, source => source.Subject).ToList();
        if (added.Count == 0) return [];
        var data = $"{Securables.Describe(node.Subject)} has data from {Securables.Names(added.ConvertAll(source => source.Subject))}";
        var readers = await changes.After.ReadersAsync(node.Subject);
        var notices = new List<string>();
        if (readers.Except(changes.After.GranteesOf(added)).ToList() is [_, ..] indirect)
            notices.Add($"{data}. {Securables.Join(indirect)} can read it there.");
        if (changes.After.GranteesOf(node).Except(readers).ToList() is not [_, ..] excluded) return notices;
        const string Remedy = "A GRANT on it by an owner of that data opens it";
        var alternative = node.IsPlainView ? "" : ", and its own owner can restore an earlier version";
        if (!old.IsMissing) notices.Add($"{data}. {Remedy}{alternative}.");
        else if (changes.After.Check.IsClosed(node)) notices.Add($"{data}, so {Securables.Join(excluded)} cannot read it. {Remedy}.");
        return notices;
    }

    private static async Task<bool> ChangesRightsAsync(AudienceChanges changes, AccessNode old, AccessNode node)
    {
        if (old.IsMissing || node.IsMissing) return false;
        var closed = (await changes.Before.ClosedSourcesAsync(old.Subject)).Select(source => source.Subject).ToHashSet();
        return !closed.SetEquals((await changes.After.ClosedSourcesAsync(node.Subject)).Select(source => source.Subject))
            || !(await changes.Before.ReadersAsync(old.Subject)).SequenceEqual(await changes.After.ReadersAsync(node.Subject))
            // A grant opens a source by its name.
            || (old.Subject != node.Subject && changes.After.Check.IsClosed(node))
            // A reader of what was derived from it may have a right to a source only along some paths, as through a view.
            || (closed.Count > 0
                && !(await changes.Before.LineageEdgesAsync(old.Subject)).SetEquals(await changes.After.LineageEdgesAsync(node.Subject)));
    }

    // Views find their sources by name, and what was saved from a view is open to its readers only while it is unchanged.
    private static async Task<bool> ChangesViewsAsync(AudienceChanges changes, AccessNode old, AccessNode node, CancellationToken ct)
    {
        if (ContentOf(old) == ContentOf(node)) return false;
        var (name, relations) = (Securables.Of(node.Subject)!.Name, changes.After.Check.Graph.Relations);
        // Only a name that was used before can have views that have outlived their source.
        var isReused = old.IsMissing && (await relations.ProbeAsync(name, ct)).MayFollowAnotherTable;
        if (old.IsMissing && !node.IsPlainView && !isReused) return false;
        if (await IsRestrictedViewAsync(changes.Before, old)) return true;
        // What was saved from a view also needs the sources of whatever view has that name now.
        if ((!old.IsMissing || isReused) && await IsRestrictedViewAsync(changes.After, node)) return true;
        if (node.IsPlainView && (await changes.After.IndirectReadersAsync(node.Subject)).Count > 0) return true;
        return (await ViewDependencies.FindAsync(relations, name, [name], ct)).Count > 0;
    }

    private static async Task<bool> IsRestrictedViewAsync(Audiences audiences, AccessNode node) =>
        node.IsPlainView && (audiences.Check.IsClosed(node) || (await audiences.ClosedSourcesAsync(node.Subject)).Count > 0);
}
