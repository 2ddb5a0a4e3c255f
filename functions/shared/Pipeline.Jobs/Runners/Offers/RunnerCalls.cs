using System.Globalization;
using System.Text.Json;
using Microsoft.DurableTask;

namespace Pipeline.Jobs;

/// <summary>
/// Calls activities on runners, from an orchestration. A call is an offer, and its result arrives as an external event, so no instance of
/// the app waits. One timer for all calls checks their leases; it slows down while nothing happens, to keep the history short.
/// </summary>
/// <param name="context">The orchestration.</param>
/// <param name="template">What all offers have in common.</param>
/// <param name="onChange">Called when <see cref="WaitNote"/> has changed.</param>
internal sealed class RunnerCalls(TaskOrchestrationContext context, OfferedTask template, Action onChange) : IDisposable
{
    private static readonly TimeSpan s_minInterval = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan s_maxInterval = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan s_handover = TimeSpan.FromSeconds(10);

    private readonly List<Call> _calls = [];
    private Task<OfferUpdate>? _event;
    private CancellationTokenSource? _timer;
    private DateTime _changedAt;
    private int _count;
    private bool _isWatching;
    private bool _isClosed;
    private bool _wasTaken;

    /// <summary>What the job waits for; null if a runner works for it, or if it has no offer.</summary>
    public string? WaitNote { get; private set; }

    /// <summary>Whether the calls are rounds of one piece of work. The usual moment between two rounds is then no wait.</summary>
    public bool HasRounds { get; init; }

    /// <summary>The template of the offers of a job; null if its tasks are activities in the task hub.</summary>
    public static OfferedTask? TemplateOf(TaskOrchestrationContext context, RunnerSite site, JobShare share, IReadOnlyList<string> labels)
    {
        if (site == RunnerSite.None)
            return null;
        return new OfferedTask(share.Job, "", context.InstanceId, "", "", labels)
        {
            IsForMembers = site == RunnerSite.Members,
            Version = context.Version ?? "",
            Priority = share.Priority,
        };
    }

    /// <param name="activity">The activity.</param>
    /// <param name="input">The activity's input, which names its run.</param>
    /// <param name="failed">Makes the result of a task that has ended with an error.</param>
    /// <returns>The activity's result; null if the offer was withdrawn, or has passed its deadline.</returns>
    public async Task<T?> CallAsync<T>(string activity, IPlacedTask input, Func<JobError, T> failed)
        where T : class
    {
        var json = JsonSerializer.Serialize(input, input.GetType(), StoredJson.Options);
        var call = new Call(template with
        {
            Id = Fingerprint.Of(activity, json, _count.ToString(CultureInfo.InvariantCulture)),
            Number = _count++,
            Activity = activity,
            Input = json,
            Labels = input.Requires!,
            Deadline = input.Deadline,
        });
        call.WaitsFrom = HasRounds && _wasTaken ? context.CurrentUtcDateTime + s_handover : DateTime.MinValue;
        _calls.Add(call);
        _changedAt = context.CurrentUtcDateTime;
        call.Offering = OfferAsync(call);
        if (!_isWatching)
            _ = WatchAsync();
        await call.Offering;
        var end = await call.End.Task;
        if (end.Error is { } error)
            return failed(error);
        return end.Result is null ? null : JsonSerializer.Deserialize<T>(end.Result, StoredJson.Options);
    }

    /// <summary>Ends the calls that no runner has taken. The others continue, but are not offered again.</summary>
    public async Task WithdrawAsync()
    {
        var calls = _calls.FindAll(call => !call.IsWithdrawn);
        calls.ForEach(call => call.IsWithdrawn = true);
        try
        {
            await Task.WhenAll(calls.Select(call => call.Offering));
            await CheckAsync(calls.FindAll(_calls.Contains), withdraws: true);
        }
        catch (TaskFailedException)
        {
            // The tasks then run although nobody needs them, which must not change the job's outcome.
        }
    }

    /// <summary>Cancels the timer, which would keep the orchestration from ending.</summary>
    public void Dispose()
    {
        _isClosed = true;
        _timer?.Cancel();
    }

    private async Task OfferAsync(Call call)
    {
        var update = await context.CallActivityAsync<OfferUpdate>(nameof(OfferActivities.OfferTask), call.Offer, JobOrchestration.Retries);
        // An event may have overtaken the response. After a crash, the response may be that to another call, and the check corrects it.
        if (call.State is null)
            Apply(update.Id == call.Offer.Id ? update : new OfferUpdate(call.Offer.Id, OfferState.Open));
    }

    private async Task WatchAsync()
    {
        _isWatching = true;
        while (_calls.Count > 0 && !_isClosed)
        {
            if (!await ReceiveUntilDueAsync())
                continue;
            try
            {
                await CheckAsync(_calls.FindAll(call => call.Offering.IsCompletedSuccessfully), withdraws: false);
            }
            catch (TaskFailedException)
            {
                // An outage of storage must not end a task that has run for hours. The next check tries again.
            }
        }
        _isWatching = false;
    }

    // False if the timer was cancelled: the orchestration ends, or a long interval no longer fits.
    private async Task<bool> ReceiveUntilDueAsync()
    {
        var quiet = context.CurrentUtcDateTime - _changedAt;
        var interval = TimeSpan.FromTicks(Math.Clamp(quiet.Ticks / 10, s_minInterval.Ticks, s_maxInterval.Ticks));
        using var cancellation = new CancellationTokenSource();
        _timer = cancellation;
        var timer = context.CreateTimer(interval, cancellation.Token);
        while (await Task.WhenAny(_event ??= context.WaitForExternalEvent<OfferUpdate>(OfferUpdate.Event), timer) != timer)
        {
            var update = await _event;
            _event = null;
            Apply(update);
            if (interval > 2 * s_minInterval)
                CancelTimer();
        }
        _timer = null;
        return timer.IsCompletedSuccessfully && !_isClosed;
    }

    private void CancelTimer() => _timer?.Cancel();

    private async Task CheckAsync(List<Call> calls, bool withdraws)
    {
        if (calls.Count == 0)
            return;
        var check = new OfferCheck(template.JobId, calls.ConvertAll(call => call.Offer.Id), withdraws);
        var updates = await context.CallActivityAsync<IReadOnlyList<OfferUpdate>>(
            nameof(OfferActivities.CheckOffers), check, JobOrchestration.Retries);
        // The event of an offer that has ended was sent before the offer was deleted.
        while (_isWatching && !withdraws && _event is { IsCompleted: true })
        {
            var update = await _event;
            _event = context.WaitForExternalEvent<OfferUpdate>(OfferUpdate.Event);
            Apply(update);
        }
        foreach (var update in updates)
        {
            if (update.State != OfferState.Missing)
                Apply(update);
            else if (Find(update.Id) is { } call)
                await RestoreAsync(call);
        }
        if (!_isClosed)
            UpdateNote();
    }

    private async Task RestoreAsync(Call call)
    {
        if (call.IsWithdrawn)
        {
            Apply(new OfferUpdate(call.Offer.Id, OfferState.Withdrawn));
            return;
        }
        call.State = null;
        await OfferAsync(call);
    }

    private Call? Find(string? id) => _calls.Find(call => call.Offer.Id == id);

    private void Apply(OfferUpdate update)
    {
        if (_isClosed || Find(update.Id) is not { } call || call.State == update.State)
            return;
        call.State = update.State;
        _changedAt = context.CurrentUtcDateTime;
        var hasEnded = update.State is OfferState.Ended or OfferState.Withdrawn;
        if (hasEnded)
            _calls.Remove(call);
        _wasTaken |= update.State is OfferState.Taken or OfferState.Ended;
        UpdateNote();
        if (hasEnded)
            call.End.SetResult(update);
    }

    private void UpdateNote()
    {
        var waits = _calls.Exists(one => one.State == OfferState.Open && context.CurrentUtcDateTime >= one.WaitsFrom)
            && !_calls.Exists(one => one.State == OfferState.Taken);
        if ((waits ? DescribeWait() : null) is var note && note != WaitNote)
        {
            WaitNote = note;
            onChange();
        }
    }

    private string DescribeWait()
    {
        var runner = template switch
        {
            { IsForMembers: true } => "a member",
            { NeedsLinux: true } => "a runner on Linux",
            _ => "a runner",
        };
        var labels = template.Labels switch
        {
            [] => "",
            [var only] => $" with the label {only}",
            var all => $" with the labels {string.Join(", ", all)}",
        };
        return $"waiting for {runner}{labels}{(template.Needs == default ? "" : $", and {template.Needs}")}";
    }

    private sealed class Call(OfferedTask offer)
    {
        public OfferedTask Offer => offer;

        public Task Offering { get; set; } = Task.CompletedTask;

        public TaskCompletionSource<OfferUpdate> End { get; } = new();

        /// <summary>Null until the offer is known to be stored.</summary>
        public OfferState? State { get; set; }

        public bool IsWithdrawn { get; set; }

        /// <summary>From when the job's progress shows that the open offer waits.</summary>
        public DateTime WaitsFrom { get; set; }
    }
}
