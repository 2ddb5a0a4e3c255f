namespace Pipeline.Storage;

/// <summary>
/// A transaction as one request or task takes part in it. <see cref="DatasetCatalog.In"/> gives the catalog that sees its staged commits.
/// </summary>
internal sealed class OpenTransaction
{
    private TransactionRecord? _record;

    private OpenTransaction(string id) => Id = id;

    public string Id { get; }

    /// <summary>The job that runs; null in a request.</summary>
    public string? Job { get; private init; }

    /// <summary>Whether the job's commits are staged, or only its reads belong to the transaction.</summary>
    public TransactionMode Mode { get; private init; } = TransactionMode.Reads;

    /// <summary>For a request, which reads the staged commits.</summary>
    public static OpenTransaction ForReading(TransactionRecord record) => new(record.Id) { _record = record };

    /// <summary>For the record's running statement, which stages its commits.</summary>
    public static OpenTransaction ForStatement(TransactionRecord record) =>
        new(record.Id) { _record = record, Job = record.RunningJob, Mode = TransactionMode.Stages };

    /// <summary>For a task of a job, which reads the record when it first needs it.</summary>
    public static OpenTransaction ForJob(string jobId, JobTransaction transaction) =>
        new(transaction.Id) { Job = jobId, Mode = transaction.Stages ? TransactionMode.Stages : TransactionMode.Reads };

    /// <summary>The record; null if the transaction has ended, or the job is not one of its statements.</summary>
    public async Task<TransactionRecord?> FindAsync(TransactionStore transactions, CancellationToken ct)
    {
        if (_record is { } known) return known;
        var record = await transactions.FindAsync(Id, ct);
        var isMember = record?.State == TransactionState.Open && (record.RunningJob == Job || record.Commits.Any(own => own.Job == Job));
        return _record = isMember ? record : null;
    }

    /// <summary>Caches the record that was just stored. With null, the next use reads the record again.</summary>
    public void Cache(TransactionRecord? record) => _record = record;
}
