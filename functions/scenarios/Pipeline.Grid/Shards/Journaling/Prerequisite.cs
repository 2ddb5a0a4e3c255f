using Pipeline.Grid.Scheduling;
using Pipeline.Grid.Splitting;
using Pipeline.Grid.State;
using Pipeline.Grid.Units;

namespace Pipeline.Grid.Journaling;

/// <summary>What a view must know before it decides a host's call, as the host's earlier calls may have gone to other instances.</summary>
internal abstract record Prerequisite
{
    public bool IsMet(GridState state, string hostId) => state.Hosts.Find(hostId) is { } host && IsMet(state, host);

    protected abstract bool IsMet(GridState state, HostRow host);

    /// <summary>Whether an entry about the host may help to meet it.</summary>
    public virtual bool Needs(ResultEntry entry) => false;

    /// <summary>Whether a journal is expected to have such entries.</summary>
    public virtual bool ExpectsIn(GridState state, string journal) => true;

    /// <summary>Only the host itself.</summary>
    public sealed record Registration : Prerequisite
    {
        protected override bool IsMet(GridState state, HostRow host) => true;
    }

    /// <summary>That a banned host has been readmitted.</summary>
    public sealed record Admission : Prerequisite
    {
        protected override bool IsMet(GridState state, HostRow host) => !host.Banned;

        public override bool ExpectsIn(GridState state, string journal) => false;
    }

    /// <summary>Whom some results were sent to.</summary>
    public sealed record Recipients(IReadOnlySet<ResultId> Results) : Prerequisite
    {
        public static Recipients Of(IEnumerable<string> resultIds) =>
            new(resultIds.SelectMany(text => ResultId.TryParse(text, out var id) ? new[] { id } : []).ToHashSet());

        protected override bool IsMet(GridState state, HostRow host) => Results.All(id => IsKnown(state, id));

        public override bool Needs(ResultEntry entry) => Results.Contains(entry.Id);

        public override bool ExpectsIn(GridState state, string journal) =>
            Results.Any(id => !IsKnown(state, id) && (UnitOf(state, id)?.Journal ?? journal) == journal);

        private static WorkUnit? UnitOf(GridState state, ResultId id) => state.Units.Find(new UnitKey(id.JobId, id.Unit));

        private static bool IsKnown(GridState state, ResultId id)
        {
            if (state.Jobs.Find(id.JobId) is not { } job || job.Setup.Run != id.Run) return false;
            var wasRegistered = id.Unit / Splitter.UnitsPerPage < job.NextPage;
            return UnitOf(state, id) is { } unit ? unit.Find(id.Ordinal)?.HostId is not null : wasRegistered;
        }
    }

    /// <summary>The reports of the results that the host no longer holds. Without them, those count as lost.</summary>
    public sealed record Reports(HashSet<string> Held) : Prerequisite
    {
        protected override bool IsMet(GridState state, HostRow host) => !HostCommands.Missing(state, host.Key.HostId, Held).Any();

        public override bool Needs(ResultEntry entry) => true;
    }
}
