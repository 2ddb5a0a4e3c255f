using System.Collections.Immutable;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Commits;

/// <summary>A request that a session has made. Its start and end are positions in the order of all such events.</summary>
internal sealed record Call(long Start, long End, Reply Reply);

/// <summary>The statements of a transaction that have succeeded, and its commit. A lone statement is its own commit.</summary>
/// <param name="Statements">The statements.</param>
/// <param name="Commit">Its reply is a failure if the transaction was rolled back.</param>
internal sealed record ObservedTransaction(IReadOnlyList<(Step Step, Call Call)> Statements, Call Commit)
{
    public Call CallAt(int position) => position < Statements.Count ? Statements[position].Call : Commit;
}

/// <summary>
/// Finds the states in which concurrent transactions may end. Each statement sees the commits up to one moment within its call, followed by
/// the effects of its own transaction. Each commit happens at one moment within its call.
/// </summary>
/// <remarks>
/// A lock holds while its table has the rows that were committed when the lock was taken. All locks of a transaction must hold at each of
/// its locking queries, and at its commit if that changes something. Such a commit is validated first, and may become visible later within
/// its call. From the validation on, it breaks the locks of others, so transactions that lock all their reads have a serial order.
/// </remarks>
internal static class Serializations
{
    public static IEnumerable<ModelState> Of(ModelState start, IEnumerable<ObservedTransaction> transactions) =>
        Search(start, [.. transactions.Select(transaction => new Progress(transaction, [], []))]);

    private static IEnumerable<ModelState> Search(ModelState committed, ImmutableList<Progress> open) => open.IsEmpty ? [committed]
        : open.Where(one => open.TrueForAll(other => other.Next.End > one.Next.Start)).SelectMany(one => Advance(committed, one, open));

    private static IEnumerable<ModelState> Advance(ModelState committed, Progress one, ImmutableList<Progress> open)
    {
        var others = open.Remove(one);
        var seen = one.Effects.Aggregate((ModelState?)committed, (state, effect) => state is null ? null : effect(state));
        var remaining = one.Transaction.Statements.Skip(one.Effects.Count).ToList();

        // A transaction that cannot commit any more has no defined view.
        var hasReadAll = seen is null || !remaining.Exists(statement => statement.Step is QueryStep);
        var aborted = one.Transaction.Commit.Reply is not Reply.Done && hasReadAll ? Search(committed, others) : [];
        if (seen is null || (hasReadAll && one.Transaction.Commit.Reply is Reply.Failed)) return aborted;
        if (remaining is not [var (step, call), ..]) return aborted.Concat(Commit(committed, seen, one, others));

        if (step is QueryStep query && call.Reply is Reply.Done done && query.Rows(seen) != done.Rows) return aborted;
        if (step.Plan(seen) is not { } planned) return aborted;
        var next = one with { Effects = one.Effects.Add(planned), Locks = one.Locks.AddRange(LocksOf(step, committed, seen)) };
        if (step is QueryStep { LocksReads: true } && !HoldsLocks(next, committed, others)) return aborted;
        return aborted.Concat(Search(committed, others.Add(next)));
    }

    private static IEnumerable<ModelState> Commit(ModelState committed, ModelState after, Progress one, ImmutableList<Progress> others)
    {
        if (one.Locks.IsEmpty || one.Validated.Length > 0 || committed.ChangedIn(after) is not [_, ..] changed)
            return Search(after, others);
        return HoldsLocks(one, committed, others) ? Search(committed, others.Add(one with { Validated = changed })) : [];
    }

    // A table that the transaction has created or renamed needs no lock.
    private static IEnumerable<TableLock> LocksOf(Step step, ModelState committed, ModelState seen) =>
        from name in step.Reads
        where step.LocksReads && committed[name] is ModelTable table && table.Identity == (seen[name] as ModelTable)?.Identity
        select new TableLock(name, $"{committed[name]}");

    private static bool HoldsLocks(Progress one, ModelState committed, ImmutableList<Progress> others) => one.Locks.TrueForAll(
        locked => locked.Content == $"{committed[locked.Name]}" && !others.Exists(other => other.Validated.Contains(locked.Name)));

    private sealed record TableLock(string Name, string Content);

    private sealed record Progress(ObservedTransaction Transaction, ImmutableList<Effect> Effects, ImmutableList<TableLock> Locks)
    {
        /// <summary>The names that its commit changes, once its locks have been validated.</summary>
        public string[] Validated { get; init; } = [];

        public Call Next => Transaction.CallAt(Effects.Count);
    }
}
