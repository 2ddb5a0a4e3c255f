using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Collects who has gained or lost access between two states of the app, and words the notices.</summary>
internal sealed class AudienceChanges(Audiences before, Audiences after)
{
    // A statement has few warnings, and each user must be in one of them.
    private const int MaxNotices = 3;

    private readonly List<(string Subject, List<string> Users)> _gains = [];
    private readonly List<(string Subject, List<string> Users)> _losses = [];

    public Audiences Before => before;

    public Audiences After => after;

    public static async Task<AudienceChanges> BetweenAsync(AccessCheck old, AccessCheck now, Principals principals, CancellationToken ct)
    {
        var users = await principals.ListRestrictedAsync([old.Rules, now.Rules], ct);
        return new AudienceChanges(new Audiences(old, users), new Audiences(now, users));
    }

    /// <summary>Compares one object, which may have been renamed.</summary>
    public async Task AddAsync(string formerSubject, string subject)
    {
        var (old, now) = (await before.ReadersAsync(formerSubject), await after.ReadersAsync(subject));
        if (now.Except(old).ToList() is [_, ..] gained) _gains.Add((subject, gained));
        if (old.Except(now).ToList() is [_, ..] lost) _losses.Add((subject, lost));
    }

    /// <summary>Compares all tables, views and models that depend on some objects. Only they know that, so this reads them all.</summary>
    public async Task AddDependentsAsync(IEnumerable<string> changed, IObjectStore store, CancellationToken ct)
    {
        var objects = changed.ToHashSet(StringComparer.OrdinalIgnoreCase);
        var relations = after.Check.Graph.Relations;
        var all = await relations.ReportAsync(() => relations.ListAsync("", ct), ct);
        var datasets = all.Where(one => !SchemaNames.IsTemporary(one.Name));
        var models = await store.ListFoldersAsync("models", "", ct);
        foreach (var subject in datasets.Select(one => DataUse.Dataset(one.Name)).Concat(models.Select(DataUse.Model)))
        {
            if ((await before.Check.Graph.GetAsync(subject)).IsMissing) continue;
            if (await before.DependsOnAsync(subject, objects) || await after.DependsOnAsync(subject, objects))
                await AddAsync(subject, subject);
        }
    }

    public IEnumerable<string> Notices() => Describe(_losses, "can no longer read").Concat(Describe(_gains, "can now read"));

    private static IEnumerable<string> Describe(List<(string Subject, List<string> Users)> changes, string verb)
    {
        var groups = changes.GroupBy(change => string.Join('\n', change.Users)).ToList();
        return groups.Count <= MaxNotices ? groups.Select(same => Sentence(same, verb)) : [Sentence(changes, $"{verb} some of")];

        static string Sentence(IEnumerable<(string Subject, List<string> Users)> some, string verb) =>
            $"{Securables.Join([.. some.SelectMany(change => change.Users).Distinct()])} {verb} "
            + $"{Securables.Names([.. some.Select(change => change.Subject)])}.";
    }
}
