using System.Text.Json.Serialization;
using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>A stage as a plan stores it. The stages of a <see cref="BatchPlan"/> each have a type for what their tasks do.</summary>
/// <param name="Title">What people call it, for instance <c>scan 1</c>.</param>
/// <param name="Scan">The scan; null for other kinds.</param>
/// <param name="Derived">The derived table; null for other kinds.</param>
/// <param name="Tasks">The shares of the tasks that read a table's files; empty where tasks read something else.</param>
public record BatchStage(string Title, ScanBlock? Scan, DerivedTable? Derived, IReadOnlyList<BatchTask> Tasks)
{
    /// <summary>How many tasks share out what earlier stages have dealt into partitions; 0 where that is not what its tasks read.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Partitions { get; init; }

    /// <summary>What each of its tasks reads of the partitions; null before that is known, and where its tasks read something else.</summary>
    [JsonIgnore]
    public IReadOnlyList<IReadOnlyList<PartitionShare>>? Shares { get; init; }

    /// <summary>The rows that its tasks hash-partition; null for other kinds.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public TableShuffle? Shuffle { get; init; }

    /// <summary>Whether its table may stay where it is: in a join with other tables that turn out small once they are dealt out.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool MayStay { get; init; }

    /// <summary>How many tasks put those other tables together, so that each task of the join reads them whole; 0 where its table is dealt out, too.</summary>
    [JsonIgnore]
    public int Collectors { get; init; }

    /// <summary>Into how many pieces of their order its tasks cut the rows that the next stage sorts; 0 where it does not.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Pieces { get; init; }

    /// <summary>Whether each of its tasks sorts a range of the result.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Sorts { get; init; }

    /// <summary>The ranges that its tasks sort; null before they are known, and for other kinds.</summary>
    [JsonIgnore]
    public IReadOnlyList<SortRange>? Ranges { get; init; }

    /// <summary>Whether its tasks write the output dataset.</summary>
    [JsonIgnore]
    public bool IsOutput => Typed is WriteStage;

    /// <summary>The name of its states as a table in later stages.</summary>
    [JsonIgnore]
    public string Name => (Typed as QueryStage)?.Relation ?? Title;

    /// <summary>What a task runs.</summary>
    [JsonIgnore]
    public string Sql => ((QueryStage)Typed).Query;

    /// <summary>The columns of a state.</summary>
    [JsonIgnore]
    public IReadOnlyList<ColumnSchema> Columns => ((QueryStage)Typed).Output;

    /// <summary>Names of the tables and earlier stages that every task reads whole.</summary>
    [JsonIgnore]
    public IReadOnlyList<string> Inputs => (Typed as QueryStage)?.Broadcast ?? [];

    /// <summary>How many tasks it has, merges aside.</summary>
    [JsonIgnore]
    public int TaskCount => Typed.LaidOutTasks;

    /// <summary>How many tasks it had before runtime filters or a LIMIT left some out; null if none has.</summary>
    internal int? Unpruned { get; init; }

    /// <summary>How many splits its tasks stand for; null unless it has <see cref="StageBundles"/>.</summary>
    internal int? Unbundled { get; init; }

    /// <summary>Whether its <see cref="Partitions"/> are those of the first level of a shuffle that is expected to need two.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal bool HasTwoLevels { get; init; }

    /// <summary>The second level of its shuffles; null if they have none, and before that is known.</summary>
    internal RelayLayout? Relays { get; init; }

    /// <summary>The files of each of its block's <see cref="ColocatedTable"/>s; null if it has none.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyList<IReadOnlyList<KeyedFile>>? Colocated { get; init; }

    /// <summary>All those files. Its tasks together read each about once.</summary>
    internal IEnumerable<BatchFile> ColocatedFiles => Colocated?.SelectMany(table => table).Select(keyed => keyed.File) ?? [];

    /// <summary>Names its type; null in released plans.</summary>
    [JsonInclude]
    internal StageKind? Kind { get; init; }

    private Stage Typed => Stage.Read(this);

    /// <summary>How many of its states one merge task reads at most.</summary>
    public int FanIn { get; init; } = BatchShapeStage.UsualFanIn;

    /// <summary>Whether merging its states makes them smaller.</summary>
    [JsonIgnore]
    public bool Merges => Typed is BlockStage { Block.MergeShrinks: true };

    /// <summary>The number of states at each level of merging.</summary>
    public IReadOnlyList<int> Levels() => [TaskCount, .. Shape.With(Unbundled ?? TaskCount).Levels().Skip(1)];

    /// <summary>What the orchestration needs to know of it.</summary>
    [JsonIgnore]
    public BatchShapeStage Shape => new(Title, Typed.PlannedTasks, Merges, Typed.NeedsLayout, Deals: Shuffle is not null || Pieces > 0)
    {
        FanIn = FanIn,
        EnoughRows = (Typed as ScanStage)?.Block.EnoughRows,
    };
}

/// <summary>A table that the tasks of a stage deal out.</summary>
/// <param name="Table">The table.</param>
/// <param name="Partitions">Into how many partitions.</param>
public sealed record TableShuffle(ShuffledTable Table, int Partitions);
