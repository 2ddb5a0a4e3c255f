namespace Pipeline.Batch;

/// <summary>The types of stages. Plans store these numbers.</summary>
internal enum StageKind
{
    Scan = 0,
    Reduce = 1,
    Derive = 2,
    Obsolete = 3,
    Sort = 4,
    Write = 5,
    Result = 6,
    Rewrite = 7,
    SortRuns = 8,
    Compact = 9,
    Convert = 10,

    // Earlier versions would run the following like the plain stage, and lose rows or their order. They reject the numbers instead.

    /// <summary>A scan of remote files that may have <see cref="StageBundles"/>.</summary>
    BundledScan = 11,

    /// <summary>A reduce stage whose partitions are the ranges of an order, which its tasks keep.</summary>
    RangeReduce = 12,

    /// <summary>A write stage whose tasks each read only some of the tasks before them.</summary>
    SharedWrite = 13,

    /// <summary>A scan that writes the result of a <see cref="PlannedApply"/>.</summary>
    ApplyingScan = 14,

    /// <summary>A reduce stage that does so.</summary>
    ApplyingReduce = 15,
}

/// <summary>A stage of a plan: tasks that do the same with different rows.</summary>
internal abstract record Stage : BatchStage
{
    protected Stage(BatchStage stored, StageKind kind) : base(stored) => Kind = kind;

    /// <summary>How many tasks the plan expects.</summary>
    public virtual int PlannedTasks => Partitions;

    /// <summary>How many tasks it has once it is laid out.</summary>
    public virtual int LaidOutTasks => PlannedTasks;

    /// <summary>Whether its tasks are decided when the stages before it have ended.</summary>
    public virtual bool NeedsLayout => false;

    /// <summary>Gives a stored stage its type.</summary>
    public static Stage Read(BatchStage stored) => stored as Stage ?? (stored.Kind ?? KindOfReleased(stored)) switch
    {
        StageKind.Scan => new ScanStage(stored),
        StageKind.Reduce => new ReduceStage(stored),
        StageKind.Derive => new DeriveStage(stored),
        StageKind.Obsolete => new ObsoleteStage(stored),
        StageKind.Sort => new SortStage(stored),
        StageKind.Write => new WriteStage(stored),
        StageKind.Result => new ResultStage(stored),
        StageKind.Rewrite => new RewriteStage(stored),
        StageKind.SortRuns => new SortRunsStage(stored),
        StageKind.Compact => new CompactStage(stored),
        StageKind.Convert => new ConvertStage(stored),
        StageKind.BundledScan or StageKind.ApplyingScan => new ScanStage(stored) { Kind = stored.Kind },
        StageKind.RangeReduce or StageKind.ApplyingReduce => new ReduceStage(stored) { Kind = stored.Kind },
        StageKind.SharedWrite => new WriteStage(stored) { Kind = StageKind.SharedWrite },
        var kind => throw new NotSupportedException($"Stage '{stored.Title}' is of kind {kind}, which needs a newer version of the app."),
    };

    /// <summary>The numbers of the stages that must end before it starts.</summary>
    /// <param name="plan">Its plan.</param>
    /// <param name="index">Its own number.</param>
    public virtual IEnumerable<int> Dependencies(BatchPlan plan, int index) => index > 0 ? [index - 1] : [];

    /// <summary>The stored form of a stage that reads no table.</summary>
    protected static BatchStage Stored(string title, int tasks) => new(title, null, null, []) { Partitions = tasks };

    private static StageKind KindOfReleased(BatchStage stored) => stored switch
    {
        { Scan.Shuffled.Count: > 0 } => StageKind.Reduce,
        { Scan: not null } => StageKind.Scan,
        { Derived: not null } => StageKind.Derive,
        { Shuffle: not null } => StageKind.Obsolete,
        { Sorts: true } => StageKind.Sort,
        _ => StageKind.Write,
    };
}
