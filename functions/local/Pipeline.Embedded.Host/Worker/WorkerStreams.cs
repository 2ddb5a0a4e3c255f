using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Grpc.Core;

namespace Pipeline.Embedded.Worker;

/// <summary>Answers the calls of workers that this host has started, and of no others.</summary>
[BindServiceMethod(typeof(WorkerStreams), nameof(Bind))]
internal class WorkerStreams
{
    private readonly ConcurrentDictionary<string, (WorkerChannel Channel, TaskCompletionSource Connected)> _expected = new();

    /// <summary>Tells gRPC what is answered here.</summary>
    public static void Bind(ServiceBinderBase binder, WorkerStreams? service) =>
        binder.AddMethod(FunctionRpc.EventStream, service is null ? null : new DuplexStreamingServerMethod<JsonObject, JsonObject>(service.EventStream));

    /// <summary>Ends when the worker of an id has called; its messages go through the channel.</summary>
    public Task ExpectAsync(string workerId, WorkerChannel channel)
    {
        var connected = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _expected[workerId] = (channel, connected);
        return connected.Task;
    }

    /// <summary>A worker's call, which lasts as long as the worker.</summary>
    public virtual async Task EventStream(IAsyncStreamReader<JsonObject> incoming, IServerStreamWriter<JsonObject> outgoing, ServerCallContext context)
    {
        if (!await incoming.MoveNext(context.CancellationToken)
            || incoming.Current["startStream"]?["workerId"]?.GetValue<string>() is not { } id
            || !_expected.TryRemove(id, out var expected))
        {
            throw new RpcException(new Status(StatusCode.PermissionDenied, "This host did not start this worker."));
        }

        expected.Connected.SetResult();
        await expected.Channel.RunAsync(incoming, outgoing, context.CancellationToken);
    }
}
