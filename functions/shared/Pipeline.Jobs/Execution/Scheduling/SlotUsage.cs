namespace Pipeline.Jobs;

/// <summary>The rules by which jobs share the slots of several instances.</summary>
/// <param name="pool">The slots.</param>
/// <param name="others">All claims but the one that is judged.</param>
internal sealed class SlotUsage(SlotPool pool, IReadOnlyList<SlotClaim> others)
{
    private const string BehindOthers = "waiting for its turn behind other jobs";
    private const double Tolerance = 1e-6;

    private readonly int _programs = Running(others, TaskClass.Program).Sum(claim => claim.Width);
    private readonly int _peers = Running(others, TaskClass.Peer).Sum(claim => claim.Width);
    private readonly Dictionary<string, int> _programsByJob =
        Running(others, TaskClass.Program).AggregateBy(claim => claim.Share.Job, 0, (sum, claim) => sum + claim.Width).ToDictionary();

    private readonly Dictionary<string, int> _longByOwner = others.Where(claim => claim is { IsWaiting: false, Class: not TaskClass.Short })
        .AggregateBy(claim => claim.Share.Owner, 0, (sum, claim) => sum + claim.Width).ToDictionary();

    // Members with spare slots have room for programs and for peers, so neither takes it from the other.
    private bool HasSpares => pool.Spares > 0;

    /// <summary>How many slots a claim's short tasks may keep busy, were there enough of them. It is always above zero.</summary>
    public double AllotShort(SlotClaim asking)
    {
        List<SlotClaim> claims = [.. others, asking with { Width = pool.Slots }];
        var fair = FairShares(claims);
        // Long tasks keep their slots, also beyond their share.
        var rest = Math.Max(Math.Max(1, pool.Spares), pool.Slots - _programs - _peers);
        var jobs = Running(claims, TaskClass.Short).GroupBy(claim => claim.Share.Job);
        var allotted = MaxMinFairness.Divide(rest, jobs.Select(job => (job.Key, job.Sum(DemandOf), fair[job.Key])));
        var siblings = Running(others, TaskClass.Short).Where(claim => claim.Share.Job == asking.Share.Job).Sum(claim => claim.Width);
        return allotted[asking.Share.Job] * asking.Width / (asking.Width + siblings);
    }

    /// <summary>Why a program must wait; null if it may start.</summary>
    /// <param name="task">The program.</param>
    /// <param name="isFull">Whether its shard has no room, whatever the claims say.</param>
    public string? JudgeProgram(SlotClaim task, bool isFull = false)
    {
        var free = FreeFor(task);
        if (free <= 0 || isFull)
            return NoSlot();
        var fair = others.All(claim => claim.Class == TaskClass.Program) ? null : FairShares([.. others, task with { Width = pool.Slots }]);
        if (Yields(task))
            return BehindOthers;

        var ahead = Waiting(TaskClass.Program, task).Where(claim => FreeFor(claim) > 0 && IsAhead(claim, task) && !Yields(claim)).ToList();
        // It may pass jobs that wait for something that it does not take, if a slot remains for each.
        var competes = ahead.Exists(claim => claim.Labels == task.Labels && (task.Reserves || !claim.Reserves));
        return competes || free <= ahead.Count ? BehindOthers : null;

        bool Yields(SlotClaim claim) => (!IsFirst(claim) && _programsByJob[claim.Share.Job] + Tolerance >= fair?[claim.Share.Job])
            || TakesRoomOfPeers(claim);
    }

    /// <summary>How many programs may run, with this one.</summary>
    public int LimitFor(SlotClaim program) => (IsFirst(program) ? pool.MaxLongForFirst : pool.MaxLong) - (HasSpares ? 0 : _peers);

    /// <summary>Whether all peers of a job may start together.</summary>
    public bool AdmitsPeers(SlotClaim job)
    {
        if (TakesRoomOfProgram(job))
            return false;
        var ahead = Waiting(TaskClass.Peer, job).Where(claim => IsAhead(claim, job) && FitsBesidePrograms(claim)).ToList();
        var rivals = Running(others, TaskClass.Peer).Concat(ahead).ToList();
        // A single job may need all slots. Other tasks then run between two of its own.
        if (rivals.Count == 0)
            return FitsBesidePrograms(job);
        if (job.Width + rivals.Sum(claim => claim.Width) > (HasSpares ? pool.Slots : pool.MaxLongForFirst - _programs))
            return false;
        var owned = rivals.Where(claim => claim.Share.Owner == job.Share.Owner).Sum(claim => claim.Width);
        return owned == 0 || owned + job.Width <= OwnerShares([.. others, job])[job.Share.Owner] + Tolerance;
    }

    /// <summary>What a job waits for, given all claims; null if no other job holds it up, or if its orchestration says so.</summary>
    public string? Explain(string job)
    {
        var own = others.Where(claim => claim.Share.Job == job).ToList();
        if (own.Find(claim => claim is { Class: TaskClass.Peer, IsWaiting: true }) is { } peers)
            return peers.Width == 1 ? "waiting for a slot" : $"waiting for {peers.Width} slots at once";
        if (own.Count == others.Count || own.Exists(claim => claim.Class != TaskClass.Short))
            return null;
        if (!HasSpares && _programs + _peers >= pool.Slots)
            return NoSlot();
        if (own.Count == 0)
            return null;
        var whole = own[0] with { Width = own.Sum(claim => claim.Width) };
        var share = Math.Max(1, (int)Math.Round(new SlotUsage(pool, [.. others.Except(own)]).AllotShort(whole)));
        return share < whole.Width ? $"tasks wait for other jobs; its share is {share} of {pool.Slots} slots" : null;
    }

    private static IEnumerable<SlotClaim> Running(IEnumerable<SlotClaim> claims, TaskClass kind) =>
        claims.Where(claim => claim.Class == kind && !claim.IsWaiting);

    private IEnumerable<SlotClaim> Waiting(TaskClass kind, SlotClaim beside) =>
        others.Where(claim => claim.Class == kind && claim.IsWaiting && claim.Share.Job != beside.Share.Job);

    private string NoSlot() => $"waiting for a slot; {(_peers == 0 ? "programs" : "long tasks")} use {_programs + _peers}";

    private bool IsFirst(SlotClaim program) => !_programsByJob.ContainsKey(program.Share.Job);

    private int FreeFor(SlotClaim program) => LimitFor(program) - _programs;

    private bool FitsBesidePrograms(SlotClaim peers) => HasSpares || _programs == 0 || _programs + peers.Width <= pool.Slots;

    // Where peers and a job's first program do not fit together, the one that has waited longer goes first.
    private bool TakesRoomOfPeers(SlotClaim program) => !HasSpares && Waiting(TaskClass.Peer, program)
        .Any(peers => _programs + peers.Width >= pool.Slots && (!IsFirst(program) || peers.Since < program.Since));

    private bool TakesRoomOfProgram(SlotClaim peers) =>
        !HasSpares && _programs < pool.MaxLongForFirst && _programs + _peers + peers.Width >= pool.MaxLongForFirst
        && Waiting(TaskClass.Program, peers).Any(program => IsFirst(program) && program.Since < peers.Since);

    private bool IsAhead(SlotClaim one, SlotClaim other) => Rank(one).CompareTo(Rank(other)) < 0;

    private (int, double, long) Rank(SlotClaim claim) => (
        _longByOwner.GetValueOrDefault(claim.Share.Owner),
        _programsByJob.GetValueOrDefault(claim.Share.Job) / claim.Share.Weight(),
        claim.Since);

    // An array job does not say how many of its programs wait.
    private double DemandOf(SlotClaim claim) => claim is { Class: TaskClass.Program, IsWaiting: true } ? pool.Slots : claim.Width;

    private Dictionary<string, double> OwnerShares(List<SlotClaim> claims) => MaxMinFairness.Divide(
        pool.Slots, claims.GroupBy(claim => claim.Share.Owner).Select(owner => (owner.Key, owner.Sum(DemandOf), 1.0)));

    private Dictionary<string, double> FairShares(List<SlotClaim> claims)
    {
        var byOwner = OwnerShares(claims);
        var jobs = claims.GroupBy(claim => claim.Share.Job).Select(job => (job.Last().Share, Demand: job.Sum(DemandOf)));
        return jobs.GroupBy(job => job.Share.Owner).SelectMany(owner =>
            MaxMinFairness.Divide(byOwner[owner.Key], owner.Select(job => (job.Share.Job, job.Demand, job.Share.Weight())))).ToDictionary();
    }
}
