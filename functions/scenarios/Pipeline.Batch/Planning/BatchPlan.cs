using System.Text.Json.Serialization;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>A batch job cut into tasks, with every input pinned to the version that was planned on. Written once, to
/// <c>jobs/{jobId}/{run}/plan.json</c>; tasks find their part in it by stage and number.</summary>
/// <param name="Tables">The tables and the files behind them.</param>
/// <param name="Stages">The stages before the final task, each after those that it reads; none where the query is not split.</param>
/// <param name="FinalSql">The query of the final task, or of each that sorts a range of the result; the user's own query where it is not split.</param>
/// <param name="FinalInputs">Names of the tables and stages that the final task reads.</param>
/// <param name="StatesAreResult">Whether states are the result as they are (see <see cref="MakesResult"/>), so that the final task has nothing to compute.</param>
/// <param name="ResultColumns">Names and SQL types of the query's result.</param>
/// <param name="Output">The dataset to write, if any.</param>
/// <param name="Options">How it runs.</param>
/// <param name="Notes">What a person should know of the plan.</param>
/// <param name="Score">How the result's rows are scored; null where they are not.</param>
public sealed record BatchPlan(
    IReadOnlyList<BatchTable> Tables,
    IReadOnlyList<BatchStage> Stages,
    string FinalSql,
    IReadOnlyList<string> FinalInputs,
    bool StatesAreResult,
    IReadOnlyList<ColumnSchema> ResultColumns,
    BatchOutputSpec? Output,
    BatchOptions Options,
    IReadOnlyList<string> Notes,
    BatchScore? Score = null)
{
    private readonly IReadOnlyList<Stage> _stages = [.. Stages.Select(Stage.Read)];

    /// <summary>The stages before the final task, each after those that it reads; none where the query is not split.</summary>
    public IReadOnlyList<BatchStage> Stages { get => _stages; init => _stages = [.. value.Select(Stage.Read)]; }

    /// <summary>The stages, with their types.</summary>
    internal IReadOnlyList<Stage> Graph => _stages;

    /// <summary>The stage of a task.</summary>
    internal Stage StageOf(BatchTaskRef task) => Graph[task.Stage];

    /// <summary>The block of a stage that has one.</summary>
    internal ScanBlock BlockOf(int stage) => ((BlockStage)Graph[stage]).Block;

    /// <summary>Whether its query uses neither the time nor a random number. That is not stored.</summary>
    internal bool IsDeterministic { get; init; }

    /// <summary>If it reads only the first row groups of a table, how many rows make its result complete. That is not stored.</summary>
    internal long? CompleteAt { get; init; }

    /// <summary>If it holds only once a <see cref="OneTaskAttempt"/> has succeeded, how long that may take. That is not stored.</summary>
    internal TimeSpan? AttemptLimit { get; init; }

    /// <summary>How many threads a task has.</summary>
    public int Threads { get; init; } = 1;

    /// <summary>How many of its tasks run at a time over local files; 0 with other storage.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    internal int Cores { get; init; }

    /// <summary>How its <see cref="StageKind.BundledScan"/> stages are bundled; null if it has none.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal RemoteBundles? RemoteBundles { get; init; }

    /// <summary>How many tasks of a stage start before its <see cref="StageBundles"/> are known.</summary>
    internal int Probes => RemoteBundles?.Slots ?? Cores;

    /// <summary>What the query reads of the dataset that it writes; null if it does not read that dataset's latest version.</summary>
    [JsonInclude]
    internal OutputRead? OutputRead { get; init; }

    /// <summary>Where a repeated task looks for the job's commit; null if it makes none.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal TargetLog? TargetLog { get; init; }

    /// <summary>What is done with each group or batch of the query's rows; null for nothing.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal PlannedApply? Apply { get; init; }

    /// <summary>The database table that the final task upserts the result into; null for none.</summary>
    [JsonInclude]
    internal DatabaseSink? Sink { get; init; }

    /// <summary>The file that the final task exports the result to; null for none.</summary>
    [JsonInclude]
    internal BatchExport? Export { get; init; }

    /// <summary>The statement that the query was lowered from; null for a SELECT.</summary>
    [JsonInclude]
    internal PlannedStatement? Statement { get; init; }

    /// <summary>The lineage of what it writes or exports; null if it has only a result.</summary>
    [JsonInclude]
    internal IReadOnlyList<DataSource>? Sources { get; init; }

    /// <summary>The versions that it records with what it writes or exports; null if it records none.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal IReadOnlyList<SourceRead>? Reads { get; init; }

    /// <summary>What its output must pass; null for nothing.</summary>
    [JsonInclude]
    internal PlannedChecks? Checks { get; init; }

    /// <summary>The positions of its incremental tables, which commit with the output.</summary>
    [JsonInclude]
    internal IReadOnlyList<ReadPosition> Positions { get => field ?? []; init; }

    /// <summary>Whether its incremental tables have no new rows, so that it commits at most their positions.</summary>
    [JsonInclude]
    internal bool HasNothingNew { get; init; }

    /// <inheritdoc cref="FileLoad.Records"/>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal RecordChanges? Records { get; init; }

    /// <summary>The <see cref="IncrementalRead.KeyOf">keys</see> of the output's partitions that it may replace; null for any.</summary>
    [JsonInclude]
    internal IReadOnlyList<string>? ReplaceablePartitions { get; init; }

    /// <summary>For a small write, its data files, which only need to be committed; null for other jobs.</summary>
    [JsonInclude, JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    internal WrittenRows? WrittenRows { get; init; }

    /// <summary>
    /// Whether a job may run it although it was made at submission. Whether a table exists or has a log yet, and which rows are new, is
    /// for the job to find when it starts. A refresh records the versions that it was planned for.
    /// </summary>
    internal bool MayPrecedeJob => this is { Statement: null or { Refresh: not null }, Positions: [] };

    /// <summary>What it writes.</summary>
    internal JobTarget Target => JobTarget.Of(this);

    /// <summary>The columns of the result's files: those of its function, or the query's and the model's.</summary>
    internal IReadOnlyList<ColumnSchema> Written() => Apply?.Columns ?? Score?.ApplyTo(ResultColumns) ?? ResultColumns;

    /// <summary>The result's columns as they are stored. For a dataset, they have the types that other programs read.</summary>
    internal IReadOnlyList<ColumnSchema> Stored() =>
        Output is null ? ParquetCarrier.StoredColumns(Written()) : DeltaTypes.StoredColumns(Written());

    /// <summary>The codec of the result's files.</summary>
    internal string Compression => Output?.Compression ?? BatchOutputSpec.DefaultCompression;

    /// <summary>The container of the result's files.</summary>
    internal string Container() => Output is { IsResult: true } ? DatasetFolders.Container : JobFiles.Results;

    /// <summary>The path of a part of the result.</summary>
    internal string Part(JobRun run, int index) => Output is { IsResult: true } output ? BatchFiles.Published(output, run, index) : BatchFiles.Part(run, index);

    /// <summary>Whether tasks leave files for those of later stages.</summary>
    internal bool LeavesFiles => Graph.Any(s => s.Partitions > 0 || !StatesAreResult);

    /// <summary>The stages that deal out tables, or rows that they have joined, for a scan.</summary>
    internal IEnumerable<(int Stage, ShuffledTable Table)> ShufflesFor(int scan) =>
        ((Graph[scan] as ReduceStage)?.Block.Shuffled ?? []).Select(table =>
            (Graph.Take(scan).Index().Last(s => s.Item.Shuffle?.Table.Names[0] == table.Names[0]).Index, table));

    /// <summary>The stages that must end before one starts.</summary>
    internal IReadOnlyList<int> DependenciesOf(int index)
    {
        // The parts of the result are numbered through, so a stage that writes some must know how many come before its own.
        var parts = MakesResult(Graph[index]) ? ResultStages.Where(other => other < index && Graph[other].NeedsLayout).TakeLast(1) : [];
        return [.. Graph[index].Dependencies(this, index).Union(parts).Order()];
    }

    /// <summary>The numbers of the stages among some inputs.</summary>
    internal IEnumerable<int> StagesNamed(IReadOnlyList<string> inputs) =>
        Graph.Index().Where(s => s.Item is QueryStage stage && inputs.Contains(stage.Relation, StringComparer.OrdinalIgnoreCase))
            .Select(s => s.Index);

    /// <summary>The numbers of the stages that write the result.</summary>
    internal IEnumerable<int> ResultStages => Enumerable.Range(0, Graph.Count).Where(index => MakesResult(Graph[index]));

    /// <summary>The stages that have ended when one starts.</summary>
    internal IEnumerable<int> AncestorsOf(int index)
    {
        var found = new HashSet<int> { index };
        for (var i = index; i > 0; i--)
        {
            if (found.Contains(i)) found.UnionWith(DependenciesOf(i));
        }

        return found.Where(i => i != index);
    }

    /// <summary>The other tables that are dealt out for the same scan, which comes right behind the stage.</summary>
    internal IEnumerable<(int Stage, ShuffledTable Table)> OthersOf(int stage) => ShufflesFor(stage + 1).Where(s => s.Stage != stage);

    /// <summary>Whether a scan reads its share of a table where it is, and all of the others.</summary>
    internal bool ReadsInPlace(int scan) => Graph[scan] is ReduceStage && Stages[scan - 1].Collectors > 0;

    /// <summary>Whether the states of a stage are the result, or some of it.</summary>
    internal bool MakesResult(BatchStage stage) =>
        StatesAreResult && stage is SortStage or ResultStage or BlockStage { Block.IsIntermediate: false, Shape.Deals: false };

    /// <summary>The tasks whose states are the result, in the order of its rows; none where the final task makes it.</summary>
    internal IEnumerable<BatchTaskRef> ResultTasks(JobRun run) =>
        Stages.Index().Where(s => MakesResult(s.Item)).SelectMany(s => Enumerable.Range(0, s.Item.TaskCount).Select(i => TaskOf(run.JobId, run.Run, s.Index, i)));

    /// <summary>Where a task leaves what it makes.</summary>
    internal (string Container, string Path) OutputOf(BatchTaskRef task) => StageOf(task) switch
    {
        _ when task.IsRelay => (JobFiles.Container, BatchFiles.Shuffle(task)),
        RewriteStage => (JobFiles.Container, BatchFiles.Rewritten(task.JobRun, task.Index)),
        WriteStage or SortRunsStage or CompactStage or ConvertStage => (JobFiles.Container, BatchFiles.Added(task)),
        { Shape.Deals: true } => (JobFiles.Container, BatchFiles.Shuffle(task)),
        var stage when MakesResult(stage) =>
            (Container(), Part(task.JobRun, Graph.Take(task.Stage).Where(MakesResult).Sum(s => s.TaskCount) + task.Index)),
        _ => (JobFiles.Container, BatchFiles.State(task)),
    };

    /// <summary>The files of the result, in the order of its rows.</summary>
    internal List<string> ResultFiles(JobRun run) =>
        [.. Enumerable.Range(0, StatesAreResult ? ResultTasks(run).Count() : 1).Select(index => Part(run, index))];

    /// <summary>Names a task of a stage.</summary>
    internal BatchTaskRef TaskOf(string jobId, string run, int stage, int index) => new(jobId, run, stage, 0, index, Stages[stage].Title);

    /// <summary>Names a task of the second level of the shuffles that a task's stage reads.</summary>
    internal BatchTaskRef RelayOf(BatchTaskRef reader, int index) =>
        new(reader.JobId, reader.Run, reader.Stage, 0, index, BatchShapeStage.RelayName(Stages[reader.Stage].Title)) { IsRelay = true };

    /// <summary>The blocks among some inputs.</summary>
    internal IReadOnlyList<ScanBlock> BlocksOf(IReadOnlyList<string> inputs) =>
        [.. Graph.OfType<BlockStage>().Select(s => s.Block).Where(b => inputs.Contains(b.Name))];

    /// <summary>The tables, also derived ones, among some inputs.</summary>
    internal IReadOnlyList<TableSchema> SchemasOf(IReadOnlyList<string> inputs) =>
    [
        .. Tables.Where(t => inputs.Contains(t.Name, StringComparer.OrdinalIgnoreCase)).Select(t => new TableSchema(t.Name, t.Columns)),
        .. Graph.OfType<DeriveStage>().Where(d => inputs.Contains(d.Name)).Select(d => new TableSchema(d.Name, d.Output)),
    ];

    /// <summary>A table with the columns and the filter of one read of it.</summary>
    internal BatchTable TableOf(TableRead read) =>
        Tables.First(table => table.Name == read.Table) with { Read = read.Columns, Filter = read.Filter };

    /// <summary>The names that the columns of a scan have in its files.</summary>
    internal HashSet<string> StoredColumnsOf(TableRead read) => Tables.First(table => table.Name == read.Table).Columns
        .IntersectBy(read.Columns, column => column.Name).Select(column => column.StoredName).ToHashSet(StringComparer.OrdinalIgnoreCase);

    /// <summary>The files of those of some inputs that are tables.</summary>
    internal IEnumerable<BatchFile> FilesOf(IReadOnlyList<string> inputs) =>
        Tables.Where(t => inputs.Contains(t.Name, StringComparer.OrdinalIgnoreCase)).SelectMany(t => t.Files);
}
