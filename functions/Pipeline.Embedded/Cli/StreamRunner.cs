using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Embedded.Cli.Sending;
using Pipeline.Streams;

namespace Pipeline.Embedded.Cli;

/// <summary>Lets a stream work through events that are sent to it, to the last one and the last window.</summary>
/// <param name="context">The verb.</param>
/// <param name="app">The app.</param>
/// <param name="stream">The stream as the app has it.</param>
internal sealed class StreamRunner(CliContext context, AppConnection app, StreamView stream)
{
    private static readonly TimeSpan Between = TimeSpan.FromMilliseconds(100);

    // An alarm may be left from an earlier run, or clear at the next retry.
    private static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(15);

    private (long Events, long? Lag, long Since)? _stall;

    /// <summary>Sends, and waits until the stream and its sinks have taken everything.</summary>
    /// <param name="send">Sends.</param>
    public async Task RunAsync(Func<Task<SendOutcome>> send)
    {
        var before = await ReadAsync();
        var sent = await send();
        await context.Progress.ShowAsync(new ProgressStep("Stream", Shown.Text(stream.Name), null), async progress =>
        {
            while (await ReadAsync() is var now && !HasTaken(now, before.Counters.Events + sent.Events))
            {
                progress.Report(new ProgressStep("working", $"{Shown.Number(now.Counters.Events - before.Counters.Events)} of {Shown.Count(sent.Events, "event")}", null));
                await Task.Delay(Between, context.Time, context.Interrupted);
            }
            await app.Client.FlushStreamAsync(stream.Name, context.Interrupted);
            return sent;
        });
        var missing = (await ReadAsync()).Alarms
            .Where(alarm => alarm.Kind is StreamAlarm.DeadLetters or StreamAlarm.LateEvents or StreamAlarm.EventsLost)
            .Select(alarm => alarm.Message).ToList();
        if (missing.Count > 0)
            throw new CliException(CliFault.Conflict($"Stream {stream.Name} lacks events.", string.Join(' ', missing)));
    }

    // A stream that somebody holds back would let this wait for ever.
    private bool HasTaken(StreamStateView state, long events)
    {
        if (state.Status != StreamStatus.Running)
            throw new CliException(CliFault.Conflict(
                $"Stream {stream.Name} is {state.Status} and is not processing events.", $"Try: stream resume {stream.Name}"));
        if (state.Counters.Events >= events && state.Lag is 0) return true;
        ThrowIfStalled(state);
        return false;
    }

    // Fails with the stream's error once it has had one for a while without making progress.
    private void ThrowIfStalled(StreamStateView state)
    {
        var alarm = state.Alarms.FirstOrDefault(
            a => a.Kind is StreamAlarm.SinkFailing or StreamAlarm.Failing or StreamAlarm.OutOfMemory or StreamAlarm.CannotRun
                or StreamAlarm.OtherHub);
        if (alarm is null)
            _stall = null;
        else if (_stall is not var (events, lag, since) || events != state.Counters.Events || lag != state.Lag)
            _stall = (state.Counters.Events, state.Lag, context.Time.GetTimestamp());
        else if (context.Time.GetElapsedTime(since) >= StallTimeout)
            throw new CliException(CliFault.Conflict(alarm.Message,
                "The hub retains the events, and the stream continues once this is fixed."));
    }

    private Task<StreamStateView> ReadAsync() => app.Client.GetStreamStateAsync(stream.Name, context.Interrupted);
}
