namespace Pipeline.Jobs;

/// <summary>The progress of a job.</summary>
/// <param name="Stage">The current stage, for example <c>scan</c>.</param>
/// <param name="StageNumber">The number of the current stage, starting at 1.</param>
/// <param name="Stages">The number of stages; 0 while the job is being planned.</param>
/// <param name="TasksDone">Finished tasks, across all stages.</param>
/// <param name="TasksTotal">Total tasks, across all stages.</param>
/// <param name="RowsRead">Rows read by finished tasks.</param>
/// <param name="BytesRead">Bytes read from storage by finished tasks.</param>
/// <param name="Note">A short status note, for example the current quality of a model in training; null if there is none.</param>
public sealed record JobProgress(
    string Stage,
    int StageNumber = 0,
    int Stages = 0,
    int TasksDone = 0,
    int TasksTotal = 0,
    long RowsRead = 0,
    long BytesRead = 0,
    string? Note = null);

/// <summary>Task-level details for monitoring a job.</summary>
/// <param name="Stages">The stages of the plan, in dependency order.</param>
/// <param name="Slowest">The slowest tasks so far, slowest first.</param>
public sealed record JobTasks(IReadOnlyList<StageProgress> Stages, IReadOnlyList<TaskTiming> Slowest);

/// <summary>The progress of one stage of a job's plan.</summary>
/// <param name="Name">The stage name, unique within the plan.</param>
/// <param name="DependsOn">Names of the stages whose output it reads.</param>
/// <param name="TasksDone">Finished tasks in the stage.</param>
/// <param name="TasksTotal">Total tasks in the stage.</param>
/// <param name="Figures">Metrics of the finished tasks; null until the first task finishes, and in plans with very many stages.</param>
public sealed record StageProgress(string Name, IReadOnlyList<string> DependsOn, int TasksDone, int TasksTotal, StageFigures? Figures = null);

/// <summary>Aggregated metrics of the tasks of a stage.</summary>
/// <param name="RowsRead">Rows read from datasets and from the output of earlier stages.</param>
/// <param name="BytesRead">Bytes read from storage.</param>
/// <param name="RowsWritten">Rows written.</param>
/// <param name="BytesWritten">Bytes written.</param>
/// <param name="Milliseconds">The total duration of all tasks.</param>
/// <param name="SlowestMilliseconds">The duration of the slowest task.</param>
/// <param name="BytesSpilled">Bytes spilled to disk: the sum of each task's peak.</param>
public sealed record StageFigures(long RowsRead, long BytesRead, long RowsWritten, long BytesWritten, long Milliseconds, long SlowestMilliseconds, long BytesSpilled = 0);

/// <summary>The duration of one task of a job.</summary>
/// <param name="Task">The task, for example <c>scan 1/3</c>.</param>
/// <param name="Milliseconds">The time from its first read to its last write.</param>
/// <param name="RowsRead">Rows read from datasets and from the output of earlier stages.</param>
/// <param name="BytesRead">Bytes read from storage.</param>
/// <param name="Reason">A short explanation of why the task was slow; null if its metrics show no cause.</param>
public sealed record TaskTiming(string Task, long Milliseconds, long RowsRead, long BytesRead, string? Reason = null);
