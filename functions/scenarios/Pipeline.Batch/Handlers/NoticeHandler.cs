using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Handles the statements that only tune a database. They are checked, and commit nothing.</summary>
internal sealed class NoticeHandler(NoticeStatement notice) : WriteHandler(notice)
{
    private readonly NoticeStatement _notice = notice;

    public static IReadOnlyList<StatementForm> Forms =>
    [
        new("CREATE INDEX ON t (n)", "Has no effect, and warns of that. So do DROP INDEX and ANALYZE.", Pages.Indexes),
        new("CREATE SEQUENCE s", "Has no effect either: an identity column counts by itself.", Pages.Identity),
    ];

    public override TransactionMode TransactionMode => TransactionMode.Reads;

    public override string CommandOf(BatchSpec spec) => _notice.Operation;

    public override DataUse UseOf(BatchSpec spec, DataUse use) => use with { IsPrivate = true };

    public override async Task<LoweredQuery> PlanAsync(QueryLowering lowering, LoweredQuery job, CancellationToken ct)
    {
        await lowering.DescribeAsync(job, _notice.Query, ct);
        if (lowering.IsForJob && _notice.Indexes.Count > 0) await EnsureAreNoKeysAsync(lowering.Datasets.Relations, ct);
        var notices = new[] { $"{_notice.Operation} has no effect: {_notice.Reason}." };
        return WithoutQuery(job, new PlannedStatement(_notice.Operation) { Notices = notices });
    }

    // A unique index would still be enforced. The statement does not name its table.
    private async Task EnsureAreNoKeysAsync(RelationCatalog relations, CancellationToken ct)
    {
        var names = _notice.Indexes.Select(index => index.Table).ToHashSet(StringComparer.OrdinalIgnoreCase);
        foreach (var relation in await relations.ListAsync("", ct))
        {
            if (TableConstraints.Of(relation.Table).Keys.FirstOrDefault(own => names.Contains(own.Name)) is not { } key) continue;
            throw new StorageException("DROP INDEX is not supported for a unique index, which is a constraint. "
                + $"Write ALTER TABLE {SqlText.Name(relation.Name)} DROP CONSTRAINT {SqlText.Name(key.Name)}.")
            {
                Code = ErrorCodes.NotSupported,
            };
        }
    }
}
