using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using System.Threading.Channels;
using Grpc.Core;

namespace Pipeline.Embedded.Worker;

/// <summary>The conversation with one worker: questions, each with its answer, and what the worker says unasked.</summary>
/// <param name="said">Takes what is no answer.</param>
internal sealed class WorkerChannel(Action<JsonObject> said)
{
    private readonly Channel<JsonObject> _outgoing = Channel.CreateUnbounded<JsonObject>(new() { SingleReader = true });
    private readonly ConcurrentDictionary<string, TaskCompletionSource<JsonObject>> _asked = new();

    /// <summary>Carries messages until the worker hangs up. Whoever still waits for an answer then gets a <see cref="WorkerEndedException"/>.</summary>
    public async Task RunAsync(IAsyncStreamReader<JsonObject> incoming, IServerStreamWriter<JsonObject> outgoing, CancellationToken hungUp)
    {
        var sending = SendAsync(outgoing, hungUp);
        try
        {
            while (await incoming.MoveNext(hungUp))
            {
                var message = incoming.Current;
                if (message["requestId"]?.GetValue<string>() is { } id && _asked.TryRemove(id, out var answer)) answer.SetResult(message);
                else said(message);
            }
        }
        finally
        {
            Close();
            await sending.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Sends a message that has no answer.</summary>
    public void Tell(string content, JsonObject body) => _outgoing.Writer.TryWrite(new JsonObject { [content] = body });

    /// <summary>Sends a message and gives what it is answered with.</summary>
    /// <exception cref="WorkerEndedException">The worker hung up.</exception>
    public async Task<JsonObject> AskAsync(string question, JsonObject body, string answer)
    {
        var id = Guid.NewGuid().ToString();
        var waiting = _asked[id] = new TaskCompletionSource<JsonObject>(TaskCreationOptions.RunContinuationsAsynchronously);
        if (!_outgoing.Writer.TryWrite(new JsonObject { ["requestId"] = id, [question] = body }))
        {
            _asked.TryRemove(id, out _);
            throw new WorkerEndedException();
        }

        return (await waiting.Task)[answer]!.AsObject();
    }

    /// <summary>Takes no more messages; what is open fails.</summary>
    public void Close()
    {
        _outgoing.Writer.TryComplete();
        foreach (var id in _asked.Keys)
        {
            if (_asked.TryRemove(id, out var answer)) answer.SetException(new WorkerEndedException());
        }
    }

    private async Task SendAsync(IServerStreamWriter<JsonObject> outgoing, CancellationToken hungUp)
    {
        await foreach (var message in _outgoing.Reader.ReadAllAsync(hungUp)) await outgoing.WriteAsync(message, hungUp);
    }
}
