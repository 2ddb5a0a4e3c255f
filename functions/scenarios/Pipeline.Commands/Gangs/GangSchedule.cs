using Microsoft.DurableTask;
using Pipeline.Jobs;

namespace Pipeline.Commands;

/// <summary>Starts a gang until it succeeds or has used its retries. It waits for members with a timer, which holds no slot.</summary>
internal sealed class GangSchedule(TaskOrchestrationContext context, CommandState state, SlotRequest? slot, OfferedTask? offer = null)
    : IDisposable
{
    private const int MaxTurns = 100;
    private const int MaxWaitSeconds = 15;

    private RunnerCalls? _runners;

    public CommandState State { get; private set; } = state;

    public bool IsOver => State.Done > 0 || State.Failures > State.Shape.MaxFailures;

    private bool IsOnPool => State.Shape.Site == RunnerSite.Pools;

    /// <returns>The error that ends the job, other than failed ranks.</returns>
    public async Task<JobError?> RunAsync()
    {
        _runners = offer is null ? null : new RunnerCalls(context, offer, ShowAttempt);
        var request = slot is null ? null : slot with { Since = context.CurrentUtcDateTime };
        for (var turn = 1; turn <= MaxTurns && !IsOver; turn++)
        {
            var task = new GangTask(State.Run, State.Next, 0) { Slot = request, IsOnPool = IsOnPool };
            var places = await context.CallActivityAsync<GangPlaces>(nameof(CommandActivities.PlaceGang), task, JobOrchestration.Retries);
            if (places.Error is not null)
                return places.Error;
            if (places.Hosts.Count == 0)
            {
                await WaitAsync(DescribeShortage(), turn);
                continue;
            }
            ShowAttempt();
            var report = await RunHostsAsync(task with { Address = places.Address, StartSeconds = places.StartSeconds }, places);
            if (_runners is not null)
                await _runners.WithdrawAsync();
            if (report.Error is not null)
                return report.Error;
            if (report.Refusal is { } refusal)
            {
                await WaitAsync(refusal.Note, turn);
                // Of several hosts, others may have joined this attempt.
                if (places.Hosts.Count == 1)
                    continue;
            }
            State = State with
            {
                Next = State.Next + 1,
                Done = report.Outcome == GangOutcome.Completed ? 1 : 0,
                Failures = State.Failures + (report.Outcome == GangOutcome.Failed ? 1 : 0),
            };
        }
        return null;
    }

    public void Dispose() => _runners?.Dispose();

    private string DescribeShortage() => IsOnPool
        ? $"waiting for enough free runners with the labels {string.Join(", ", State.Shape.Requires)}, and with --advertise"
        : "waiting for members with a free slot";

    // The first host that fails decides: one that has died reports only when its activity is redelivered.
    private async Task<GangReport> RunHostsAsync(GangTask task, GangPlaces places)
    {
        var deadline = places.Hosts.Count > 1 ? context.CurrentUtcDateTime.AddSeconds(places.StartSeconds) : (DateTime?)null;
        var running = places.Hosts.Select((labels, host) => RunHostAsync(
            task with { Host = host, Requires = labels, Deadline = deadline, OwnAddress = places.Addresses?[host] })).ToList();
        while (running.Count > 0)
        {
            var ended = await Task.WhenAny(running);
            running.Remove(ended);
            if (await ended is { Outcome: not GangOutcome.Completed } report)
                return report;
        }
        return new GangReport(GangOutcome.Completed);
    }

    private Task WaitAsync(string note, int turn)
    {
        Show(note);
        return context.CreateTimer(TimeSpan.FromSeconds(Math.Min(turn, MaxWaitSeconds)), CancellationToken.None);
    }

    private Task<GangReport> RunHostAsync(GangTask task) =>
        task.Address is null ? SlotRefusal.TryInstancesAsync(() => CallAsync(task), report => report.Refusal) : CallAsync(task);

    private async Task<GangReport> CallAsync(GangTask task)
    {
        const string Activity = nameof(CommandActivities.RunGangHost);
        var report = _runners is null
            ? await context.CallActivityAsync<GangReport?>(Activity, task, JobOrchestration.Retries)
            : await _runners.CallAsync(Activity, task, error => new GangReport(GangOutcome.Failed, error));
        return report ?? new GangReport(GangOutcome.NotStarted);
    }

    private void ShowAttempt() => Show(_runners?.WaitNote ?? (State.Failures == 0 ? null : $"attempt {State.Failures + 1}"));

    private void Show(string? note) => context.SetCustomStatus(new JobState(State.Progress() with { Note = note }));
}
