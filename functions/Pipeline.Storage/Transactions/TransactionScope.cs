using System.Security.Cryptography;

namespace Pipeline.Storage;

/// <summary>The transaction whose staged commits the running request or task sees.</summary>
internal sealed class TransactionScope : IDisposable
{
    public const int IdLength = 16;

    private static readonly AsyncLocal<TransactionScope?> s_current = new();

    private TransactionRecord? _record;

    // Background work that a request has started keeps its execution context.
    private volatile bool _hasEnded;

    private TransactionScope(string id) => Id = id;

    /// <summary>Null outside a transaction.</summary>
    public static TransactionScope? Current => s_current.Value is { _hasEnded: false } scope ? scope : null;

    /// <summary>Whether the commits of the running task are staged, so that nothing else may follow from them yet.</summary>
    public static bool IsStaging => Current?.Stages == true;

    public string Id { get; }

    /// <summary>The job that runs; null in a request.</summary>
    public string? Job { get; private init; }

    private bool Stages { get; init; }

    public static string NewId() => RandomNumberGenerator.GetHexString(IdLength, lowercase: true);

    public static bool IsId(string id) => id.Length == IdLength && id.All(char.IsAsciiHexDigitLower);

    /// <summary>Reads in a transaction until it is disposed, or the calling asynchronous method ends.</summary>
    public static TransactionScope Enter(TransactionRecord record) => s_current.Value = new(record.Id) { _record = record };

    /// <summary>The same for its running statement, whose commits are staged.</summary>
    public static TransactionScope EnterStatement(TransactionRecord record) =>
        s_current.Value = new(record.Id) { _record = record, Job = record.RunningJob, Stages = true };

    /// <summary>Runs in the transaction of a job, if it has one, until the calling asynchronous method ends.</summary>
    public static void EnterJob(string jobId, JobTransaction? transaction) =>
        s_current.Value = transaction is null ? null : new(transaction.Id) { Job = jobId, Stages = transaction.Stages };

    /// <summary>Runs outside of any transaction until the calling asynchronous method ends.</summary>
    public static void Leave() => s_current.Value = null;

    /// <summary>Its record; null if it has ended, or the job is not one of its statements.</summary>
    public async Task<TransactionRecord?> FindAsync(TransactionStore transactions, CancellationToken ct)
    {
        if (_record is { } known) return known;
        var record = await transactions.FindAsync(Id, ct);
        var isMember = record?.State == TransactionState.Open && (record.RunningJob == Job || record.Commits.Any(own => own.Job == Job));
        return _record = isMember ? record : null;
    }

    /// <summary>Keeps the record that was just stored. With null, the next use reads it again.</summary>
    public void Keep(TransactionRecord? record) => _record = record;

    public void Dispose() => _hasEnded = true;
}
