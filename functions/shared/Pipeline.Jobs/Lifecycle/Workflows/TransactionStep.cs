using System.Text.Json.Nodes;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>What a step has if it is a statement between a script's BEGIN and its end.</summary>
/// <param name="Block">Its transaction.</param>
/// <param name="Control">The <see cref="ScriptStatement.Control"/> that runs before its job; null for none.</param>
internal sealed record TransactionStep(ScriptBlock Block, string? Control = null)
{
    /// <summary>The activity that takes a <see cref="TransactionEnd"/>.</summary>
    public const string EndActivity = "EndScriptTransaction";

    /// <summary>The step's field.</summary>
    public const string Field = "transaction";

    /// <summary>Null for a step outside of transactions.</summary>
    public static TransactionStep? Of(StepShape step) => step.Transaction ?? ReleasedTransactionStep.Parse(step.Name)?.Step;

    public static TransactionStep? Read(SpecReader? reader)
    {
        if (reader is null) return null;
        var step = new TransactionStep(new(reader.Read(Fields.Number), reader.Read(Fields.End) == "commit"), reader.Read(Fields.Control));
        reader.End();
        return step;
    }

    /// <summary>What messages call a step of any kind.</summary>
    public static string TitleOf(string name) => ReleasedTransactionStep.Parse(name)?.Statement ?? name;

    /// <summary>The steps of a resumed workflow, where those of a transaction that has not ended run again.</summary>
    public static async Task<List<StepShape>> WithoutUndoneAsync(IObjectStore store, List<StepShape> steps, CancellationToken ct)
    {
        var undone = steps.Where(step => step.ReusedJob is null).Select(step => Of(step)?.Block).ToHashSet();
        List<StepShape> resumed = [.. steps];
        int[] previous = [];
        foreach (var (index, step) in steps.Index())
        {
            if (Of(step) is not { } own || !undone.Contains(own.Block)) continue;
            // What version 1.6 or earlier did not stage stands, so the next statement must wait for the one before it.
            if (step.ReusedJob is { } job && (ReleasedTransactionStep.Parse(step.Name)?.Mode == TransactionMode.Outside
                || await store.FindAsync(JobFiles.Container, WorkflowFiles.Unstaged(job), ct) is not null))
                continue;
            resumed[index] = step with { ReusedJob = null, DependsOn = [.. step.DependsOn.Union(previous)] };
            previous = [index];
        }

        return resumed;
    }

    public JsonObject ToJson()
    {
        var json = new JsonObject { ["number"] = Block.Number, ["end"] = Block.Commits ? "commit" : "rollback" };
        if (Control is not null) json["control"] = Control;
        return json;
    }

    /// <summary>Whether a step that is to run belongs to the same transaction.</summary>
    public bool SharesTransactionWith(StepShape other) => other.ReusedJob is null && Of(other)?.Block == Block;

    public string TransactionOf(string workflow) => Fingerprint.Of([workflow, SqlText.Number(Block.Number)])[..TransactionId.Length];

    /// <summary>Makes a job the running statement. The first step begins the transaction.</summary>
    /// <exception cref="SpecException">The transaction has ended, or has gone on.</exception>
    public async Task<TransactionRecord> StartAsync(
        TransactionStore records, StepAttempt attempt, string job, bool isFirst, CancellationToken ct)
    {
        var id = TransactionOf(attempt.Run.JobId);
        while (true)
        {
            var record = await records.FindAsync(id, ct);
            if (isFirst) record ??= new TransactionRecord(id, Caller.Current?.Name);
            if (record is not { State: TransactionState.Open } || record.Step > attempt.Step || (isFirst && record.Commits.Count > 0))
                throw new SpecException("/query", TransactionStore.Ended().Message);
            if (await records.TryWriteAsync(record with { RunningJob = job, Step = attempt.Step }, ct) is { } started) return started;
        }
    }

    internal static class Fields
    {
        public static readonly SpecTable Table = new();
        public static readonly SpecField<int> Number = Table.Integer("number", 1, WorkflowSpec.MaxJobs, 1,
            "Identifies the transaction within the workflow.");
        public static readonly SpecField<string> End = Table.Choice("end", ["commit", "rollback"], "commit",
            "How it ends after its last step.");
        public static readonly SpecField<string?> Control = Table.Lines("control",
            "A statement such as SAVEPOINT, which runs before the step's job.", maxLength: 4_000);
    }
}

/// <summary>A kind of job that can be a <see cref="TransactionStep"/>.</summary>
internal interface ITransactionalJobKind
{
    /// <summary>Runs a step's control statement, decides how its job runs, and lets that see the latest commits.</summary>
    /// <exception cref="SpecException">It cannot run in the transaction.</exception>
    Task<TransactionMode> PrepareAsync(JobSpec spec, TransactionRecord record, string? control, CancellationToken ct);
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
