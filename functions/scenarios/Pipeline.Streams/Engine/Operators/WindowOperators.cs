using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>Closes windows, and emits running totals.</summary>
internal class WindowOperator : ResultOperator
{
    private readonly WindowCloser _closer;
    private readonly PreparedSql _writeClosed;

    public WindowOperator(OperatorContext context, StatePlan plan)
        : base(context, plan)
    {
        _closer = new WindowCloser(context.Session, plan, Window, State, context.Options.Since);
        _writeClosed = context.Session.PrepareResult(_closer.RowsSql, plan.Result, context.FileOf("closed"));
    }

    public override WindowResults Close(long watermark, CancellationToken cancellationToken) =>
        _closer.Close(Delayed(watermark), cancellationToken);

    public override long WriteClosed(string path, long firstRow, long count, CancellationToken cancellationToken)
    {
        var rows = _writeClosed.Run(cancellationToken, firstRow, firstRow + count);
        PortableFile.Replace(Context.FileOf("closed"), path);
        return rows;
    }

    public override bool WriteFormer(WindowResults closed, string path, CancellationToken cancellationToken) =>
        _closer.Retract(closed, cancellationToken) > 0 && Write($"FROM {WindowCloser.Retracted}", path, cancellationToken) > 0;

    public override void Dispose()
    {
        _closer.Dispose();
        _writeClosed.Dispose();
        base.Dispose();
    }
}

/// <summary>Groups the rows of an interval join or of temporal joins.</summary>
internal sealed class JoinedWindowOperator : WindowOperator
{
    private readonly JoinedWindowPlan _plan;
    private readonly EventHistory _history;
    private bool _isFinishing;

    private JoinedWindowOperator(OperatorContext context, JoinedWindowPlan plan)
        : base(context, plan)
    {
        _plan = plan;
        _history = new EventHistory(context.Session, plan.History, new GroupedRows(context.Session, plan.Joined, State), context.Scans);
    }

    public override StreamPosition Position => _plan.History.Waits
        ? State.Position with { Join = new JoinPosition(_history.Position.Horizon, _history.Position.Revision) }
        : State.Position;

    public override long BufferedEvents => _history.Count;

    public override long Delay => _plan.Delay;

    public static JoinedWindowOperator Open(OperatorContext context, JoinedWindowPlan plan)
    {
        context.Session.Execute($"CREATE TABLE {JoinedWindowPlan.Table} AS {SqlText.EmptySelect(plan.Joined.Schema.Columns)}");
        return new JoinedWindowOperator(context, plan);
    }

    public override AppendOutcome Append(ScannedEvents events, CancellationToken cancellationToken)
    {
        _history.Append(events.Source, cancellationToken);
        return AppendOutcome.Taken;
    }

    public override StateFiles OpenFiles(EventDeduplicator? deduplicator) => new(Context, deduplicator, State, _history);

    public override void Advance(long horizon, CancellationToken cancellationToken) => _history.Advance(horizon, cancellationToken);

    public override void Finish(CancellationToken cancellationToken)
    {
        _history.Finish(cancellationToken);
        _isFinishing = State.Rows > 0;
    }

    // A window is not emitted while some of its events wait to be joined.
    public override WindowResults Close(long watermark, CancellationToken cancellationToken)
    {
        var waits = _plan.History.Waits && !_isFinishing;
        _isFinishing = false;
        return base.Close(waits ? Math.Min(watermark, _history.Position.Horizon) : watermark, cancellationToken);
    }

    public override void Dispose()
    {
        _history.Dispose();
        base.Dispose();
    }
}
