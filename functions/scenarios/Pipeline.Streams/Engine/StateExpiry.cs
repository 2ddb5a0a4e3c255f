using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>
/// The SQL by which states of running totals go: expired keys, and the deleted rows of a table. A key's totals are those of a session
/// whose gap is the time to live, so they start again after such a gap, however events are batched and whenever states are removed.
/// </summary>
/// <param name="plan">The query.</param>
internal sealed class StateExpiry(WindowedPlan plan)
{
    // A tombstone must outlast older versions of its row that are still on their way through another partition.
    private const long TombstoneMicros = 3_600_000_000;

    /// <summary>Whether states ever go.</summary>
    public bool IsOn => plan.Ttl is not null || plan.Table is not null;

    /// <summary>The states that have not expired by a time.</summary>
    public string Alive(string states, long time)
    {
        if (plan.Ttl is not { } ttl || time < long.MinValue / 4) return states;
        if (plan.Table is not null) return $"(SELECT * FROM {states} WHERE {End} > {SqlText.Number(time)})";
        var sessions = new WindowSql(plan, new StreamWindow(StreamWindowKind.Session, ttl, 0, 0) { SplitsAtGap = true }).Sessions(states);
        // With one bucket, all states of a session merge into one.
        return $"(SELECT * EXCLUDE ({WindowSql.Start}, {WindowSql.End}) REPLACE ({ClockSql.Floor(WindowSql.Start, ttl, 0)} AS "
            + $"{WindowedPlan.TtlBucket}) FROM {sessions} WHERE {WindowSql.End} > {SqlText.Number(time)})";
    }

    /// <summary>The states that are still needed. They must be all that have arrived up to some batch.</summary>
    public string Retained(string states, StreamPosition position)
    {
        if (position.Settled < long.MinValue / 4) return states;
        var alive = Alive(states, position.Settled);
        return plan.Table?.WithoutDeleted(alive, $"{TableState.UpdatedAt} < {SqlText.Number(position.Settled - TombstoneMicros)} "
            + $"AND {WindowSql.Revision} <= {SqlText.Number(position.Revision)}") ?? alive;
    }

    /// <summary>A query for whether a key may have expired between two times.</summary>
    public string AnyBetween(long after, long upTo) =>
        $"SELECT EXISTS (FROM {WindowSql.State} WHERE {End} > {SqlText.Number(Math.Max(after, long.MinValue / 2))} "
        + $"AND {End} <= {SqlText.Number(upTo)})";

    /// <summary>A query for the first time after another at which a key may expire.</summary>
    public string FirstAfter(long time) =>
        $"SELECT min({End})::BIGINT FROM {WindowSql.State} WHERE {End} > {SqlText.Number(Math.Max(time, long.MinValue / 2))}";

    private string End => $"({(plan.Table is null ? WindowedPlan.Last : TableState.UpdatedAt)} + {SqlText.Number(plan.Ttl!.Value)})";
}
