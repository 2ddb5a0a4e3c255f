using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>An operator whose rows are emitted once, and never change.</summary>
internal abstract class RowOperator(OperatorContext context, IReadOnlyList<string> queries) : StreamOperator(context)
{
    public RowOutput Rows { get; } = new(context.Session, context.Query.Result, queries, context.Options.Folder);

    public override void Dispose() => Rows.Dispose();
}

/// <summary>Filters and projects events, and joins them with reference tables.</summary>
internal sealed class StatelessOperator(OperatorContext context, RowPlan plan) : RowOperator(context, plan.Queries)
{
    public override AppendOutcome Append(ScannedEvents events, CancellationToken cancellationToken)
    {
        Rows.Append(events.Source, cancellationToken);
        return AppendOutcome.Taken;
    }

    public override StateFiles OpenFiles(EventDeduplicator? deduplicator) => new(Context, deduplicator);
}

/// <summary>Runs interval joins, ASOF and temporal joins, and OVER.</summary>
internal sealed class BufferedOperator : RowOperator
{
    private readonly EventHistory _history;

    public BufferedOperator(OperatorContext context, BufferedPlan plan)
        : base(context, []) => _history = new EventHistory(context.Session, plan.History, Rows, context.Scans);

    public override StreamPosition Position => _history.Position;

    public override long BufferedEvents => _history.Count;

    public override AppendOutcome Append(ScannedEvents events, CancellationToken cancellationToken)
    {
        _history.Append(events.Source, cancellationToken);
        return AppendOutcome.Taken;
    }

    public override StateFiles OpenFiles(EventDeduplicator? deduplicator) =>
        new(Context, deduplicator, history: _history, result: _history.Accumulators);

    public override long CountKeys(long limit) => BufferedEvents + (_history.Accumulators?.CountKeys(limit - BufferedEvents) ?? 0);

    public override void Advance(long horizon, CancellationToken cancellationToken) => _history.Advance(horizon, cancellationToken);

    public override void Finish(CancellationToken cancellationToken) => _history.Finish(cancellationToken);

    public override void Dispose()
    {
        _history.Dispose();
        base.Dispose();
    }
}
