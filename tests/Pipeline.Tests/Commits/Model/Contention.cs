using Pipeline.Sql;

namespace Pipeline.Tests.Commits;

/// <summary>Which of two tables a transaction locks, and which it changes. Table 0 is A, and table 1 is B.</summary>
internal sealed record Footprint(int[] Locked, int[] Changed)
{
    /// <summary>The footprints of writers, without their mirror images.</summary>
    public static IReadOnlyList<Footprint> All { get; } = TestTier.IsLong
        ? [new([], [1]), new([0], [1]), new([], [0, 1]), new([1], [1]), new([0, 1], [1]), new([0], [0, 1])]
        : [new([], [1]), new([0], [1]), new([], [0, 1])];

    /// <summary>This footprint, and the one with the two tables exchanged.</summary>
    public Footprint[] WithMirrorImage() => [this, new(Mirror(Locked), Mirror(Changed))];

    private static int[] Mirror(int[] tables) => Array.ConvertAll(tables, table => 1 - table);
}

/// <summary>Draws transactions that compete for the tables A and B of a history.</summary>
internal sealed class Contention(History history, Random random)
{
    private static readonly string[] s_lockingLevels = [TransactionModes.RepeatableRead, TransactionModes.Serializable];

    private string[] Tables => [history.Names.A, history.Names.B];

    /// <summary>A transaction with a footprint. It takes its locks by its isolation level, or by statements.</summary>
    public Workload DrawWriter(Footprint footprint)
    {
        var locksByLevel = footprint.Locked.Length > 0 && random.Next(2) == 0;
        var locks = footprint.Locked.Select(table => locksByLevel ? Steps.Select(Tables[table]) : DrawLock(Tables[table]));
        Step[] steps = [.. locks, .. footprint.Changed.Select(table => DrawChange(Tables[table]))];
        random.Shuffle(steps);
        return Workloads.Transaction(steps) with { Isolation = locksByLevel ? Draw(s_lockingLevels) : TransactionModes.ReadCommitted };
    }

    /// <summary>A transaction that reads both tables, in one query or in two.</summary>
    public Workload DrawReader()
    {
        var tables = Tables;
        random.Shuffle(tables);
        Step[] queries = random.Next(2) == 0 ? [Steps.Select(tables)] : [Steps.Select(tables[0]), Steps.Select(tables[1])];
        return Workloads.Transaction(queries) with { Isolation = Draw(Workloads.IsolationLevels) };
    }

    private Step DrawLock(string table) => Draw([Steps.Lock(table), Steps.SelectForUpdate(table)]);

    // An UPDATE is the most frequent, because only the check of rewritten files protects it. A MERGE has a lock too.
    private Step DrawChange(string table)
    {
        Step[] changes = [Steps.Update(table), Steps.Update(table), Steps.Delete(table), Steps.Merge(table), history.Steps.Insert(table)];
        return Draw(Array.FindAll(changes, history.HasEffect));
    }

    private T Draw<T>(T[] choices) => choices[random.Next(choices.Length)];
}
