using Pipeline.Jobs.Exchange;

namespace Pipeline.EndToEnd.Exchange;

/// <summary>What simulations and trainings rely on, whichever transport carries their messages.</summary>
public abstract class ExchangeContract
{
    private protected static readonly WaitCheck Patient = _ => Task.CompletedTask;

    private protected PeerGroup Group { get; } = new($"job/{Guid.NewGuid():N}/messages/", "first", 0);

    [Fact]
    public async Task Messages_OfAnySizeBetweenAllPeers_ArriveWhole_InTheOrderThatIsAskedFor()
    {
        int[] peers = [0, 1, 2];
        int[] sizes = [0, 1, 9_000, .. Enumerable.Range(PeerInbox.FrameBytes - 24, 3), 3_000_000];
        await ConnectAsync();

        await Task.WhenAll(peers.Select(async self =>
        {
            await using var channel = await OpenAsync(self);
            await Task.WhenAll(peers.Except([self]).Select(async other =>
            {
                foreach (var size in sizes) await channel.SendAsync(other, $"{size}/", Message(self, other, size), Patient, default);
                foreach (var size in sizes.OrderDescending())
                    Assert.Equal(Message(other, self, size), await channel.ReceiveAsync(other, $"{size}/", Patient, default));
            }));
        }));

        static byte[] Message(int from, int to, int size)
        {
            var bytes = new byte[size];
            new Random((10 * from) + to + size).NextBytes(bytes);
            return bytes;
        }
    }

    [Fact]
    public async Task Message_ForAPeerThatJoinsLater_ArrivesAfterItsSenderHasLeft()
    {
        await using var sender = await OpenAsync(0);
        var sending = sender.SendAsync(1, "a/", [7], Patient, default);

        await using var receiver = await OpenAsync(1);
        await sending;
        await sender.DisposeAsync();

        Assert.Equal([7], await receiver.ReceiveAsync(0, "a/", Patient, default));
    }

    [Fact]
    public async Task Wait_ForAMessageOfAnotherGroup_EndsOnlyByItsCheckOrItsToken()
    {
        await using IPeerChannel sender = await OpenAsync(0), receiver = await OpenAsync(1);
        await using var other = await (await ConnectAsync()).OpenAsync(Group with { Folder = "other/run/", Self = 1 }, default);
        await sender.SendAsync(1, "a/", [7], Patient, default);
        using var cancellation = new CancellationTokenSource();

        await Assert.ThrowsAsync<TimeoutException>(() => other.ReceiveAsync(0, "a/", _ => throw new TimeoutException(), default));
        var waiting = other.ReceiveAsync(0, "a/", Patient, cancellation.Token);
        await cancellation.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
    }

    [Fact]
    public async Task Peer_ThatIsStartedAgain_GetsItsMessagesAgainOrIsTold()
    {
        await using IPeerChannel sender = await OpenAsync(0), first = await OpenAsync(1);
        await sender.SendAsync(1, "a/", [7], Patient, default);
        await first.ReceiveAsync(0, "a/", Patient, default);
        await first.DisposeAsync();

        var error = await Record.ExceptionAsync(async () =>
        {
            await using var second = await OpenAsync(1);
            Assert.Equal([7], await second.ReceiveAsync(0, "a/", _ => throw new TimeoutException(), default));
        });

        Assert.Equal(await ConnectAsync() is BlobTransport ? null : typeof(ExchangeException), error?.GetType());
    }

    /// <summary>The transport, which the first call starts.</summary>
    private protected abstract Task<IExchangeTransport> ConnectAsync();

    private protected async Task<IPeerChannel> OpenAsync(int self) =>
        await (await ConnectAsync()).OpenAsync(Group with { Self = self }, default);
}
