using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>A stage whose tasks run a part of the query. Later stages read its output as a table.</summary>
internal abstract record QueryStage : Stage
{
    protected QueryStage(BatchStage stored, StageKind kind) : base(stored, kind)
    {
    }

    /// <summary>The name of that table.</summary>
    public abstract string Relation { get; }

    public abstract string Query { get; }

    public abstract IReadOnlyList<ColumnSchema> Output { get; }

    /// <summary>The tables and stages that each task reads whole.</summary>
    public abstract IReadOnlyList<string> Broadcast { get; }

    /// <inheritdoc cref="ScanBlock.IsRandom"/>
    public bool IsRandom => Scan?.IsRandom ?? Derived!.IsRandom;

    /// <summary>For people, a line each.</summary>
    public abstract IReadOnlyList<string> Description { get; }

    public override IEnumerable<int> Dependencies(BatchPlan plan, int index) => plan.StagesNamed(Broadcast);
}

/// <summary>One task computes a small table from earlier stages.</summary>
internal sealed record DeriveStage : QueryStage
{
    public DeriveStage(BatchStage stored) : base(stored, StageKind.Derive)
    {
    }

    public DeriveStage(string title, DerivedTable table) : this(new BatchStage(title, null, table, []))
    {
    }

    public override string Relation => Derived!.Name;

    public override string Query => Derived!.Sql;

    public override IReadOnlyList<ColumnSchema> Output => Derived!.Columns;

    public override IReadOnlyList<string> Broadcast => Derived!.Inputs;

    public override IReadOnlyList<string> Description => [.. Derived!.Description, "runs as one task"];

    public override int PlannedTasks => 1;

    public DerivedTable Table => Derived!;
}

/// <summary>Any number of tasks run a <see cref="ScanBlock"/>.</summary>
internal abstract record BlockStage : QueryStage
{
    protected BlockStage(BatchStage stored, StageKind kind) : base(stored, kind)
    {
    }

    public ScanBlock Block => Scan!;

    public override string Relation => Block.Name;

    public override string Query => Block.PartialSql;

    public override IReadOnlyList<ColumnSchema> Output => Block.Columns;

    public override IReadOnlyList<string> Broadcast => Block.Inputs;

    public override IReadOnlyList<string> Description => Block.Description;

    public override IEnumerable<int> Dependencies(BatchPlan plan, int index) =>
        plan.StagesNamed([.. Broadcast, .. Block.RuntimeFilters.Select(filter => filter.Stage)])
            .Concat((MayStay ? plan.OthersOf(index) : plan.ShufflesFor(index)).Select(shuffle => shuffle.Stage));
}

/// <summary>Each task reads a split of a table.</summary>
internal sealed record ScanStage : BlockStage
{
    public ScanStage(BatchStage stored) : base(stored, StageKind.Scan)
    {
    }

    public ScanStage(string title, ScanBlock block, IReadOnlyList<BatchTask> tasks) : this(new BatchStage(title, block, null, tasks))
    {
    }

    public override int PlannedTasks => Unpruned ?? Tasks.Count;

    public override int LaidOutTasks => Collectors > 0 ? Collectors : Tasks.Count;

    public override bool NeedsLayout => MayStay || Block.RuntimeFilters.Count > 0;
}

/// <summary>Each task reads some partitions of earlier stages' shuffles.</summary>
internal sealed record ReduceStage : BlockStage
{
    public ReduceStage(BatchStage stored) : base(stored, StageKind.Reduce)
    {
    }

    public ReduceStage(string title, ScanBlock block) : this(new BatchStage(title, block, null, []))
    {
    }

    public override int PlannedTasks => HasTwoLevels ? Partitions * Partitions : Partitions;

    public override int LaidOutTasks => Shares?.Count ?? PlannedTasks;

    public override bool NeedsLayout => true;
}

/// <summary>A stage of an earlier release, whose tasks cannot run. Its plan must still be read to delete its job.</summary>
internal sealed record ObsoleteStage : Stage
{
    public ObsoleteStage(BatchStage stored) : base(stored, StageKind.Obsolete)
    {
    }
}
