using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>Maintains a result over stored rows or running totals.</summary>
internal sealed class MaintainedOperator : ResultOperator
{
    public MaintainedOperator(OperatorContext context, MaintainedPlan plan)
        : base(context, plan) => Query = new IncrementalQuery(context.Session, plan, State, context.Options);

    public IncrementalQuery Query { get; }

    public override StateFiles OpenFiles(EventDeduplicator? deduplicator) => new(Context, deduplicator, State, result: Query.Result);

    public override WindowResults Close(long watermark, CancellationToken cancellationToken) => Query.Close(watermark, cancellationToken);

    public override long WriteClosed(string path, long firstRow, long count, CancellationToken cancellationToken) =>
        Write($"FROM ({Query.LatestSql}) LIMIT {SqlText.Number(count)} OFFSET {SqlText.Number(firstRow)}", path, cancellationToken);

    public override bool WriteFormer(WindowResults closed, string path, CancellationToken cancellationToken)
    {
        Write(Query.FormerSql, path, cancellationToken);
        return true;
    }

    public override void Repeat()
    {
        State.Correct();
        Query.Repeat();
    }
}
