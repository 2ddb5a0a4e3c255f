using System.Collections.Concurrent;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Enforces where data may be processed, and keeps every decision. It is asked when work is submitted, and again by the store
/// whenever data is opened or written: a policy may change in between, and nobody can forget to ask.</summary>
/// <param name="policies">The policies.</param>
/// <param name="judge">Judges by them.</param>
/// <param name="audit">Takes the decisions.</param>
/// <param name="uses">Tells what a job reads and writes; asked later, as it needs the store that asks this.</param>
/// <param name="time">The clock.</param>
internal sealed class ResidencyRules(PolicyStore policies, ResidencyJudge judge, AuditLog audit, Func<string, CancellationToken, Task<DataUse?>> uses, TimeProvider time) : IDataPolicy
{
    // The same thing decided for the same caller again and again, for each range of a file, is one decision.
    private static readonly TimeSpan s_oneDecision = TimeSpan.FromHours(1);
    private const int MostRemembered = 10_000;

    private readonly ConcurrentDictionary<string, long> _recorded = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, DataUse> _uses = new(StringComparer.Ordinal);

    /// <summary>The grants, which are the other kind of rule in the same decision.</summary>
    public DataAccess Access { get; init; } = DataAccess.Unrestricted;

    public async Task<bool> EnsureAsync(DataUse use, CancellationToken cancellationToken)
    {
        var verdict = await Access.AdmitAsync(use, cancellationToken) is { } reason
            ? Verdict.Forbidden(DataAccess.Rule, reason) : await judge.JudgeAsync(use, cancellationToken);
        var entry = AdmissionOf(use, verdict);
        if (verdict.Rule is { } rule)
        {
            await audit.AppendAsync(entry, CancellationToken.None);
            var denial = new DataPolicyException(rule, verdict.Detail);
            AuditScope.MarkRecorded(denial);
            throw denial;
        }
        if (use.OnAuditing is { } onAuditing && !verdict.Concerned && Caller.Current is not null)
        {
            onAuditing(Task.Run(() => audit.AppendAsync(entry, CancellationToken.None), CancellationToken.None));
            return false;
        }

        // What somebody starts is recorded whatever it reads; what the app does by itself, only where a policy has a say.
        if (verdict.Concerned || Caller.Current is not null)
        {
            await AuditScope.RecordAsync(deniedBy => deniedBy is null
                ? audit.AppendAsync(entry, cancellationToken)
                : audit.AppendAsync(
                    entry with { Allowed = false, Rule = deniedBy, Detail = deniedBy == AuditScope.Rejected ? "not valid" : "denied" },
                    CancellationToken.None));
        }
        return verdict.Concerned;
    }

    /// <summary>Fetches what a decision about a subject needs into the caches. The decision reports any error.</summary>
    public async Task PrefetchAsync(GovernedSubject subject, CancellationToken ct)
    {
        var isOfRunningJob = subject.JobId is { } jobId && jobId == DataFlow.Current?.JobId;
        var all = Task.WhenAll(
            policies.FindAsync(subject.Name, fresh: false, ct).AsTask(), Access.RestrictsAsync(ct),
            isOfRunningJob ? CurrentUseAsync(subject, ct) : Task.CompletedTask);
        await all.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Makes sure that data may be read here.</summary>
    public async ValueTask EnsureReadAsync(GovernedSubject subject, CancellationToken cancellationToken)
    {
        // Nearly all data has no policy.
        if (await policies.FindAsync(subject.Name, fresh: false, cancellationToken) is { Policy: null, Fault: null })
            return;
        DataFlow.BecomeConfidential();
        var by = DataFlow.Current?.By ?? "";
        var verdict = await judge.JudgeAsync(new DataUse(by, [subject.Name], []), cancellationToken);
        // What a job or a stream reads of its own is no decision.
        if (!subject.IsAside || verdict.Rule is not null || Caller.Current is not null)
            await RecordUseAsync(subject, by, "read", [subject.Name], verdict, cancellationToken);
        Enforce(verdict);
    }

    /// <summary>Makes sure that data may be written here, and has it inherit the policies of what it is made of.</summary>
    public async ValueTask EnsureWriteAsync(GovernedSubject subject, CancellationToken cancellationToken)
    {
        var current = await CurrentUseAsync(subject, cancellationToken);
        if (subject.IsAside && current is not null)
        {
            await FollowAsync(subject, current, cancellationToken);
            return;
        }
        var use = current is not null ? current with { Outputs = [subject.Name] } : new DataUse("", [], [subject.Name]);
        // Rows that also go to a database were admitted by the policies of the inputs alone.
        if (current is { LeavesBy.Count: 0 })
            use = use with { Inputs = current.SourcesOf(subject.Name) };
        var verdict = await judge.JudgeAsync(use, cancellationToken);
        if (!verdict.Concerned)
            return;
        DataFlow.BecomeConfidential();
        await RecordUseAsync(subject, use.By, "write", [.. use.Inputs, subject.Name], verdict, cancellationToken);
        Enforce(verdict);
        // A cached policy may have gone with the last table of that name, and no row may be written before the new one.
        if (verdict.Inherited is not { } inherited
            || (await policies.FindAsync(subject.Name, fresh: true, cancellationToken)).Policy is not null)
            return;
        try
        {
            await RecordInheritedAsync(use, subject, inherited, verdict, cancellationToken);
            await policies.InheritAsync(subject.Name, inherited, cancellationToken);
        }
        catch (ConditionFailedException)
        {
            // Another task was first; whether its policy fits is judged like that of any other output.
            await policies.FindAsync(subject.Name, fresh: true, cancellationToken);
            Enforce(await judge.JudgeAsync(use, cancellationToken));
        }
    }

    // What is kept aside has rows of all that its owner reads and writes, and of nothing else: its policy is theirs, also where it had another.
    private async Task FollowAsync(GovernedSubject subject, DataUse owner, CancellationToken cancellationToken)
    {
        var use = new DataUse(owner.By, [.. owner.Inputs, .. owner.Outputs], []);
        // An alert waits for a stream's checkpoints, so their policies are fetched together.
        if (!subject.IsOfJob)
        {
            var names = use.Inputs.Union([subject.Name]);
            await Task.WhenAll(names.Select(name => policies.FindAsync(name, fresh: false, cancellationToken).AsTask()));
        }
        var verdict = await judge.JudgeAsync(use, cancellationToken);
        // Where the data has gone with its policy, what was made of it keeps its own.
        if (verdict is { Rule: null, Inherited: null })
            verdict = await judge.JudgeAsync(new DataUse(owner.By, [], [subject.Name]), cancellationToken);
        if (verdict.Concerned)
            DataFlow.BecomeConfidential();
        if (verdict.Rule is not null)
            await RecordOnceAsync(use.By, "write", [.. use.Inputs, subject.Name], verdict, cancellationToken);
        Enforce(verdict);
        if (verdict.Inherited is null)
            return;
        // A stream commits its rows here before it sends them to a hub. What others have sent there binds that hub, and no other.
        foreach (var hub in owner.Outputs.Where(DataUse.IsHub))
        {
            var sent = new DataUse(owner.By, [.. owner.Inputs, hub], []);
            await BindAsync(new GovernedSubject(hub, subject.Owner), sent, await judge.JudgeAsync(sent, cancellationToken), cancellationToken);
        }
        await BindAsync(subject, use, verdict, cancellationToken);
    }

    private async Task BindAsync(GovernedSubject subject, DataUse use, Verdict verdict, CancellationToken cancellationToken)
    {
        var own = await policies.FindAsync(subject.Name, fresh: false, cancellationToken);
        if (verdict.Inherited is not { } inherited || own.Policy?.ToString() == inherited.ToString())
            return;
        try
        {
            await RecordInheritedAsync(use, subject, inherited, verdict, cancellationToken);
            await policies.WriteAsync(subject.Name, inherited, own.ETag is { } etag ? WriteCondition.IfMatch(etag) : WriteCondition.IfAbsent, cancellationToken);
        }
        catch (ConditionFailedException)
        {
            // Another task has written the same policy.
            await policies.FindAsync(subject.Name, fresh: true, cancellationToken);
        }
    }

    /// <summary>Keeps a decision that was made elsewhere.</summary>
    public Task RecordAsync(string what, IReadOnlyList<string> subjects, string detail, CancellationToken cancellationToken) =>
        audit.AppendAsync(new AuditEntry(Who(), "", what, true, null, subjects, detail), cancellationToken);

    private static AuditEntry AdmissionOf(DataUse use, Verdict verdict) =>
        new(Who(), use.By, use.IsDownload ? AuditedAttribute.Export : "admit", verdict.Rule is null, verdict.Rule,
            [.. use.Inputs.Union(use.Outputs)], verdict.Detail)
        {
            Action = use.IsDownload ? null : use.Action,
            Reads = use.Inputs.Count > 0 && !use.IsMetadataOnly ? use.Inputs : null,
            Writes = use.Outputs.Count > 0 && !use.IsMetadataOnly ? use.Outputs : null,
            Destinations = use.LeavesBy.Count > 0 && !use.IsMetadataOnly ? use.LeavesBy : null,
        };

    private static void Enforce(Verdict verdict)
    {
        if (verdict.Rule is { } rule)
            throw new DataPolicyException(rule, verdict.Detail);
    }

    private static string Who() => Caller.Current?.Name ?? "the app";

    private async Task<DataUse?> CurrentUseAsync(GovernedSubject subject, CancellationToken cancellationToken)
    {
        if (DataFlow.Current?.Use is { } given && (!subject.IsAside || subject.Owner == given.By))
            return given;
        if ((subject.IsAside ? subject.JobId : DataFlow.Current?.JobId) is not { } jobId)
            return null;
        if (_uses.TryGetValue(jobId, out var known))
            return known;
        if (await uses(jobId, cancellationToken) is not { } use)
            return null;
        if (_uses.Count >= MostRemembered)
            _uses.Clear();
        return _uses[jobId] = use;
    }

    // What a job may do was decided, and recorded, when it was submitted: its thousand tasks need not all write the same into one log.
    private async Task RecordUseAsync(GovernedSubject subject, string by, string what, IReadOnlyList<string> subjects, Verdict verdict, CancellationToken cancellationToken)
    {
        if (verdict.Rule is null && !subject.IsAside && Caller.Current is null && DataFlow.Current?.JobId is { } job && await CurrentUseAsync(subject, cancellationToken) is { } admitted
            && subjects.All(s => admitted.Inputs.Contains(s) || admitted.Outputs.Contains(s) || s == DataUse.Result(job)))
            return;
        await RecordOnceAsync(by, what, subjects, verdict, cancellationToken);
    }

    private async Task RecordOnceAsync(string by, string what, IReadOnlyList<string> subjects, Verdict verdict, CancellationToken cancellationToken)
    {
        var key = $"{Who()}|{by}|{what}|{string.Join('|', subjects)}|{verdict.Rule}|{verdict.Detail}";
        if (_recorded.TryGetValue(key, out var at) && time.GetElapsedTime(at) < s_oneDecision)
            return;
        await RecordAsync(by, what, subjects, verdict, cancellationToken);
        if (_recorded.Count >= MostRemembered)
            _recorded.Clear();
        _recorded[key] = time.GetTimestamp();
    }

    private Task RecordInheritedAsync(DataUse use, GovernedSubject subject, ResidencyPolicy inherited, Verdict verdict, CancellationToken cancellationToken) => subject.IsOfJob
        ? Task.CompletedTask // It goes without saying: each job would write two more records.
        : RecordAsync(use.By, "inherit", [subject.Name],
            verdict with { Detail = $"{subject.Name} may be processed only in {inherited}, inherited from {string.Join(", ", use.Inputs)}" },
            cancellationToken);

    private Task RecordAsync(string by, string what, IReadOnlyList<string> subjects, Verdict verdict, CancellationToken cancellationToken) =>
        audit.AppendAsync(new AuditEntry(Who(), by, what, verdict.Rule is null, verdict.Rule, subjects, verdict.Detail), cancellationToken);
}
