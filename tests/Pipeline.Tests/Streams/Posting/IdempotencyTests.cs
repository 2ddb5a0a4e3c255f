using System.Text;
using Pipeline.Storage;
using Pipeline.Streams;
using Pipeline.Tests.Storage;
using Pipeline.Tests.Streams.Runtime;

namespace Pipeline.Tests.Streams.Posting;

/// <summary>However the attempts of a post with an idempotency key fail, on whichever instances, the hub gets each event once.</summary>
public sealed class IdempotencyTests : IDisposable
{
    private static readonly string[] s_all = ["0", "2", "4", "1", "3"];

    private readonly StreamBed _bed = new(partitions: 2);

    private List<string> InHub =>
        [.. _bed.Hubs.Log("trades", 0).Concat(_bed.Hubs.Log("trades", 1)).Select(one => Encoding.UTF8.GetString(one.Body.Span))];

    public void Dispose() => _bed.Dispose();

    [Fact]
    public async Task Retry_AddsNothing_AndAKeyCostsTwoWritesAndADeletion()
    {
        var requests = new List<string>();
        _bed.Store.After = request =>
        {
            requests.Add(request.Method);
            return Task.CompletedTask;
        };

        Assert.True(await PostAsync());
        Assert.Equal(["PUT", "PUT"], requests);
        _bed.Time.Advance(TimeSpan.FromHours(23));
        await Receipts().SweepAsync(default);
        Assert.False(await PostAsync());
        Assert.Equal(s_all, InHub);

        _bed.Time.Advance(TimeSpan.FromHours(2));
        requests.Clear();
        await Receipts().SweepAsync(default);
        Assert.Equal(["DELETE"], requests);
        Assert.Empty(await _bed.ListAsync(PostReceipts.Container));
    }

    [Fact]
    public async Task Key_BelongsToItsSenderAndContent_UntilItExpires()
    {
        await PostAsync();

        await Assert.ThrowsAsync<ConflictException>(() => PostAsync(body: "other"));
        Assert.True(await PostAsync(sender: "user:ben"));
        _bed.Time.Advance(PostReceipts.Lifetime);
        Assert.True(await PostAsync(body: "other"));
        Assert.Equal(3 * s_all.Length, InHub.Count);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    [InlineData(5)]
    public async Task Retry_AfterTheHubHasFailed_SendsTheRest(int arrived)
    {
        var error = await Assert.ThrowsAsync<UnavailableException>(() => PostAsync(Outage(arrived)));
        _bed.Time.Advance(TimeSpan.FromHours(1));
        if (arrived < 5) await Assert.ThrowsAsync<UnavailableException>(() => PostAsync(Outage(1)));

        Assert.True(await PostAsync());
        Assert.Equal(ProblemTypes.HubUnavailable, error.Type);
        Assert.Equal(s_all, InHub);
    }

    [Theory]
    [InlineData(2)]
    [InlineData(5)]
    public async Task Retry_AfterACrashBeforeTheReceipt_WaitsForTheLease_AndSendsTheRest(int arrived)
    {
        var dying = new StorageClient(_bed.Store.Inner);
        await Assert.ThrowsAsync<UnavailableException>(() => PostAsync(
            new Hub(_bed.Hubs, arrived, () =>
            {
                dying.Before = _ => throw new IOException("The instance is dead.");
                throw new EventHubException("The instance is dead.") { IsUnreachable = true };
            }),
            store: dying));

        Assert.Equal(ProblemTypes.TooManyRequests, (await Assert.ThrowsAsync<UnavailableException>(() => PostAsync())).Type);
        _bed.Time.Advance(PostReceipts.Lease);

        Assert.True(await PostAsync());
        Assert.Equal(s_all, InHub);
    }

    [Fact]
    public async Task Retry_WhileAnAttemptHangs_IsDeferred_UntilThatTimesOut()
    {
        var hangs = new TaskCompletionSource();
        var first = PostAsync(new Hub(_bed.Hubs, 1, () =>
        {
            hangs.SetResult();
            return new TaskCompletionSource().Task;
        }));
        await hangs.Task;

        await Assert.ThrowsAsync<UnavailableException>(() => PostAsync());
        _bed.Time.Advance(TimeSpan.FromSeconds(60));

        Assert.Equal(ProblemTypes.HubUnavailable, (await Assert.ThrowsAsync<UnavailableException>(() => first)).Type);
        Assert.True(await PostAsync());
        Assert.Equal(s_all, InHub);
    }

    [Fact]
    public async Task Retries_AtOneMoment_SendEachEventOnce()
    {
        await Assert.ThrowsAsync<UnavailableException>(() => PostAsync(Outage(2)));

        var errors = await Task.WhenAll(
            Enumerable.Range(0, 8).Select(_ => Task.Run(async () => await Record.ExceptionAsync(() => PostAsync()))));

        Assert.All(errors.OfType<Exception>(), error => Assert.IsType<UnavailableException>(error));
        Assert.Equal(s_all, InHub);
    }

    private Hub Outage(int arrived) => new(_bed.Hubs, arrived, () => throw new EventHubException("No answer.") { IsUnreachable = true });

    private PostReceipts Receipts(IObjectStore? store = null) => new(store ?? _bed.Store, _bed.Time);

    // Each call is another instance.
    private Task<bool> PostAsync(Hub? hub = null, string sender = "user:anna", string body = "body", IObjectStore? store = null) =>
        new PostSender(hub ?? new Hub(_bed.Hubs, int.MaxValue, () => Task.CompletedTask), _bed.Hubs, Receipts(store), _bed.Time).SendAsync(
            "trades", [.. Enumerable.Range(0, 5).Select(n => new OutgoingEvent(Encoding.UTF8.GetBytes($"{n}"), PartitionId: $"{n % 2}"))],
            PostIdentity.Of("upload-1", sender, "trades", "", Encoding.UTF8.GetBytes(body)));

    /// <summary>Stores some events with their properties, and then does something else.</summary>
    private sealed class Hub(FakeHubs hubs, int stored, Func<Task> then) : IEventHubSender
    {
        public Task SendAsync(string hub, IReadOnlyList<OutgoingEvent> events, CancellationToken cancellationToken = default)
        {
            foreach (var one in events.Take(stored))
                hubs.Append(hub, one.PartitionId![0] - '0', Encoding.UTF8.GetString(one.Body.Span), new Properties(one.Properties!));
            return then().WaitAsync(cancellationToken);
        }

        public Task<int> CountPartitionsAsync(string hub, CancellationToken cancellationToken = default) =>
            Task.FromResult(hubs.Partitions);
    }

    private sealed class Properties(IReadOnlyDictionary<string, object> values) : IEventProperties
    {
        public object? Find(string name) => values.GetValueOrDefault(name);
    }
}
