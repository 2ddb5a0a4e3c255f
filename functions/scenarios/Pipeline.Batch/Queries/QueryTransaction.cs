using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>The transaction that a request to the query API runs in.</summary>
internal sealed class QueryTransaction
{
    /// <summary>The request's field with the transaction's id.</summary>
    public const string Field = "transaction";

    /// <summary>In place of an id: begins a transaction if the statement is staged.</summary>
    public const string New = "new";

    /// <summary>Has the transaction's id in the answer to a statement that is staged, or that locks what it reads.</summary>
    public const string Header = "Pipeline-Transaction";

    private readonly HttpContext _context;
    private readonly BatchPublisher _publisher;
    private TransactionRecord _record;
    private OpenTransaction? _open;

    private QueryTransaction(HttpContext context, BatchPublisher publisher, TransactionRecord record) =>
        (_context, _publisher, _record) = (context, publisher, record);

    /// <summary>Whether the transaction fails if another writer changes a table that this statement reads.</summary>
    public bool LocksReads { get => field || _record.LocksReads; set; }

    private BatchPublisher Publisher => _publisher.In(_open);

    private Transactions Transactions => _publisher.Tables.Transactions;

    /// <summary>Whether no statement has begun the transaction yet.</summary>
    public bool IsNew => _record.ETag is null;

    /// <exception cref="StorageException">It has ended, or is another user's.</exception>
    public static async Task<QueryTransaction> OpenAsync(HttpContext context, string id, CancellationToken ct)
    {
        var publisher = context.RequestServices.GetRequiredService<BatchPublisher>();
        var owner = Caller.Current?.Name;
        var record = id == New ? new TransactionRecord(TransactionId.New(), owner)
            : await publisher.Tables.Transactions.FindAsync(id, owner, ct);
        return new QueryTransaction(context, publisher, record ?? throw TransactionStore.Ended());
    }

    /// <summary>Runs a statement that controls the transaction. Returns false for LOCK, which is a query, and for null.</summary>
    public async Task<bool> TryControlAsync(TransactionStatement? statement, IDataPolicy policy, CancellationToken ct)
    {
        if (_record.State != TransactionState.Open && statement is not TransactionStatement.Rollback) throw TransactionStore.Ended();
        switch (statement)
        {
            case null or TransactionStatement.LockTables:
                return false;
            case TransactionStatement.Commit:
                if (!IsNew) await CommitAsync(policy, ct);
                return true;
            case TransactionStatement.Rollback:
                await Transactions.AbortAsync(_record.Id, hasNoCommit: false, ct);
                return true;
            default:
                _context.Response.Headers[Header] = (await new TransactionHandler(_publisher, _record).ApplyAsync(statement, ct)).Id;
                return true;
        }
    }

    /// <summary>If the statement <see cref="LocksReads"/>, records the versions of its tables. That begins a new transaction.</summary>
    public async Task LockReadsAsync(RelationCatalog relations, BatchSpec spec, CancellationToken ct)
    {
        if (!LocksReads) return;
        _record = await new StagingRules(Publisher, _record).LockReadsAsync(relations, spec, ct);
        _open?.Cache(_record);
        _context.Response.Headers[Header] = _record.Id;
    }

    /// <inheritdoc cref="Transactions.RebaseAsync"/>
    public async Task RebaseAsync(CancellationToken ct) => _record = await Transactions.RebaseAsync(_record, ct);

    /// <summary>The transaction for the request's catalog. The user's rights are checked against its staged tables from now on.</summary>
    public OpenTransaction BeginReading()
    {
        _open = OpenTransaction.ForReading(_record);
        AccessContext.Current?.Transaction = _open;
        return _open;
    }

    /// <summary>Submits the job of a statement.</summary>
    /// <param name="spec">The statement.</param>
    /// <param name="use">The data that it names.</param>
    /// <param name="check">Checks it without running it.</param>
    /// <param name="submit">Submits it with an id and a transaction, or with neither.</param>
    /// <param name="ct">Cancels the work.</param>
    /// <exception cref="StorageException">No rollback could undo it.</exception>
    public async Task<(string Id, string Kind)> SubmitAsync(
        BatchSpec spec, DataUse use, Func<Task> check, Func<string?, JobTransaction?, Task<(string Id, string Kind)>> submit,
        CancellationToken ct)
    {
        var rules = new StagingRules(Publisher, _record);
        await rules.AdmitAsync(spec, use, check, ct);
        var changes = spec.Handler.TransactionMode == TransactionMode.Stages;
        if (!changes && !LocksReads && !_record.HasChanges())
        {
            AccessContext.Current?.Transaction = null;
            return await submit(null, null);
        }

        var id = JobId.New(_publisher.Datasets.Time.GetUtcNow());
        var begins = IsNew;
        var temporary = await rules.FindNewTemporaryAsync(spec, ct);
        await LockReadsAsync(Publisher.Datasets.Relations, spec, ct);
        var record = await new StagingRules(Publisher, _record).LockAsync(spec, ct);
        if (temporary is not null) record = record with { Temporaries = [.. record.Temporaries, temporary] };
        await Transactions.StartJobAsync(record, id, ct);
        try
        {
            var job = await submit(id, new JobTransaction(_record.Id, Stages: changes && temporary is null));
            if (changes) _context.Response.Headers[Header] = _record.Id;
            return job;
        }
        catch when (begins)
        {
            _context.Response.Headers.Remove(Header);
            await Transactions.AbortAsync(_record.Id, hasNoCommit: true, CancellationToken.None);
            throw;
        }
    }

    private Task CommitAsync(IDataPolicy policy, CancellationToken ct) => AuditScope.RunAsync(async () =>
    {
        var use = new DataUse("query", [], [.. _record.Tables.Select(table => DataUse.Dataset(table.Name))]) { Action = "COMMIT" };
        QueryTrace.Current?.Use = use;
        await policy.EnsureAsync(use, ct);
        QueryAnswer.AddHeaders(_context.Response, await new TransactionHandler(_publisher, _record).CommitAsync(ct));
    });
}
