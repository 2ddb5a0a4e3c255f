using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>Turns events into states. By itself, it only sends them through the shuffle.</summary>
internal class StateOperator(OperatorContext context, StatePlan plan) : StreamOperator(context)
{
    private readonly Lazy<ShuffleWriter> _shuffle = new(() => new ShuffleWriter(context.Session, plan.State, context.FileOf("shuffle")));

    public WindowState State { get; } = new(context.Session, plan, context.Query.Window!, context.FileOf("delta"))
    {
        Clock = context.Options.Clock,
    };

    public override StreamPosition Position => State.Position;

    /// <summary>How long rows may come after the time that they are grouped by, in microseconds.</summary>
    public virtual long Delay => 0;

    protected StreamWindow Window => Context.Query.Window!;

    public override AppendOutcome Append(ScannedEvents events, CancellationToken cancellationToken)
    {
        var earliest = events.Run.Earliest(events.TimeColumn, events.From, events.To);
        var rows = State.Append(HubPartition.Number(events.Source, events.Partition), earliest, events.Run.Horizon, cancellationToken);

        // Only other events keep a session open for one that is older than the gap.
        var late = Window.LastCompleteAt(earliest) <= events.Run.Horizon && !Context.Options.IsPartial ? State.RejectLateRows() : 0;
        if (late == rows && rows > 0) return AppendOutcome.AllLate;
        if (late == 0 || events.To - events.From == 1) return AppendOutcome.Taken;
        State.TakeBack();
        return AppendOutcome.SomeLate;
    }

    public override StateFiles OpenFiles(EventDeduplicator? deduplicator) => new(Context, deduplicator, State);

    public override long CountKeys(long limit) => State.CountKeys(limit);

    public override void Confirm(long horizon)
    {
        Advance(horizon, CancellationToken.None);
        State.Confirm(Window.Kind == StreamWindowKind.Always ? long.MinValue : Window.ClosingAt(Delayed(horizon)));
    }

    public async Task<IReadOnlyList<ShufflePart>> TakeShuffleAsync(int partitions, ShuffleBy by, CancellationToken cancellationToken)
    {
        if (State.Rows == 0) return [];
        var parts = await _shuffle.Value.WriteAsync(partitions, by, cancellationToken);
        State.Clear();
        return parts;
    }

    public override void Dispose()
    {
        State.Dispose();
        if (_shuffle.IsValueCreated) _shuffle.Value.Dispose();
    }

    protected long Delayed(long watermark) => watermark < long.MinValue / 2 ? watermark : watermark - Delay;
}

/// <summary>An operator that computes a result from its states, and may replace rows that it has emitted.</summary>
internal abstract class ResultOperator(OperatorContext context, StatePlan plan) : StateOperator(context, plan)
{
    public abstract WindowResults Close(long watermark, CancellationToken cancellationToken);

    public abstract long WriteClosed(string path, long firstRow, long count, CancellationToken cancellationToken);

    public abstract bool WriteFormer(WindowResults closed, string path, CancellationToken cancellationToken);

    public virtual void Repeat() => State.Correct();

    protected long Write(string sql, string path, CancellationToken cancellationToken)
    {
        using var copy = Context.Session.PrepareResult(sql, Context.Query.Result, path);
        return copy.Run(cancellationToken);
    }
}
