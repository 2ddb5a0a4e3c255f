using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>What an operator runs in.</summary>
internal sealed record OperatorContext(DuckDbSession Session, StreamQuery Query, StreamTaskOptions Options)
{
    /// <summary>For each source, the table function that reads its next events.</summary>
    public IReadOnlyList<string> Scans { get; } = [.. Query.Sources.Select((_, i) => $"{SplitNames.Prefix}scan{SqlText.Number(i)}")];

    public string FileOf(string name) => Path.Combine(Options.Folder, $"{name}.parquet");
}

/// <summary>The events that the scan of a source reads: a range of a run.</summary>
internal readonly record struct ScannedEvents(EventRun Run, int From, int To, int Source, int Partition, int TimeColumn);

/// <summary>What an operator has done with some events.</summary>
internal enum AppendOutcome
{
    Taken,
    AllLate,

    /// <summary>It has taken none, and must get them in smaller parts.</summary>
    SomeLate,
}

/// <summary>Runs one kind of <see cref="StreamPlan"/> for a <see cref="StreamTask"/>, whose members describe these.</summary>
internal abstract class StreamOperator(OperatorContext context) : IDisposable
{
    public virtual StreamPosition Position => StreamPosition.Start;

    public virtual long BufferedEvents => 0;

    protected OperatorContext Context => context;

    public static StreamOperator Create(OperatorContext context) => context.Query.Plan switch
    {
        RowPlan plan => new StatelessOperator(context, plan),
        ProcessPlan plan => new ProcessOperator(context, plan),
        BufferedPlan plan => new BufferedOperator(context, plan),
        WindowPlan plan when context.Options.OnlySends => new StateOperator(context, plan),
        WindowPlan plan => new WindowOperator(context, plan),
        JoinedWindowPlan plan => JoinedWindowOperator.Open(context, plan),
        MaintainedPlan plan when context.Options.IsPartial => new StateOperator(context, plan),
        var plan => new MaintainedOperator(context, (MaintainedPlan)plan),
    };

    public abstract AppendOutcome Append(ScannedEvents events, CancellationToken cancellationToken);

    /// <summary>The files of its state, which also hold the keys of deduplication.</summary>
    public abstract StateFiles OpenFiles(EventDeduplicator? deduplicator);

    public virtual long CountKeys(long limit) => BufferedEvents;

    public virtual void Advance(long horizon, CancellationToken cancellationToken)
    {
    }

    public virtual void Finish(CancellationToken cancellationToken)
    {
    }

    public virtual void Confirm(long horizon) => Advance(horizon, CancellationToken.None);

    public abstract void Dispose();
}
