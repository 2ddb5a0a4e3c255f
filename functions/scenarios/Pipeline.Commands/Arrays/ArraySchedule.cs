using Microsoft.DurableTask;
using Pipeline.Jobs;

namespace Pipeline.Commands;

/// <summary>
/// Hands out an array job's tasks in ranges. A range starts as one task and grows with the measured rate, so that short tasks share the
/// cost of an activity. It shrinks towards the end, so that the lanes finish together.
/// </summary>
internal sealed class ArraySchedule(TaskOrchestrationContext context, CommandState state, SlotRequest? slot, OfferedTask? offer = null)
    : IDisposable
{
    private const int MaxRange = 1_000;
    private const int MaxGrowth = 64;

    // A history ends when its lanes have drained, so it should have many ranges for each.
    private readonly int _maxRanges = Math.Max(1_000, 20 * state.Shape.Parallel);
    private readonly WaitingLanes _waiting = new(context);
    private RunnerCalls? _runners;
    private int _ranges;
    private int _lanes;
    private JobError? _error;

    public CommandState State { get; private set; } = state;

    public bool IsOver => State.Next >= Shape.Pending || State.Failures > Shape.MaxFailures;

    private CommandShape Shape => State.Shape;

    private bool MayStart => _error is null && State.Failures <= Shape.MaxFailures;

    /// <returns>The error that ends the job, other than failed tasks.</returns>
    public async Task<JobError?> RunAsync()
    {
        _runners = offer is null ? null : new RunnerCalls(context, offer, Show);
        Show();
        _lanes = Math.Min(Shape.Parallel, Shape.Pending);
        await Task.WhenAll(Enumerable.Range(0, _lanes).Select(_ => RunLaneAsync()));
        _waiting.Close();
        return _error;
    }

    public void Dispose() => _runners?.Dispose();

    private async Task RunLaneAsync()
    {
        var size = 1;
        while (MayStart && !IsOver && _ranges < _maxRanges)
        {
            var first = State.Next;
            var end = first + Math.Clamp((Shape.Pending - first) / Shape.Parallel, 1, size);
            State = State with { Next = end };
            while (MayStart && first < end)
            {
                _ranges++;
                var range = new TaskRange(State.Run, first, end - first, Shape.MaxFailures - State.Failures, 2 * Shape.RangeSeconds)
                {
                    Requires = Shape.Requires,
                    Slot = slot is null ? null : slot with { Since = _waiting.Since },
                };
                var report = await SlotRefusal.TryInstancesAsync(() => CallAsync(range), answer => answer.Refusal);
                if (report.Refusal is { } refusal)
                {
                    await WaitAsync(refusal);
                    continue;
                }
                _waiting.NoteServed();
                _error ??= report.Error;
                // After a crash, a turn may get the answer to a call of the turn that it replaces.
                if (report.Error is not null || report.First != first || report.Done > end - first)
                    continue;
                first += report.Done;
                size = (int)Math.Clamp(
                    Shape.RangeSeconds * report.Done / Math.Max(report.Seconds, 1e-6), 1, Math.Min(MaxGrowth * size, MaxRange));
                State = State with { Done = State.Done + report.Done, Failures = State.Failures + report.Failures };
                Show();
            }
        }
        // The other lanes' offers would still be run, although the job has failed.
        if (!MayStart && _runners is not null)
            await _runners.WithdrawAsync();
        _lanes--;
        _waiting.HandOver();
    }

    private async Task<RangeReport> CallAsync(TaskRange range)
    {
        const string Activity = nameof(CommandActivities.RunCommandTasks);
        if (_runners is null)
            return await context.CallActivityAsync<RangeReport>(Activity, range, JobOrchestration.Retries);
        var nothing = new RangeReport(range.First, 0, 0, 0);
        return await _runners.CallAsync(Activity, range, error => nothing with { Error = error }) ?? nothing;
    }

    private async Task WaitAsync(SlotRefusal refusal)
    {
        // A refusal does not count towards the history's end, at which the running lanes would stand idle.
        _ranges--;
        var turn = _waiting.WaitAsync();
        if (_waiting.Count == _lanes)
            context.SetCustomStatus(new JobState(State.Progress() with { Note = refusal.Note }));
        await turn;
        Show();
    }

    private void Show()
    {
        var progress = State.Progress();
        context.SetCustomStatus(new JobState(progress with { Note = _runners?.WaitNote ?? progress.Note }));
    }
}
