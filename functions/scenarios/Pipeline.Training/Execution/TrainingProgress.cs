using System.Globalization;
using Microsoft.DurableTask;
using Pipeline.Jobs;

namespace Pipeline.Training;

/// <summary>Keeps a training's progress and shows it as the orchestration's custom status.</summary>
internal sealed class TrainingProgress(TaskOrchestrationContext context)
{
    private const int Stages = 4;

    private JobProgress _progress = new("plan", 1, Stages);
    private string? _liveRun;
    private string? _wait;
    private bool _showsError;

    public void Planning() => Show();

    public void Preparing(TrainingShape shape) => Show(new JobProgress("prepare", 2, Stages, 0, shape.PrepareTasks));

    public void Prepared(RoundReport report) => Show(_progress with
    {
        TasksDone = _progress.TasksDone + 1,
        RowsRead = _progress.RowsRead + report.Samples,
        BytesRead = _progress.BytesRead + report.BytesReceived,
    });

    /// <summary>Shows the round that comes next, and how good the network was when it was last tested.</summary>
    public void Training(TrainingCursor at, TrainingSearch? search = null)
    {
        var shape = at.Shape;
        var note = new List<string>();
        if (search is not null)
            note.Add(string.Create(CultureInfo.InvariantCulture, $"trial {search.Trial + 1}/{search.Trials.Count}"));
        var unit = Algorithms.StepName(shape.Algorithm, shape.Strategy);
        note.Add(string.Create(CultureInfo.InvariantCulture, $"{unit} {Math.Min((at.Round / shape.RoundsPerEpoch) + 1, shape.Epochs)}/{shape.Epochs}"));
        if (at.Epoch.Samples > 0)
            note.Add(string.Create(CultureInfo.InvariantCulture, $"loss {at.Epoch.Loss / at.Epoch.Samples:0.0000}"));
        else if (at.Last is { } ended)
            note.Add(string.Create(CultureInfo.InvariantCulture, $"loss {ended.TrainLoss:0.0000}"));
        if (at.Last is { } last)
        {
            note.Add(string.Create(CultureInfo.InvariantCulture, $"validation {last.Loss:0.0000}"));
            note.Add($"{Metrics.Title(shape.Metric)} {Metrics.Show(shape.Metric, last.Metrics[shape.Metric])}");
        }
        if (at.Pace.Timeouts > 1)
            note.Add($"slow: {at.Workers} workers cannot run at once; use fewer, or add activity slots");
        _progress = new JobProgress("train", 3, Stages, at.Round, shape.Rounds, shape.Samples, shape.BytesRead, string.Join(" · ", note));
        ShowLive(shape.IsDistributed ? at.Run : null);
    }

    /// <summary>Shows that an estimator is being trained. Its task reports the steps.</summary>
    public void Fitting(TrainingCursor at)
    {
        var shape = at.Shape;
        _progress = new JobProgress("train", 3, Stages, 0, shape.Rounds, shape.Samples, shape.BytesRead, shape.Algorithm);
        ShowLive(at.Run);
    }

    /// <summary>Shows for which runner the job waits, in place of its note; with null, that it no longer waits.</summary>
    public void Waiting(string? note)
    {
        _wait = note;
        if (!_showsError)
            ShowLive(_liveRun);
    }

    public void Publishing() => Show(_progress with { Stage = "publish", StageNumber = 4 });

    /// <summary>Shows why the job fails, and gives the exception to end it with.</summary>
    public JobFailedException Fail(JobError error)
    {
        _showsError = true;
        return context.Fail(_progress, error);
    }
    private void ShowLive(string? run)
    {
        (_liveRun, _showsError) = (run, false);
        context.SetCustomStatus(new JobState(_progress with { Note = _wait ?? _progress.Note }) { LiveRun = run });
    }

    private void Show(JobProgress? progress = null) => context.SetCustomStatus(new JobState(_progress = progress ?? _progress));
}
