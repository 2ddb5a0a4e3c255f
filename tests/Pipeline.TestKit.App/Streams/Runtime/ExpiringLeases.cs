using Microsoft.Extensions.DependencyInjection;
using Pipeline.Storage;
using Pipeline.Streams;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Streams.Runtime;

/// <summary>
/// Real leases for tests that do not schedule handovers: whenever an instance starts or would have to wait for a partition, the others
/// have stalled for longer than their leases last. The leases have a store of their own, which a test's faults do not reach.
/// </summary>
internal sealed class ExpiringLeases(TimeProvider clock) : TimeProvider, IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public override long TimestampFrequency => clock.TimestampFrequency;

    public void AddInstance(IServiceCollection services)
    {
        Expire();
        services.AddSingleton<IPartitionOwnership>(
            _ => new PartitionLeases(new DirectoryObjectStore(_folder.Path, clock), this) { AdoptionDelay = TimeSpan.Zero });
    }

    public override long GetTimestamp() => clock.GetTimestamp();

    public override DateTimeOffset GetUtcNow() => clock.GetUtcNow();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        Expire();
        return System.CreateTimer(callback, state, TimeSpan.Zero, period);
    }

    public void Dispose() => _folder.Dispose();

    private void Expire()
    {
        foreach (var heartbeat in Directory.GetFiles(_folder.Path, "_lease._instance.*", SearchOption.AllDirectories))
            File.Delete(heartbeat);
    }
}
