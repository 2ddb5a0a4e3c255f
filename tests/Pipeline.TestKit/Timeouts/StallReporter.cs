using System.Collections.Concurrent;
using Xunit.Sdk;

namespace Pipeline.TestKit.Timeouts;

/// <summary>
/// Names the running collections when a whole run stalls, which means that a fixture hangs: fixtures are outside any test and its
/// timeout. The test platform shows the standard error of a test host that it has to end.
/// </summary>
internal sealed class StallReporter : IMessageSink, IDisposable
{
    private readonly IMessageSink _inner;
    private readonly TimeSpan _delay;
    private readonly Timer _timer;
    private readonly ConcurrentDictionary<string, string> _running = new();

    public StallReporter(IMessageSink inner, TimeSpan testTimeout)
    {
        _inner = inner;
        _delay = testTimeout + TimeSpan.FromSeconds(5);
        _timer = new Timer(_ => Console.Error.WriteLine($"A fixture hangs in: {string.Join(", ", _running.Values)}"));
    }

    public bool OnMessage(IMessageSinkMessage message)
    {
        _timer.Change(_delay, Timeout.InfiniteTimeSpan);
        if (message is ITestCollectionStarting starting)
            _running[starting.TestCollectionUniqueID] = starting.TestCollectionDisplayName;
        else if (message is ITestCollectionFinished finished)
            _running.TryRemove(finished.TestCollectionUniqueID, out _);
        return _inner.OnMessage(message);
    }

    public void Dispose() => _timer.Dispose();
}
