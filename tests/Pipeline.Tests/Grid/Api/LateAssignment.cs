using System.Text.Json.Nodes;

namespace Pipeline.Tests.Grid.Api;

/// <summary>Makes a work request and a heartbeat bring the same task, and delays one of the two responses.</summary>
/// <param name="lateRoute">The path of the request whose response waits for <see cref="DeliverAsync"/>.</param>
internal sealed class LateAssignment(string lateRoute) : DelegatingHandler(new SocketsHttpHandler())
{
    private readonly TaskCompletionSource _delayed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _delivered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _handled = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Delivers the late response, and waits for the client's next request on that route.</summary>
    public Task DeliverAsync(CancellationToken cancellationToken)
    {
        _delivered.SetResult();
        return _handled.Task.WaitAsync(cancellationToken);
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var isLate = request.RequestUri!.AbsolutePath == lateRoute;
        if (isLate && _delivered.Task.IsCompleted)
            _handled.TrySetResult();
        var response = await base.SendAsync(request, cancellationToken);
        if (!await BringsTaskAsync(response, cancellationToken))
            return response;
        if (isLate)
            _delayed.TrySetResult();
        await (isLate ? _delivered : _delayed).Task.WaitAsync(cancellationToken);
        return response;
    }

    private static async Task<bool> BringsTaskAsync(HttpResponseMessage response, CancellationToken cancellationToken)
    {
        if (response.Content.Headers.ContentType?.MediaType != "application/json")
            return false;
        var document = JsonNode.Parse(await response.Content.ReadAsByteArrayAsync(cancellationToken))!;
        return (document["assignments"] ?? document["resend"]) is JsonArray { Count: > 0 };
    }
}
