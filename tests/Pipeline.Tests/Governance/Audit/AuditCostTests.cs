using Pipeline.Governance;
using static Pipeline.Tests.Governance.AuditBed;

namespace Pipeline.Tests.Governance;

/// <summary>The storage requests of the audit log depend neither on other instances nor on its age.</summary>
public sealed class AuditCostTests
{
    private readonly AuditBed _bed = new();

    [Fact]
    public async Task Append_AfterOtherInstancesHaveAppendedAndSealed_IsOneWriteToItsOwnChain()
    {
        var (instance, other) = (_bed.Start(), _bed.Start());
        await instance.AppendAsync("a");
        await other.AppendAsync("b", "c");
        await other.Log.SealAsync(default);
        instance.TakeRequests();

        await instance.AppendAsync("d");

        Assert.Equal([$"PUT audit/{BatchPath(1, 2)}"], instance.TakeRequests().Select(request => $"{request.Method} {request.FullPath}"));
    }

    [Fact]
    public async Task Append_OfRecordsThatArriveDuringAWrite_IsOneMoreWriteThatAllWaitFor()
    {
        var instance = _bed.Start();
        await instance.AppendAsync("first");
        instance.TakeRequests();
        using var entered = new SemaphoreSlim(0);
        using var released = new SemaphoreSlim(0);
        instance.Faults.Before = _ =>
        {
            entered.Release();
            return released.WaitAsync();
        };

        var running = instance.AppendAsync("running");
        await entered.WaitAsync();
        var waiting = Enumerable.Range(0, 100).Select(number => instance.AppendAsync($"{number}")).ToList();
        released.Release();
        await Task.WhenAll(running, entered.WaitAsync());

        Assert.DoesNotContain(waiting, append => append.IsCompleted);
        released.Release(waiting.Count);
        await Task.WhenAll(waiting);
        Assert.Equal(2, instance.TakeRequests().Count);
        Assert.Equal(102, (await _bed.Start().VerifyAsync(pageSize: 7)).AssertIntact().Count);
    }

    [Fact]
    public async Task Log_AfterThousandsOfDeadChainsAndSeals_CostsAsMuchAsAfterTwenty()
    {
        var young = await MeasureAsync(new AuditBed(), chains: 20);
        var old = await MeasureAsync(_bed, chains: 3_020);

        Assert.Equal((FirstAppend: 6, NewestPage: 31, IdleSeal: 1), young);
        Assert.Equal(young, old);
    }

    [Fact]
    public async Task Seal_OfMoreBatchesThanFitIntoOne_HasAllAndClosesTheChainsOfCrashedInstances()
    {
        var details = Enumerable.Range(0, 1_100).Select(number => $"{number}").ToList();
        await _bed.Start().AppendAsync(details);
        _bed.Time.Advance(ChainScanner.CloseAfter);
        var timer = _bed.Start();

        await timer.Log.SealAsync(default);
        timer.TakeRequests();
        await timer.Log.SealAsync(default);

        Assert.Single(timer.TakeRequests());
        Assert.Equal(2, _bed.Paths("seals/").Count);
        Assert.Equal(details, (await _bed.Start().VerifyAsync()).AssertIntact());
    }

    private static async Task<(int FirstAppend, int NewestPage, int IdleSeal)> MeasureAsync(AuditBed bed, int chains)
    {
        await AddDeadChainsAsync(bed, chains);
        var (timer, writer, reader) = (bed.Start(), bed.Start(), bed.Start());
        await timer.Log.SealAsync(default);
        timer.TakeRequests();
        await timer.Log.SealAsync(default);
        await writer.AppendAsync("newest");
        var page = await reader.Log.ReadAsync(10, null, default);
        Assert.Equal((chains + 1, 10, null), (page.Records[0].Number, page.Records.Count, page.Broken));
        return (CountRequests(writer), CountRequests(reader), CountRequests(timer));
    }

    private static int CountRequests(AuditInstance instance)
    {
        var requests = instance.TakeRequests();
        // On Azure, a listing of a whole folder is a request for every 5,000 names.
        Assert.DoesNotContain(requests, request => request.Path is "" or "chains/" or "batches/" or "seals/");
        return requests.Count;
    }

    // Each has one record and one seal. Instances would take seconds to write them.
    private static async Task AddDeadChainsAsync(AuditBed bed, int count)
    {
        var legacy = new LegacyLog(bed.Store);
        var (chains, seals) = (new ChainStore(bed.Store, legacy), new SealStore(bed.Store, legacy));
        var record = new BatchRecord(bed.Time.GetUtcNow(), new AuditEntry("somebody", "", "change", true, null, [], ""));
        var seal = await seals.FindNewestAsync(default);
        while (seal.Value.Chains < count)
        {
            var chain = await chains.StartAsync(seal.Value.Chains, default);
            var batch = HashedObjects.Create(ChainHead.Empty(chain, record.At).Next(null, [record]));
            await chains.TryAddAsync(batch, default);
            seal = HashedObjects.Create(seal.Value with
            {
                Number = chain,
                Previous = seal.Hash,
                After = chain - 1,
                Batches = [new(chain, 1, 1, batch.Hash)],
                Chains = chain,
            });
            await seals.TryAddAsync(seal, default);
        }
    }
}
