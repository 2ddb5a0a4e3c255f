using System.Text.Json.Serialization;
using Pipeline.Grid.Scheduling;
using Pipeline.Grid.State;
using Pipeline.Grid.Units;

namespace Pipeline.Grid.Journaling;

/// <summary>
/// What an instance has decided without the log. Unlike an event, an entry is applied to a state that may have changed since, perhaps
/// again, and from several journals. So it emits only what still holds and has not happened yet.
/// </summary>
[JsonPolymorphic(TypeDiscriminatorPropertyName = "e")]
[JsonDerivedType(typeof(RegistrationEntry), "host")]
[JsonDerivedType(typeof(ContactEntry), "seen")]
[JsonDerivedType(typeof(SendEntry), "sent")]
[JsonDerivedType(typeof(ReportEntry), "report")]
[JsonDerivedType(typeof(AbandonEntry), "abandoned")]
internal abstract record JournalEntry
{
    public abstract void Apply(GridTransaction transaction);

    /// <summary>Applies the entries that a state lacks, and returns how many events that takes.</summary>
    public static int Merge(GridTransaction transaction, List<JournalEntry> entries)
    {
        var before = transaction.Events.Count;
        foreach (var entry in entries) entry.Apply(transaction);
        // Last, so that a result which was reported in time does not time out first.
        foreach (var entry in entries.OfType<ResultEntry>()) transaction.Settle(entry.Unit);
        return transaction.Events.Count - before;
    }

    /// <summary>The entry for an event of a host's call; null for one that settling its unit emits again.</summary>
    public static JournalEntry? Of(GridEvent happened, string hostId, GridState after)
    {
        return happened switch
        {
            HostRegistered e => new RegistrationEntry(e),
            HostSeen e => new ContactEntry(e),
            ResultSent e => new SendEntry(
                IdOf(e.JobId, e.Unit, e.Ordinal), hostId, e.At, after.Units.Find(new UnitKey(e.JobId, e.Unit))!.Replicated),
            ResultReported e => new ReportEntry(IdOf(e.JobId, e.Unit, e.Ordinal), hostId, e),
            ResultEnded { Outcome: ResultOutcome.Abandoned } e => new AbandonEntry(IdOf(e.JobId, e.Unit, e.Ordinal), hostId),
            _ => null,
        };

        ResultId IdOf(string jobId, int unit, int ordinal) => new(jobId, after.Jobs.Find(jobId)!.Setup.Run, unit, ordinal);
    }
}

internal sealed record RegistrationEntry(HostRegistered Registered) : JournalEntry
{
    public override void Apply(GridTransaction transaction)
    {
        var (host, facts, at) = Registered;
        if (transaction.State.Hosts.Find(host.HostId) is not { } known
            || (known.Key == host && known.Facts != facts && known.FactsAt < at))
            transaction.Emit(Registered);
    }
}

internal sealed record ContactEntry(HostSeen Seen) : JournalEntry
{
    public override void Apply(GridTransaction transaction)
    {
        if (transaction.State.Hosts.Find(Seen.HostId)?.LastContactAt < Seen.At) transaction.Emit(Seen);
    }
}

/// <summary>A change of one of a host's results. Its unit must be settled afterwards.</summary>
internal abstract record ResultEntry(ResultId Id, string HostId) : JournalEntry
{
    public UnitKey Unit => new(Id.JobId, Id.Unit);

    protected ResultEnded Abandoned => new(Id.JobId, Id.Unit, Id.Ordinal, ResultOutcome.Abandoned);
}

internal sealed record SendEntry(ResultId Id, string HostId, DateTimeOffset At, bool Replicated) : ResultEntry(Id, HostId)
{
    public override void Apply(GridTransaction transaction)
    {
        if (JobCommands.Find(transaction, Id.JobId, Id.Run) is not { } job || transaction.State.Hosts.Find(HostId) is not { } host) return;
        if (transaction.State.Units.Find(Unit) is not { } unit || unit.Find(Id.Ordinal)?.HostId is not null) return;
        if (Id.Ordinal >= unit.Results.Length) transaction.Emit(new ResultsAdded(Id.JobId, Id.Unit, Id.Ordinal + 1 - unit.Results.Length));
        if (Replicated && !unit.Replicated) transaction.Emit(new UnitReplicated(Id.JobId, Id.Unit));
        transaction.Emit(new ResultSent(Id.JobId, Id.Unit, Id.Ordinal, HostId, At, At + job.Setup.Policy.DelayBound));
        if (host.Banned) transaction.Emit(Abandoned);
    }
}

internal sealed record ReportEntry(ResultId Id, string HostId, ResultReported Reported) : ResultEntry(Id, HostId)
{
    public override void Apply(GridTransaction transaction)
    {
        if (transaction.State.Find(Id) is not var (job, unit, result)) return;
        if (result.HostId != HostId || !ReportCommand.IsAwaited(unit, result, Reported.Success)) return;
        if (transaction.State.Hosts.Find(HostId)!.Banned) return;
        transaction.Emit(Reported);
        ReportCommand.KeepSceptical(transaction, job, Unit, HostId);
    }
}

internal sealed record AbandonEntry(ResultId Id, string HostId) : ResultEntry(Id, HostId)
{
    public override void Apply(GridTransaction transaction)
    {
        if (transaction.State.Find(Id) is (_, { IsOver: true }, { State: ServerState.InProgress } result) && result.HostId == HostId)
            transaction.Emit(Abandoned);
    }
}
