using Microsoft.Azure.Functions.Worker;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Ends the transactions of scripts.</summary>
public sealed class TransactionActivities(BatchPublisher publisher)
{
    private Transactions Transactions => publisher.Tables.Transactions;

    /// <summary>Commits a script's transaction, or rolls it back. It may run twice.</summary>
    [Function(TransactionStep.EndActivity)]
    public Task<TransactionOutcome> EndAsync([ActivityTrigger] TransactionEnd end, CancellationToken cancellationToken) =>
        JobTask.GuardAsync(
            publisher.Store, publisher.Datasets.Time, end.Run.JobId, "commit", token => EndOnceAsync(end, token), JobFaults.Describe,
            error => new TransactionOutcome([], error), cancellationToken);

    private async Task<TransactionOutcome> EndOnceAsync(TransactionEnd end, CancellationToken ct)
    {
        var receipt = $"{end.Run.Folder}transaction-{end.Transaction}.json";
        if (await WorkflowFiles.FindAsync<TransactionOutcome>(publisher.Store, receipt, ct) is { } earlier) return earlier;
        var outcome = new TransactionOutcome(await FinishAsync(end, ct));
        if (end.Commits) await WorkflowFiles.WriteAsync(publisher.Store, receipt, outcome, ct);
        return outcome;
    }

    private async Task<IReadOnlyList<string>> FinishAsync(TransactionEnd end, CancellationToken ct)
    {
        // Each table has got its policy from its own statement, and must not inherit from all that the script reads.
        DataFlow.Leave();
        var records = publisher.Datasets.Log.Transactions;
        var record = await records.FindAsync(end.Transaction, ct);
        if (end.Commits && record is { State: TransactionState.Open })
            return await new TransactionHandler(publisher, record).CommitAsync(ct);

        // This completes a transaction that has decided to commit.
        await Transactions.AbortAsync(end.Transaction, hasNoCommit: false, ct);
        return !end.Commits || record is { State: TransactionState.Committed } ? [] : throw new StorageException(
            "The COMMIT was interrupted, or the transaction had ended. It has written all or nothing: check a table's history.");
    }
}
