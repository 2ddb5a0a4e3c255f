using System.Globalization;
using System.Text.RegularExpressions;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>
/// A statement between a script's BEGIN and its end. The orchestrator knows only the names of steps, so the name has it all, as in
/// <c>statement3-commit2-stages</c>.
/// </summary>
/// <param name="Statement">The name that it would have outside a transaction.</param>
/// <param name="Block">Its transaction.</param>
/// <param name="Mode">How it runs there.</param>
internal sealed partial record TransactionStep(string Statement, ScriptBlock Block, TransactionMode Mode)
{
    /// <summary>The activity that takes a <see cref="TransactionEnd"/>.</summary>
    public const string EndActivity = "EndScriptTransaction";

    public string Name =>
        $"{Statement}-{(Block.Commits ? "commit" : "rollback")}{SqlText.Number(Block.Number)}-{Mode.ToString().ToLowerInvariant()}";

    /// <summary>Null for the name of another step.</summary>
    public static TransactionStep? Parse(string? name)
    {
        if (StepName().Match(name ?? "") is not { Success: true, Groups: var parts }) return null;
        var block = new ScriptBlock(int.Parse(parts[3].Value, CultureInfo.InvariantCulture), Commits: parts[2].Value == "commit");
        return new TransactionStep(parts[1].Value, block, Enum.Parse<TransactionMode>(parts[4].Value, ignoreCase: true));
    }

    /// <summary>What messages call a step of any kind.</summary>
    public static string TitleOf(string name) => Parse(name)?.Statement ?? name;

    /// <summary>The steps of a resumed workflow, where those of a transaction that has not ended run again.</summary>
    public static List<StepShape> WithoutUndone(List<StepShape> steps)
    {
        var undone = steps.Where(step => step.ReusedJob is null).Select(step => Parse(step.Name)?.Block).ToHashSet();
        List<StepShape> resumed = [.. steps];
        int[] previous = [];
        foreach (var (index, step) in steps.Index())
        {
            if (Parse(step.Name) is not { } own || !undone.Contains(own.Block)) continue;
            // What was not staged stands, so the next statement must wait for the one before it.
            if (own.Mode == TransactionMode.Outside && step.ReusedJob is not null) continue;
            resumed[index] = step with { ReusedJob = null, DependsOn = [.. step.DependsOn.Union(previous)] };
            previous = [index];
        }

        return resumed;
    }

    /// <summary>Whether a step that is to run belongs to the same transaction.</summary>
    public bool SharesTransactionWith(StepShape other) => other.ReusedJob is null && Parse(other.Name)?.Block == Block;

    public string TransactionOf(string workflow) => Fingerprint.Of([workflow, SqlText.Number(Block.Number)])[..TransactionScope.IdLength];

    /// <summary>The id of its job, which names the transaction.</summary>
    public string JobIdOf(string workflow)
    {
        var end = WorkflowFiles.Separator + Statement + TransactionScope.JobSuffix(TransactionOf(workflow), Mode == TransactionMode.Stages);
        return workflow[..Math.Min(workflow.Length, JobId.MaxLength - end.Length)] + end;
    }

    /// <summary>Makes its job the running statement. The first step begins the transaction.</summary>
    /// <exception cref="SpecException">The transaction has ended.</exception>
    public async Task<TransactionRecord> StartAsync(TransactionStore records, string workflow, bool isFirst, CancellationToken ct)
    {
        while (true)
        {
            var record = await records.FindAsync(TransactionOf(workflow), ct);
            if (isFirst) record ??= new TransactionRecord(TransactionOf(workflow), Caller.Current?.Name);
            if (record is not { State: TransactionState.Open } || (isFirst && record.Commits.Count > 0))
                throw new SpecException("/query", TransactionStore.Ended().Message);
            if (await records.TryWriteAsync(record with { RunningJob = JobIdOf(workflow) }, ct) is { } started) return started;
        }
    }

    [GeneratedRegex("^(statement[0-9]{1,6})-(commit|rollback)([0-9]{1,6})-(outside|reads|stages)$")]
    private static partial Regex StepName();
}

/// <summary>A kind of job that can be a <see cref="TransactionStep"/>.</summary>
internal interface ITransactionalJobKind
{
    /// <summary>Checks that a statement can run in a transaction as its step says, and lets it see the latest commits.</summary>
    /// <exception cref="SpecException">It cannot.</exception>
    Task PrepareAsync(JobSpec spec, TransactionRecord record, TransactionMode mode, CancellationToken ct);
}

/// <summary>Asks for the end of a script's transaction.</summary>
/// <param name="Run">The workflow's run.</param>
/// <param name="Transaction">The transaction.</param>
/// <param name="Commits">False to roll it back.</param>
public sealed record TransactionEnd(JobRun Run, string Transaction, bool Commits);

/// <summary>How a script's transaction has ended.</summary>
/// <param name="Warnings">What its user must be told.</param>
/// <param name="Error">Why it has not committed, or may not have.</param>
public sealed record TransactionOutcome(IReadOnlyList<string> Warnings, JobError? Error = null);
