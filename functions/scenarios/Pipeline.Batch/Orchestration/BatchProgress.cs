using System.Globalization;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Keeps a batch job's progress and shows each change.</summary>
internal sealed class BatchProgress(Action<JobState> show)
{
    // A custom status may have 16 KB.
    private const int MostStagesWithFigures = 20;

    // A task that reads this many times as much as the others of its stage is slow for that reason.
    private const int ManyTimes = 3;

    private readonly Dictionary<string, TaskReport> _sums = [];
    private readonly Dictionary<string, int> _savedActivities = [];
    private JobProgress _progress = new("plan");
    private TaskReport _sum = TaskReport.None;
    private List<StageProgress> _stages = [];
    private long _bytesShuffled;

    public void Planning() => Show();

    public void Planned(BatchShape shape)
    {
        var levels = shape.Stages.SelectMany(s => s.Levels()).ToList();
        _progress = _progress with { Stages = levels.Count + 1, TasksTotal = levels.Sum() + 1 };
        _stages = [.. shape.Plan ?? []];
    }

    /// <summary>A stage has other tasks than planned.</summary>
    public void LaidOut(BatchShapeStage planned, BatchShapeStage stage)
    {
        _progress = _progress with { TasksTotal = _progress.TasksTotal - planned.Levels().Sum() + stage.Levels().Sum() };
        foreach (var (level, tasks) in stage.Levels().Index())
        {
            var name = level == 0 ? stage.Name : $"{stage.Name} merge {level}";
            if (_stages.FindIndex(s => s.Name == name) is var at and >= 0)
                _stages[at] = _stages[at] with { TasksTotal = tasks };
        }
    }

    /// <summary>A stage runs its tasks in fewer activities.</summary>
    public void Bundled(string stage, int saved) => _savedActivities[stage] = saved;

    /// <summary>Tasks are added to the plan, between a stage and those that it reads.</summary>
    public void Precede(string stage, string name, int tasks)
    {
        _progress = _progress with { Stages = _progress.Stages + 1, TasksTotal = _progress.TasksTotal + tasks };
        if (_stages.FindIndex(s => s.Name == stage) is not (>= 0 and var at)) return;
        _stages.Insert(at, new StageProgress(name, _stages[at].DependsOn, 0, tasks));
        _stages[at + 1] = _stages[at + 1] with { DependsOn = [name] };
    }

    public void Enter(string stage)
    {
        _progress = _progress with { Stage = stage, StageNumber = _progress.StageNumber + 1 };
        Show();
    }

    public void Done(string stage, BatchOutcome final) =>
        Done(stage, (final.IsWrittenBefore ? final.Report with { Rows = 0, Bytes = 0 } : final.Report).Of(stage));

    public void Done(string stage, TaskReport report, bool isShuffle = false)
    {
        _sum = _sum.Add(report);
        _sums[stage] = _sums.GetValueOrDefault(stage, TaskReport.None).Add(report);
        _bytesShuffled += isShuffle ? report.Bytes : 0;
        if (_stages.FindIndex(s => s.Name == stage) is var at and >= 0)
            _stages[at] = _stages[at] with { TasksDone = _stages[at].TasksDone + report.Tasks };
        _progress = _progress with
        {
            TasksDone = _sum.Tasks,
            RowsRead = _sum.RowsRead,
            BytesRead = _sum.BytesRead,
        };
        Show();
    }

    /// <summary>Shows why the job fails, and gives the exception to end it with.</summary>
    public JobFailedException Fail(JobError error, string? stage = null)
    {
        error = JobOrchestration.Truncate(error);
        show(new JobState(_progress with { Stage = stage ?? _progress.Stage }, error, Tasks()));
        return new JobFailedException(error);
    }

    public JobOutput Output(BatchOutcome final, long planMs)
    {
        if (final.Report.Error is { } error)
            throw Fail(error);
        var statistics = new Dictionary<string, long>
        {
            ["activities"] = _progress.TasksTotal - _savedActivities.Values.Sum(),
            ["tasks"] = _progress.TasksTotal,
            ["rowsRead"] = _sum.RowsRead,
            ["bytesRead"] = _sum.BytesRead,
            ["planMs"] = planMs,
            ["fetchMs"] = _sum.FetchMs,
            ["queryMs"] = _sum.QueryMs,
            ["writeMs"] = _sum.WriteMs,
            ["finalMs"] = final.Report.FetchMs + final.Report.QueryMs + final.Report.WriteMs,
        };
        if (_bytesShuffled > 0)
            statistics["bytesShuffled"] = _bytesShuffled;
        if (_sum.RowsOutsideRange > 0)
            statistics["rowsOutsideRange"] = _sum.RowsOutsideRange;
        if (final.ModelVersion is { } version)
            statistics["version"] = version;
        return new JobOutput(
            final.Columns, final.Container ?? JobFiles.Results, [.. final.Files.Take(BatchOutcome.MaxFiles)],
            final.FileCount ?? final.Files.Count, final.Report.Rows, final.Report.Bytes, statistics)
        {
            // The final task has the statement's notices, which the warnings of many files must not displace.
            Warnings = ReadWarnings.Join(final.Report.Warnings, _sum.Warnings),
            Drift = final.Drift,
            VersionsRead = final.VersionsRead,
            Summary = final.Effect?.Summary,
            RowsAffected = final.Effect?.Rows,
            IsExport = final.Effect?.IsExport,
        };
    }

    private void Show() => show(new JobState(_progress, Tasks: Tasks()));

    private JobTasks? Tasks() => _stages.Count == 0 ? null : new JobTasks([.. _stages.Select(WithFigures)], [.. (_sum.Slowest ?? []).Select(WithReason)]);

    private StageProgress WithFigures(StageProgress stage) =>
        _stages.Count <= MostStagesWithFigures && _sums.TryGetValue(stage.Name, out var sum) ? stage with { Figures = sum.ToFigures() } : stage;

    private TaskTiming WithReason(TaskTiming task)
    {
        var name = task.Task.Split('/')[0];
        // A bundle is meant to read more than a probe.
        if (!_sums.TryGetValue(name, out var stage) || stage.Tasks < 2 || _savedActivities.GetValueOrDefault(name) > 0)
            return task;
        var others = (stage.BytesRead - task.BytesRead) / (stage.Tasks - 1);
        return others > 0 && task.BytesRead / others is var times and >= ManyTimes
            ? task with { Reason = string.Create(CultureInfo.InvariantCulture, $"read {times} times as much data as the other tasks") }
            : task;
    }
}
