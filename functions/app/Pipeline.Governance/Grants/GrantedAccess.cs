using System.Runtime.CompilerServices;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Enforces grants: at admission, on routes and lists, and again in the store.</summary>
/// <param name="grants">The rules.</param>
/// <param name="documents">The lineage.</param>
/// <param name="principals">The users. This and the following are resolved late, as they need the store that asks this.</param>
/// <param name="datasets">Knows tables and connections.</param>
/// <param name="lineage">Reads the whole lineage.</param>
internal sealed class GrantedAccess(
    GrantStore grants, LineageDocuments documents, Lazy<Principals> principals, Lazy<DatasetCatalog> datasets, Lazy<Lineage> lineage)
    : DataAccess
{
    private const int ParallelChecks = 16;
    private const int MaxApplied = 500;

    private static readonly Identity s_app = new("the app", IsOperator: true);

    // The versions that the query of a request reads. All later checks of that request are about them.
    private static readonly ConditionalWeakTable<AccessContext, string> s_versions = [];

    private OpenTransaction? Transaction { get => field ?? AccessContext.Current?.Transaction; init; }

    private DeltaLog Log => documents.Log.In(Transaction);

    public override DataAccess In(OpenTransaction? transaction) =>
        transaction is null ? this : new GrantedAccess(grants, documents, principals, datasets, lineage) { Transaction = transaction };

    public override async Task<Identity?> IdentifyAsync(CancellationToken ct) =>
        await AccessContext.FindUserAsync(ct) is { } user ? (await grants.GetAsync(ct)).WithGroups(user) : null;

    public override async Task<string?> OwnerOfAsync(string subject, string? creator, CancellationToken ct) =>
        (await grants.GetAsync(ct)).On(subject).Owner?.Name ?? creator;

    public override async Task<bool> RestrictsAsync(CancellationToken ct) => await StartAsync(ct) is not null;

    public override async Task<bool> GrantsApplyAsync(CancellationToken ct) => await StartAsync(ct) is { Rules.HasGrants: true };

    public override async Task<bool> MaySeeSpecAsync(DataUse use, CancellationToken ct)
    {
        if (await StartAsync(ct) is not { } check) return true;
        // A missing input may have been a view, which leaves no tombstone.
        foreach (var input in use.InputDatasets.Except(use.OutputDatasets).Where(name => check.Rules.HasGrants && !ConnectedName.Is(name)))
        {
            if (!ObjectName.IsSegment(input) || !(await check.Graph.Relations.ProbeAsync(input, ct)).HasObjects)
                return false;
        }

        return await check.MaySeeSpecAsync(use);
    }

    public override async Task<List<T>> FilterAsync<T>(IEnumerable<T> items, Func<T, string> subjectOf, CancellationToken ct)
    {
        var all = items.ToList();
        if (all.Count == 0 || await StartAsync(ct) is not { } check) return all;
        var denials = new string?[all.Count];
        var options = new ParallelOptions { MaxDegreeOfParallelism = ParallelChecks, CancellationToken = ct };
        await Parallel.ForAsync(
            0, all.Count, options, async (i, _) => denials[i] = await check.FindDenialAsync(subjectOf(all[i]), Privilege.Select));
        return [.. all.Where((_, i) => denials[i] is null)];
    }

    public override async Task EnsureAsync(string subject, Privilege privilege, CancellationToken ct) => Enforce(await DecideAsync(
        async check =>
        {
            if (subject.Split('/', 2) is not [JobFiles.Container, var id])
                return await RememberAsync(check, [subject], await check.FindDenialAsync(subject, privilege));
            var job = await check.Graph.GetAsync(subject);
            if (job.IsMissing && check.Rules.HasGrants) throw new NotFoundException("job", id, "/api/jobs");
            return await check.FindDenialAsync(subject, Privilege.Select)
                ?? (privilege == Privilege.Select ? null : DenialOfOthers(check, $"job '{id}'", job.Creator?.Name));
        }, ct, ChangesTable(subject, privilege)));

    public override async Task<string?> AdmitAsync(DataUse use, CancellationToken ct)
    {
        if (use.ViewSources.Count > 0) AccessContext.Current?.Admitted.Enqueue(use);
        if (AccessContext.Current is { } context)
        {
            s_versions.Remove(context);
            if (use.Versions is { } versions) s_versions.AddOrUpdate(context, versions);
        }

        return use.IsAdmitted ? null : await DecideAsync(async check => check.Rules.RestrictsReading
            ? await RememberAsync(check, use.Inputs, await check.FindDenialAsync(use))
            : await check.FindDenialAsync(new DataUse(use.By, [], [.. use.OutputDatasets.Select(DataUse.Dataset)])),
            ct, use.OutputDatasets.Any());
    }

    // A query has chosen its versions by now, so this also sees a closed source that a table has gained since the admission.
    public override async ValueTask EnsureFileAsync(string subject, Privilege privilege, CancellationToken ct)
    {
        var jobId = DataFlow.Current?.JobId;
        if (AccessContext.Current is not { IsOperator: false } context || context.Checked.ContainsKey((jobId, subject, privilege))) return;
        Enforce(await DecideAsync(
            check => FindFileDenialAsync(check, Securables.KeyOf(subject), privilege, ct), ct, ChangesTable(subject, privilege)));
        context.Checked[(jobId, subject, privilege)] = true;
    }

    // By the time that its files are checked, a version may have been replaced by one with other sources.
    public override async Task EnsureVersionAsync(DatasetSnapshot version, Succession? succession, CancellationToken ct)
    {
        if (AccessContext.Current is not { IsOperator: false } context || version.Metadata is null || ConnectedName.Is(version.Name))
            return;
        var subject = DataUse.Dataset(version.Name);
        var lineage = version.Metadata.Configuration.GetValueOrDefault(TableLineage.Setting);
        if (succession is null && (lineage is null || context.CheckedLineages.ContainsKey((DataFlow.Current?.JobId, subject, lineage))))
            return;
        var denial = await DecideAsync(async check =>
            await FindFileDenialAsync(
                check.In(check.Rules, await check.Graph.AtAsync(version, succession)), subject, Privilege.Select, ct), ct);
        Enforce(denial is null || succession is null ? denial : $"Version {version.Version} of '{version.Name}' cannot be read. {denial}");
    }

    public override async Task<DateTimeOffset> ReadableSinceAsync(string subject, CancellationToken ct) =>
        await StartAsync(ct) is { Rules.HasGrants: true } check ? check.ReadableSince(await check.Graph.GetAsync(subject)) : default;

    public override async Task EnsureMayAlterAsync(string subject, CancellationToken ct) => Enforce(await DecideAsync(async check =>
    {
        // The owner of a new schema would get ALL on the names in it, which have kept their grants.
        var prefix = Securables.Of(subject) is { Type: SecurableType.Schema } schema ? DataUse.Dataset($"{schema.Name}.") : null;
        var members = check.Rules.Objects.Keys
            .Where(key => prefix is not null && key.StartsWith(prefix, StringComparison.OrdinalIgnoreCase));
        foreach (var one in members.Prepend(subject))
        {
            var node = await check.Graph.GetAsync(one);
            if (check.IsClosed(node) && check.PrivilegeOn(node) < Privilege.All) return check.Lacks(Privilege.All, node);
        }

        return null;
    }, ct));

    public override async Task EnsureMayTakeNameAsync(string subject, CancellationToken ct)
    {
        if (await StartAsync(ct) is { } check && check.Rules.On(subject) != AccessList.Open) await EnsureMayAlterAsync(subject, ct);
    }

    public override async Task<bool> ManagesAsync(string subject, CancellationToken ct, string? creator = null)
    {
        if (await AccessContext.FindUserAsync(ct) is not { IsOperator: false } user) return true;
        var check = CheckFor(user, await grants.ReadAsync(ct), ct);
        var node = await check.Graph.GetAsync(subject);
        return check.PrivilegeOn(creator is null ? node : node with { Creator = new Identity(creator) }) == Privilege.All;
    }

    public override async Task EnsureOwnsAsync(string what, string? owner, CancellationToken ct) =>
        Enforce(await StartAsync(ct) is { } check ? DenialOfOthers(check, what, owner) : null);

    public override async Task<HashSet<string>> CopiesAsync(CancellationToken ct) => [.. (await grants.GetAsync(ct)).Copies.Keys];

    public override async Task<bool> IsClosedAsync(string subject, CancellationToken ct)
    {
        var check = CheckFor(s_app, await grants.GetAsync(ct), ct);
        return check.Rules.HasGrants && check.IsClosed(await check.Graph.GetAsync(subject));
    }

    public override async Task<AccessReview> BeginReviewAsync(IReadOnlyList<string> names, CancellationToken ct)
    {
        var subjects = names.Where(name => !SchemaNames.IsTemporary(name)).Select(DataUse.Dataset).ToList();
        // What is staged is reviewed by its COMMIT.
        if (subjects.Count == 0 || Log.Committer is StagingCommitter || await ReadAsync(ct) is not { Rules.HasGrants: true } before)
            return AccessReview.None;
        var nodes = await Concurrent.SelectAsync(subjects, NodeAsync, ct);
        return new DatasetReview(before.Rules, nodes, ReadAsync, principals.Value, documents.Store);

        async Task<AccessCheck> ReadAsync(CancellationToken token) => CheckFor(s_app, await grants.GetAsync(token), token);

        // The files of a new table are in its folder before its first commit.
        async Task<AccessNode> NodeAsync(string subject) => await before.Graph.GetAllVersionsAsync(subject) with
        {
            IsMissing = await before.Graph.Relations.ListAsync([Securables.Of(subject)!.Name], ct) is [],
        };
    }

    public override async Task BeforeDeleteAsync(string subject, CancellationToken ct)
    {
        // Another instance may just have granted it.
        var rules = await grants.ReadAsync(ct);
        var node = await new AccessGraph(documents, Log, rules, ct).GetAllVersionsAsync(subject);
        // What was derived from a view names the view's sources itself.
        if (node is { IsPlainView: false, Sources.Count: > 0 }) await documents.Tombstones.AddAsync(subject, node.Sources, [], ct);
        if (node.TableId is null || rules.GrantTimesOf(node).ToList() is not [_, ..] times) return;
        if (await documents.Log.FindAsync(Securables.Of(subject)!.Name, ct) is { } committed
            && await VersionSpan.ListAsync(documents.Log, committed, times, ct) is [_, ..] granted)
            await documents.Tombstones.AddAsync(subject, granted, ct);
    }

    public override async Task<IReadOnlyList<string>> BeforeRenameAsync(string dataset, string newName, CancellationToken ct)
    {
        IReadOnlyList<string> warnings = [];
        await documents.Tombstones.AddAsync(DataUse.Dataset(dataset), [], [DataUse.Dataset(newName)], ct);
        await grants.ChangeAsync(async rules =>
        {
            var check = CheckFor(s_app, rules, ct);
            var node = await check.Graph.GetAsync(DataUse.Dataset(dataset));
            var moved = rules.On(node.Subject);
            // What leaves a closed schema stays closed.
            if (check.IsClosed(node) && (await check.Graph.SchemaOfAsync(newName)).Subject != node.Schema?.Subject)
                moved = moved with { Owner = check.OwnerOf(node), IsClosed = true, MovedAt = datasets.Value.Time.GetUtcNow() };
            var isSuperseded = !moved.IsClosed && rules.On(DataUse.Dataset(newName)).IsClosed;
            if (moved == AccessList.Open || isSuperseded) return rules;
            warnings = LostGrants(newName, rules, moved);
            return rules.With(DataUse.Dataset(newName), moved with { CopiedFrom = dataset });
        }, ct);
        return warnings;
    }

    public override async Task<IReadOnlyList<string>?> GranteesOfAsync(string dataset, CancellationToken ct)
    {
        var check = CheckFor(s_app, await grants.ReadAsync(ct), ct);
        var isClosed = check.Rules.HasGrants && check.IsClosed(await check.Graph.GetAsync(DataUse.Dataset(dataset)));
        return isClosed ? [.. check.Rules.On(DataUse.Dataset(dataset)).Grants.Select(grant => grant.Grantee).Distinct()] : null;
    }

    public override async Task<IReadOnlyList<string>> BeforeUndropAsync(
        string dataset, IReadOnlyList<string> grantees, CancellationToken ct)
    {
        IReadOnlyList<string> warnings = [];
        await grants.ChangeAsync(rules =>
        {
            var now = rules.On(DataUse.Dataset(dataset));
            var kept = now with { Grants = [.. now.Grants.Where(grant => grantees.Any(grant.IsTo))] };
            warnings = LostGrants(dataset, rules, kept);
            return Task.FromResult(warnings.Count == 0 ? rules : rules.With(DataUse.Dataset(dataset), kept));
        }, ct);
        return warnings;
    }

    public override void AfterChange(string container, string path) => documents.Shared.Evict(container, path);

    public override Task BeforeRemoveUserAsync(string user, CancellationToken ct) => grants.ChangeAsync(async rules =>
    {
        // The name of a creator stays in what they have created, so the end of that ownership is recorded here.
        foreach (var subject in await documents.ListCreatedByAsync(new Identity(user), ct))
        {
            if (rules.On(subject) is { Owner: null } list) rules = rules.With(subject, list with { Owner = new Identity(user) });
        }

        return rules is { Objects.Count: 0, Groups.Count: 0, Copies.Count: 0 } ? rules : rules.Without(user);
    }, ct);

    public override async Task<IReadOnlyList<string>> CheckAsync(AccessStatement statement, CancellationToken ct) =>
        (await (await StatementsAsync(await ReadWithStagedAsync(ct), ct)).ApplyAsync(statement, ct)).Notices;

    public override async Task<IReadOnlyList<string>> RunAsync(AccessStatement statement, string id, CancellationToken ct)
    {
        IReadOnlyList<string> notices = [];
        await grants.ChangeAsync(async rules =>
        {
            if (rules.Applied.Contains(id)) return rules;
            var before = rules;
            (rules, notices) = await (await StatementsAsync(rules, ct)).ApplyAsync(statement, ct);
            if (!rules.HasGrants && statement.Operation != AccessStatement.SetOwner)
                rules = rules with { SourcesFromJobs = await GrantStatements.ReadSourcesFromJobsAsync(documents, lineage.Value, ct) };
            notices = [.. notices, .. await ReviewAsync(before, rules, ct)];
            return rules with { Applied = [.. rules.Applied.Append(id).TakeLast(MaxApplied)] };
        }, ct);
        return notices;
    }

    public override async Task<IReadOnlyList<string>> RestrictAsync(AccessStatement statement, string id, CancellationToken ct)
    {
        if (statement.Operation != AccessStatement.Grant)
            return statement.Operation == AccessStatement.Revoke ? await RunAsync(statement, id, ct) : [];
        var check = await CheckOfUserAsync(ct);
        var closing = new AccessStatement(AccessStatement.Revoke, statement.On, [Privilege.All], ["PUBLIC"]);
        return check.IsClosed(await check.Graph.GetAsync(Securables.SubjectOf(statement.On))) ? [] : await RunAsync(closing, id, ct);
    }

    public override async Task<IReadOnlyList<GrantView>> ShowAsync(ShowGrants show, CancellationToken ct) =>
        await (await StatementsAsync(await ReadWithStagedAsync(ct), ct)).ShowAsync(show, ct);

    /// <summary>What the current user may do, by the rules as they are now.</summary>
    public async Task<AccessCheck> CheckOfUserAsync(CancellationToken ct) =>
        CheckFor(await AccessContext.FindUserAsync(ct) ?? s_app, await grants.ReadAsync(ct), ct);

    private static IReadOnlyList<string> LostGrants(string dataset, AccessRules before, AccessList after)
    {
        var lost = before.On(DataUse.Dataset(dataset)).Grants.Select(grant => grant.Grantee)
            .Where(grantee => !after.Grants.Any(grant => grant.IsTo(grantee))).Distinct().ToList();
        return lost.Count == 0 ? []
            : [$"The grants on '{dataset}' to {string.Join(", ", lost)} have ended, as they were not for this table. "
                + "Repeat those that should apply."];
    }

    private static string? DenialOfOthers(AccessCheck check, string what, string? owner)
    {
        if (!check.Rules.HasGrants || check.User.Is(owner)) return null;
        return owner is null ? $"Only an operator may change {what}." : $"Only its owner {owner} or an operator may change {what}.";
    }

    // The versions that a decision has allowed need no second one when they are opened. Returns the denial.
    private static async Task<string?> RememberAsync(AccessCheck check, IEnumerable<string> subjects, string? denial)
    {
        foreach (var subject in denial is null ? subjects : [])
        {
            var lineage = (await check.Graph.GetAsync(subject)).Lineage;
            AccessContext.Current?.CheckedLineages[(DataFlow.Current?.JobId, subject, lineage)] = true;
        }

        return denial;
    }

    private static bool ChangesTable(string subject, Privilege privilege) =>
        privilege > Privilege.Select && Securables.Of(subject)?.Type == SecurableType.Table;

    private static void Enforce(string? denial)
    {
        if (denial is not null) throw new DataPolicyException(Rule, denial);
    }

    private async Task<string?> FindFileDenialAsync(AccessCheck check, string subject, Privilege privilege, CancellationToken ct)
    {
        var denial = await check.FindDenialAsync(subject, privilege);
        if (denial is null || privilege != Privilege.Select) return denial;
        var ofJob = DataFlow.Current?.JobId is { } jobId ? (await documents.FindJobAsync(jobId, ct))?.Use : null;
        foreach (var use in (AccessContext.Current?.Admitted ?? []).Append(ofJob).OfType<DataUse>())
        {
            var isBehindView = use.ViewSources.Any(source => SqlNames.Same(Securables.KeyOf(source), subject));
            if (isBehindView && await check.FindDenialAsync(use with { Outputs = [] }) is null) return null;
        }

        return denial;
    }

    private async Task<IEnumerable<string>> ReviewAsync(AccessRules before, AccessRules after, CancellationToken ct)
    {
        if (!after.HasGrants) return [];
        var now = CheckFor(s_app, after, ct);
        var changes = await AudienceChanges.BetweenAsync(now.In(before, now.Graph.With(before, [])), now, principals.Value, ct);
        await changes.AddDependentsAsync(after.Objects.Keys.Where(subject => after.On(subject) != before.On(subject)), documents.Store, ct);
        return changes.Notices();
    }

    // The rules after the statements that the current transaction has staged.
    private async Task<AccessRules> ReadWithStagedAsync(CancellationToken ct)
    {
        var rules = await grants.ReadAsync(ct);
        if (await Log.FindTransactionAsync(ct) is not { } record) return rules;
        foreach (var table in record.Tables.Where(table => !rules.On(DataUse.Dataset(table.Name)).IsClosed))
        {
            if (record.DefinitionOf(table.Name)?.Origin is { } origin && rules.On(DataUse.Dataset(origin.Name)) is { IsClosed: true } moved)
                rules = rules.With(DataUse.Dataset(table.Name), moved);
        }

        foreach (var grant in StagedGrants.Of(record).Where(grant => grant.Job != Transaction!.Job))
            (rules, _) = await (await StatementsAsync(rules, ct)).ApplyAsync(grant.Statement, ct);
        return rules;
    }

    // Nothing is denied because of the cache: another instance may just have granted it.
    private async Task<string?> DecideAsync(Func<AccessCheck, Task<string?>> findDenial, CancellationToken ct, bool changesTable = false)
    {
        if (await StartAsync(ct, changesTable) is not { } check || await findDenial(check) is not { } denial) return null;
        var latest = await grants.ReadAsync(ct);
        var isCurrent = ReferenceEquals(latest, check.Rules) && !check.Graph.IsShared;
        return isCurrent ? denial : await findDenial(CheckFor(check.User, latest, ct));
    }

    // Null if nothing can be denied to the current user. The change of another's table can be, even in an app without grants.
    private async Task<AccessCheck?> StartAsync(CancellationToken ct, bool changesTable = false)
    {
        if (AccessContext.Current is not { IsOperator: false } context) return null;
        var rules = await grants.GetAsync(ct);
        if (!rules.RestrictsReading && !changesTable) return null;
        if (await AccessContext.FindUserAsync(ct) is not { IsOperator: false } user) return null;
        return CheckFor(user, rules, ct, s_versions.TryGetValue(context, out var versions) ? documents.Shared.Get(versions, rules) : null);
    }

    private AccessCheck CheckFor(Identity user, AccessRules rules, CancellationToken ct, AccessNodes? shared = null) =>
        new(rules, new AccessGraph(documents, Log, rules, ct, shared), user, owner => principals.Value.RefreshAsync(owner, ct));

    private async Task<GrantStatements> StatementsAsync(AccessRules rules, CancellationToken ct) =>
        new(CheckFor(await AccessContext.FindUserAsync(ct) ?? s_app, rules, ct), documents, principals.Value,
            datasets.Value.In(Transaction));
}
