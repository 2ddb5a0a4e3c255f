namespace Pipeline.Batch;

/// <summary>Each task sorts a range of the result: see <see cref="SortedResult"/>.</summary>
internal sealed record SortStage : Stage
{
    public SortStage(BatchStage stored) : base(stored, StageKind.Sort)
    {
    }

    public SortStage(string title, int ranges) : this(Stored(title, ranges) with { Sorts = true })
    {
    }

    public override int LaidOutTasks => Ranges?.Count ?? Partitions;

    public override bool NeedsLayout => true;
}

/// <summary>Each task writes some partitions of the output dataset: see <see cref="PartitionedOutput"/>.</summary>
internal sealed record WriteStage : Stage
{
    public WriteStage(BatchStage stored) : base(stored, StageKind.Write)
    {
    }

    public WriteStage(int tasks) : this(Stored("write", tasks))
    {
    }

    public override IEnumerable<int> Dependencies(BatchPlan plan, int index) => plan.ResultStages;
}

/// <summary>One task runs the final query, whose result is a statement's change set.</summary>
internal sealed record ResultStage : Stage
{
    public ResultStage(BatchStage stored) : base(stored, StageKind.Result)
    {
    }

    public ResultStage() : this(Stored("changes", 1))
    {
    }

    public override IEnumerable<int> Dependencies(BatchPlan plan, int index) => plan.StagesNamed(plan.FinalInputs);
}

/// <summary>Each task applies a change set to some of the files that it touches: see <see cref="ChangePublisher"/>.</summary>
internal sealed record RewriteStage : Stage
{
    public RewriteStage(BatchStage stored) : base(stored, StageKind.Rewrite)
    {
    }

    public RewriteStage() : this(Stored("rewrite", 1))
    {
    }

    public override bool NeedsLayout => true;

    public override IEnumerable<int> Dependencies(BatchPlan plan, int index) => plan.ResultStages;
}

/// <summary>For ALTER TABLE: each task converts some files to the new columns. See <see cref="TableConverter"/>.</summary>
internal sealed record ConvertStage : Stage
{
    public ConvertStage(BatchStage stored) : base(stored, StageKind.Convert)
    {
    }

    public ConvertStage() : this(Stored("convert", 1))
    {
    }

    public override bool NeedsLayout => true;
}

/// <summary>For OPTIMIZE: each task sorts some files of a clustered table into a run.</summary>
internal sealed record SortRunsStage : Stage
{
    public SortRunsStage(BatchStage stored) : base(stored, StageKind.SortRuns)
    {
    }

    public SortRunsStage() : this(Stored("sort", 1))
    {
    }

    public override bool NeedsLayout => true;
}

/// <summary>For OPTIMIZE: each task writes one file, from small files or from a range of the sorted runs.</summary>
internal sealed record CompactStage : Stage
{
    public CompactStage(BatchStage stored) : base(stored, StageKind.Compact)
    {
    }

    public CompactStage() : this(Stored("compact", 1))
    {
    }

    public override bool NeedsLayout => true;
}
