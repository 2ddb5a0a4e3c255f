using System.Data.Common;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>Runs a process function. An event that does not fit its type fails on arrival, and so becomes a dead letter.</summary>
internal sealed class ProcessOperator : RowOperator, IRowTarget
{
    private const int MaxShownCharacters = 500;

    private readonly ProcessPlan _plan;
    private readonly ProcessFunction _function;
    private readonly ProcessSql _sql;
    private readonly EventHistory _history;

    // The last query that the history has given.
    private string? _due;
    private bool _isArriving;

    public ProcessOperator(OperatorContext context, ProcessPlan plan)
        : base(context, [])
    {
        (_plan, _function) = (plan, context.Query.Function!);
        _sql = new ProcessSql(plan, _function);
        _history = new EventHistory(context.Session, plan.History, this, context.Scans);
        var key = plan.History.Tables[0].Keys.Zip(plan.Key, (name, position) => new ColumnSchema(name, plan.Input[position].Type));
        States = new KeyedStates(context.Session, key);
    }

    public KeyedStates States { get; }

    public override StreamPosition Position => _history.Position;

    public override long BufferedEvents => _history.Count;

    (long Place, long Rows) IRowTarget.Mark => Rows.Mark;

    public override long CountKeys(long limit) => BufferedEvents + States.Rows;

    public override StateFiles OpenFiles(EventDeduplicator? deduplicator) => new(Context, deduplicator, history: _history, result: States);

    public override AppendOutcome Append(ScannedEvents events, CancellationToken cancellationToken)
    {
        _isArriving = true;
        _history.Append(events.Source, cancellationToken);
        return AppendOutcome.Taken;
    }

    public override void Advance(long horizon, CancellationToken cancellationToken) =>
        Step(() => _history.Advance(horizon, cancellationToken), cancellationToken);

    public override void Finish(CancellationToken cancellationToken) => Step(() => _history.Finish(cancellationToken), cancellationToken);

    void IRowTarget.Append(string sql, CancellationToken cancellationToken)
    {
        if (_isArriving) Context.Session.Execute(_sql.Check(sql));
        else _due = sql;
    }

    void IRowTarget.TakeBack((long Place, long Rows) mark) => Rows.TakeBack(mark);

    public override void Dispose()
    {
        _history.Dispose();
        base.Dispose();
    }

    private static DateTime TimeOf(long micros) => Micros.ToTime(micros).UtcDateTime;

    private void Step(Action advance, CancellationToken ct)
    {
        (_isArriving, _due) = (false, null);
        advance();
        var horizon = _history.Position.Horizon;
        if (_due is null && !(States.NextTimer < horizon)) return;
        Context.Session.Execute($"CREATE OR REPLACE TABLE {ProcessSql.Emitted} (json VARCHAR)");
        var keys = Context.Session.Read(_sql.Step(_due ?? SqlText.EmptySelect(_plan.Input), horizon), due => CallAll(due, horizon, ct));
        if (keys == 0) return;
        States.Merge(keys);
        Rows.Append(_sql.Output, ct);
    }

    // Returns the number of keys.
    private long CallAll(DbDataReader due, long horizon, CancellationToken ct)
    {
        using var rows = Context.Session.Connection.CreateAppender(ProcessSql.Emitted);
        using var states = Context.Session.Connection.CreateAppender(KeyedStates.Changes);
        var keys = 0L;
        var timeColumn = _function.Inputs.Count;
        for (var hasRow = due.Read(); hasRow; keys++)
        {
            ct.ThrowIfCancellationRequested();
            var (key, saved) = (due.GetString(timeColumn + 1), due.GetValue(timeColumn + 2) as string);
            IKeyRun? run = null;
            try
            {
                run = _function.Resume(saved, row => rows.CreateRow().AppendValue(row).EndRow());
                for (hasRow = due.Read(); hasRow && !due.IsDBNull(timeColumn); hasRow = due.Read())
                {
                    var time = TimeOf(due.GetInt64(timeColumn));
                    run.FireTimersBefore(time);
                    run.Process(due, time);
                }

                run.FireTimersBefore(TimeOf(horizon));
                var (state, timer) = (run.Save(), run.NextTimer is { } next ? Micros.Of(new DateTimeOffset(next)) : default(long?));
                states.CreateRow().AppendValue(key).AppendValue(state).AppendValue(timer).EndRow();
            }
            catch (Exception e)
            {
                throw Failure(e, key, run);
            }
        }

        return keys;
    }

    // As an error of SQL, it stays out of the logs if the events have a policy.
    private SqlExecutionException Failure(Exception error, string key, IKeyRun? run)
    {
        var input = run switch
        {
            { FailedEvent: { } current } => $"the event {current[..Math.Min(current.Length, MaxShownCharacters)]}",
            not null => $"its timer or state at {run.Time:O}",
            _ => "its stored state",
        };
        return new SqlExecutionException(
            $"The process function {_function.Name} threw {error.GetType().Name} for the key {key} and {input}: {error.Message}",
            "Invalid Input", error);
    }
}
