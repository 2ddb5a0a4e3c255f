using Pipeline.Grid.Browsers;
using Pipeline.Grid.State;
using Pipeline.Grid.Units;

namespace Pipeline.Grid.Scheduling;

/// <summary>
/// Picks the next result for a host. Projects take turns by what they have been given so far, jobs of a project go by priority, and
/// within a job units come first whose shared files the host has, and of those the ones that others have begun. An idle host
/// for which nothing is left gets a backup of an overdue result.
/// </summary>
internal sealed class Dispatcher(GridSettings settings)
{
    // How many units that a host cannot have are passed over in a queue. Where they all are such, it comes again.
    private const int Patience = 512;

    // What hosts say of their speed is believed within these bounds, in operations a second.
    private const double Slowest = 1e6;
    private const double Fastest = 1e13;
    private const int MostCores = 1_024;

    // A host can name all that it has in one request.
    private const int MostInProgress = 1_000;

    /// <summary>Hands out as many results as the host asks for and may have.</summary>
    public IReadOnlyList<Assignment> Dispatch(GridTransaction transaction, HostRow host, WorkRequest request)
    {
        var assignments = new List<Assignment>();
        var state = transaction.State;
        var need = new Need(request, host) { Journal = transaction.Journal };
        var room = Room(state, host);
        while (assignments.Count < request.MaxTasks && assignments.Count < room && need.Seconds > 0)
        {
            host = state.Hosts.Find(host.Key.HostId)!;
            if ((Pick(state, host, need, transaction.Now) ?? AddBackup(transaction, host, need)) is not var (job, unit))
                break;
            var result = unit.Results.First(r => r.State == ServerState.Unsent);
            if (!unit.Replicated && !Reliability.IsEnough(job.Setup, unit, result, host.Version(job.Setup.Application)))
                transaction.Emit(new UnitReplicated(unit.JobId, unit.Setup.Number));
            transaction.Emit(new ResultSent(unit.JobId, unit.Setup.Number, result.Ordinal, host.Key.HostId, transaction.Now, transaction.Now + job.Setup.Policy.DelayBound));
            transaction.Settle(unit.Key);
            need.Take(unit, job, Seconds(unit.Setup.Flops, host, job.Setup.Application) / Cores(host));
            assignments.Add(Assignments.Of(job, unit, result.Ordinal, transaction.Now + job.Setup.Policy.DelayBound));
        }
        return assignments;
    }

    /// <summary>How many more results a host may have in progress.</summary>
    public int Room(GridState state, HostRow host) =>
        Math.Min(MostInProgress, Cores(host) * settings.ResultsInProgress) - state.Index.InProgress(host.Key.HostId).Count;

    /// <summary>The unit that a host would get next among those that no journal has leased.</summary>
    public WorkUnit? FindUnleased(GridTransaction transaction, HostRow host, WorkRequest request, UnitShare share) =>
        Find(transaction, host, new Need(request, host) { Share = share });

    /// <summary>Whether a host could get a unit whose <see cref="WorkUnit.Journal"/> is one of these.</summary>
    public bool HasWorkUnder(GridTransaction transaction, HostRow host, WorkRequest request, string?[] journals) =>
        journals.Any(journal => Find(transaction, host, new Need(request, host) { Journal = journal }) is not null);

    private WorkUnit? Find(GridTransaction transaction, HostRow host, Need need) =>
        (Pick(transaction.State, host, need, transaction.Now) ?? FindOverdue(transaction, host, need))?.Unit;

    private (JobRow Job, WorkUnit Unit)? Pick(GridState state, HostRow host, Need need, DateTimeOffset now)
    {
        var jobs = state.Jobs.Rows
            .Where(j => state.Index.Job(j.Setup.JobId) is { Live.Unsent: > 0 } && CanRun(host, j, need) && HasQuota(host, j, now))
            .OrderBy(j => state.StartOf(j.Setup.Project)).ThenBy(j => j.Setup.Project, StringComparer.Ordinal).ThenByDescending(j => j.Setup.Priority).ThenBy(j => j.Order);
        foreach (var job in jobs)
        {
            var queues = state.Index.Job(job.Setup.JobId)!.Unsent.Where(queue => queue.Journal == need.Journal);
            foreach (var queue in queues.OrderByDescending(q => need.ShareOfCached(job, q.Files)))
            {
                if ((FirstOf(queue.Begun) ?? FirstOf(need.Share.Of(queue.Fresh)) ?? FirstOf(queue.Fresh)) is { } unit)
                    return (job, unit);
            }

            WorkUnit? FirstOf(IEnumerable<int> numbers) => numbers.Take(Patience).TakeWhile(job.IsReleased)
                .Select(n => state.Units.Find(new UnitKey(job.Setup.JobId, n))!).FirstOrDefault(u => Fits(u, job, host, need));
        }
        return null;
    }

    private (JobRow Job, WorkUnit Unit)? AddBackup(GridTransaction transaction, HostRow host, Need need)
    {
        if (FindOverdue(transaction, host, need) is not var (job, unit))
            return null;
        transaction.Emit(new ResultsAdded(unit.JobId, unit.Setup.Number, 1));
        return (job, transaction.State.Units.Find(unit.Key)!);
    }

    private (JobRow Job, WorkUnit Unit)? FindOverdue(GridTransaction transaction, HostRow host, Need need)
    {
        var (state, now) = (transaction.State, transaction.Now);
        if (state.Index.InProgress(host.Key.HostId).Count >= Cores(host))
            return null;
        var jobs = state.Jobs.Rows.Where(j => CanRun(host, j, need) && HasQuota(host, j, now));
        foreach (var job in jobs.OrderByDescending(j => j.Setup.Priority).ThenBy(j => j.Order))
        {
            var overdue = Stragglers.Overdue(state, job, now).Where(u => u.Journal == need.Journal);
            if (overdue.Take(Patience).FirstOrDefault(u => Fits(u, job, host, need)) is { } unit)
                return (job, unit);
        }
        return null;
    }

    /// <summary>Whether a job is one for a host's platform.</summary>
    public bool Suits(HostRow host, JobRow job) =>
        !BrowserRules.IsBrowser(host.Facts) || (settings.AllowsBrowsers && job.Setup.RunsInBrowsers);

    public bool HasQuota(HostRow host, JobRow job, DateTimeOffset now)
    {
        var version = host.Version(job.Setup.Application);
        return version.Day != HostVersionRow.DayOf(now) || version.SentToday < QuotaOf(host, job);
    }

    /// <summary>Why a host gets no work, and whether that may change soon.</summary>
    public Idleness Explain(GridTransaction transaction, string hostId)
    {
        var state = transaction.State;
        if (state.Hosts.Find(hostId) is not { } host)
            return new Idleness(state.Jobs.Count > 0);
        var hasQuota = state.Jobs.Rows.Where(job => Suits(host, job)).ToLookup(job => HasQuota(host, job, transaction.Now));
        if (hasQuota[false].FirstOrDefault(job => state.Index.LiveTally(job.Setup.JobId).Unsent > 0) is not { } held)
            return new Idleness(hasQuota.Count > 0);
        var cause = host.Version(held.Setup.Application).QuotaShare < 1 ? ", which failed, late or invalid results have lowered" : "";
        return new Idleness(hasQuota.Contains(true), $"Work is waiting, but this host has reached its daily quota of "
            + $"{QuotaOf(host, held):N0} for '{held.Setup.Application.Name}'{cause}. It gets more after midnight UTC.");
    }

    private int QuotaOf(HostRow host, JobRow job) =>
        DailyQuota.Of(host.Version(job.Setup.Application).QuotaShare, Cores(host) * settings.DailyResults);

    private bool CanRun(HostRow host, JobRow job, Need need) => need.Applications.Contains(job.Setup.Application) && Suits(host, job);

    private static bool Fits(WorkUnit unit, JobRow job, HostRow host, Need need) =>
        unit.Setup.MemoryBytes <= need.MemoryBytes
        && unit.Setup.DiskBytes <= need.DiskBytes
        && !unit.HasResultOf(host.Key.VolunteerId)
        && Seconds(unit.Setup.Flops, host, job.Setup.Application) <= job.Setup.Policy.DelayBound.TotalSeconds;

    public static int Cores(HostRow host) => Math.Clamp(host.Facts.Cores, 1, MostCores);

    // By what it has shown, where it has.
    public static double Seconds(double flops, HostRow host, ApplicationVersion application) =>
        flops * (host.Version(application) is { Reported: > 0, SecondsPerFlop: > 0 } shown ? shown.SecondsPerFlop : 1 / Math.Clamp(host.Facts.FlopsPerSecond, Slowest, Fastest));

    /// <summary>What of a request is still open.</summary>
    private sealed class Need(WorkRequest request, HostRow host)
    {
        private readonly HashSet<string> _cached = [.. request.CachedFiles];

        public HashSet<ApplicationVersion> Applications { get; } = [.. request.Applications];

        /// <summary>The journal whose leased units it can get; null for those without a lease.</summary>
        public string? Journal { get; init; }

        public UnitShare Share { get; init; } = UnitShare.All;

        public double Seconds { get; private set; } = request.Seconds;

        public long MemoryBytes { get; } = Math.Min(request.MemoryBytes, host.Facts.MemoryBytes);

        public long DiskBytes { get; private set; } = Math.Min(request.DiskBytes, host.Facts.DiskBytes);

        public double ShareOfCached(JobRow job, IReadOnlyList<int> files) =>
            files.Count == 0 ? 0 : (double)files.Count(f => _cached.Contains(job.Files[f].Sha256)) / files.Count;

        public void Take(WorkUnit unit, JobRow job, double seconds)
        {
            Seconds -= seconds;
            DiskBytes -= unit.Setup.DiskBytes;
            // The next unit with the same files finds them there.
            foreach (var file in unit.Setup.Files)
                _cached.Add(job.Files[file].Sha256);
        }
    }
}
