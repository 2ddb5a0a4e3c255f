using System.Diagnostics;

namespace Pipeline.Jobs.Exchange;

/// <summary>What a message costs on a transport.</summary>
/// <param name="Latency">The seconds of an empty one.</param>
/// <param name="SecondsPerByte">What each byte adds.</param>
internal sealed record ExchangeCost(double Latency, double SecondsPerByte)
{
    private const int Samples = 5;
    private const int LargeBytes = 128 << 10;

    // Both ends are on this instance, so a network's share is added: that of Gigabit Ethernet.
    private const double NetworkLatency = 2e-4;
    private const double NetworkSecondsPerByte = 8e-9;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    public double Of(double bytes) => Latency + (bytes * SecondsPerByte);

    /// <summary>Measures a transport or, if it does not work, the blobs that would replace it.</summary>
    /// <returns>The words for what was measured, with the reason for a fallback, and the cost.</returns>
    public static async Task<(string Transport, ExchangeCost Cost)> MeasureOrFallBackAsync(
        PeerExchange exchange, string transport, string folder, CancellationToken ct)
    {
        try
        {
            return (TransportChoice.Describe(transport), await MeasureAsync(exchange, transport, folder, ct));
        }
        catch (ExchangeException e)
        {
            var description = $"{BlobTransport.TransportName}, as {TransportChoice.Describe(transport)} failed: {e.Message.TrimEnd('.')}";
            return (description, await MeasureAsync(exchange, BlobTransport.TransportName, folder, ct));
        }
    }

    /// <summary>Times a few messages between two channels of this task.</summary>
    /// <exception cref="ExchangeException">The transport does not work.</exception>
    public static async Task<ExchangeCost> MeasureAsync(PeerExchange exchange, string transport, string folder, CancellationToken ct)
    {
        var group = new PeerGroup(folder, $"{Guid.NewGuid():N}", 0);
        await using var receiver = await exchange.OpenAsync(transport, group with { Self = 1 }, ct);
        await using var sender = await exchange.OpenAsync(transport, group, ct);
        var (small, large) = (await FastestAsync(0), await FastestAsync(LargeBytes));
        return new ExchangeCost(small + NetworkLatency, (Math.Max(0, large - small) / LargeBytes) + NetworkSecondsPerByte);

        // The first messages include connecting and compiling.
        async Task<double> FastestAsync(int bytes)
        {
            var seconds = new double[Samples];
            for (var i = 0; i < Samples; i++)
            {
                var (name, start) = ($"{bytes}.{i}.", Stopwatch.GetTimestamp());
                await sender.SendAsync(1, name, new byte[bytes], Check, ct);
                await receiver.ReceiveAsync(0, name, Check, ct);
                seconds[i] = Stopwatch.GetElapsedTime(start).TotalSeconds;
            }

            return seconds.Min();
        }

        static Task Check(TimeSpan waited) =>
            waited < s_timeout ? Task.CompletedTask : throw new ExchangeException("A test message did not arrive.");
    }
}
