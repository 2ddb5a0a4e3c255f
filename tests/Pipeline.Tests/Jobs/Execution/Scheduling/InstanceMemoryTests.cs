using CsCheck;

namespace Pipeline.Tests.Scheduling;

public sealed class InstanceMemoryTests
{
    [Fact]
    public Task Leases_InAnyOrder_StayWithinTheBudgetBesideStateAndAllGetTheirTurn() =>
        Gen.Select(Gen.Long[0, 300 << 20], Gen.Select(Gen.Long[1, 3L << 30], Gen.Long[1, 1 << 30], Gen.Bool).Array[1, 30])
            .SampleAsync(async (stateBytes, requests) =>
            {
                var memory = new InstanceMemory(1_648 << 20);
                var state = memory.Track(new Holder(stateBytes, isCache: false));
                var cache = memory.Track(new Holder(500 << 20, isCache: true));

                await Task.WhenAll(requests.Select(async request =>
                {
                    var (wanted, min, isCancelled) = request;
                    var leasing = memory.LeaseAsync(wanted, min, new CancellationToken(isCancelled));
                    await ((Task)leasing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    if (leasing.IsCanceled) return;
                    using var lease = await leasing;
                    await Task.Yield();
                    Assert.InRange(lease.Bytes, 1, wanted);
                    Assert.InRange(memory.Leased + state.Bytes + cache.Bytes, 1, memory.Capacity);
                }));

                Assert.Equal(0, memory.Leased);
            });

    [Fact]
    public async Task Lease_ThatDoesNotFit_EvictsCachesAndIsNotOvertaken()
    {
        var memory = new InstanceMemory(1_648 << 20);
        var cache = memory.Track(new Holder(500 << 20, isCache: true));
        using var first = await memory.LeaseAsync(1 << 30, InstanceMemory.Unit, default);

        var (large, small) = (memory.LeaseAsync(1 << 30, 1 << 30, default), memory.LeaseAsync(1, 1, default));

        Assert.Equal((640L << 20, 0L, false), (first.Bytes, cache.Bytes, small.IsCompleted));
        first.Dispose();
        Assert.Equal((1L << 30, 1L), ((await large).Bytes, (await small).Bytes));
    }

    private sealed class Holder(long bytes, bool isCache) : IMemoryHolder
    {
        public long Bytes { get; private set; } = bytes;

        public void Shrink() => Bytes = isCache ? 0 : Bytes;
    }
}
