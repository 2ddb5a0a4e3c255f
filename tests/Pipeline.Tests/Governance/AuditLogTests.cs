using System.Text;
using Pipeline.Governance;
using Pipeline.Storage;
using Pipeline.Tests.Batch;

namespace Pipeline.Tests.Governance;

/// <summary>The audit log only grows, and shows where it was touched.</summary>
[Trait("Tier", "Full")]
public sealed class AuditLogTests : IDisposable
{
    private readonly GovernedBed _app = new("westeurope");

    public void Dispose() => _app.Dispose();

    [Fact]
    public async Task Append_ManyRecords_AreReadNewestFirstInPages()
    {
        await AppendAsync(_app.Audit, 25);

        var first = await _app.Audit.ReadAsync(10, null, default);
        var second = await _app.Audit.ReadAsync(10, first.Before, default);
        var third = await _app.Audit.ReadAsync(10, second.Before, default);

        Assert.Equal(Enumerable.Range(1, 25).Reverse().Select(i => (long)i), first.Records.Concat(second.Records).Concat(third.Records).Select(r => r.Number));
        Assert.All([first, second, third], page => Assert.Null(page.Broken));
        Assert.Null(third.Before);
    }

    [Fact]
    public async Task Append_SeveralInstancesAtOnce_LoseNothingAndChainWhole()
    {
        using var other = new GovernedBed("westeurope", _app);

        await Task.WhenAll(AppendAsync(_app.Audit, 30), AppendAsync(other.Audit, 30), AppendAsync(other.Audit, 30));

        var page = await _app.Audit.ReadAsync(1_000, null, default);
        Assert.Equal(90, page.Records.Count);
        Assert.Null(page.Broken);
    }

    [Theory]
    [InlineData(true, 5)]
    [InlineData(false, 18)]
    public async Task Append_AfterAHundredRecordsOfAnotherInstance_FindsTheEndInFewRequests(bool isMarked, int requests)
    {
        var store = new CountingStore(_app.Inner);
        var entry = new AuditEntry("somebody", "", "change", true, null, [], "");
        using var log = new AuditLog(store, new AppRegion("westeurope"), _app.Time);
        await AppendAsync(log, 1);
        await AppendAsync(_app.Audit, 100);
        if (!isMarked)
            await _app.Inner.DeleteAsync("audit", "end.json", default);
        store.Take();

        await log.AppendAsync(entry, default);
        await log.Marked;

        // Beside the write of the mark.
        var (reads, writes) = store.Take();
        Assert.Equal(requests, reads + writes - 1);
        var page = await _app.Audit.ReadAsync(1_000, null, default);
        Assert.Equal((102, null), (page.Records.Count, page.Broken));
    }

    [Theory]
    [InlineData(3)]
    [InlineData(1)]
    public async Task Read_ARecordThatWasChanged_IsShownAsBroken(int number)
    {
        await AppendAsync(_app.Audit, 5);
        var path = $"log/{number:D12}.json";
        var text = Encoding.UTF8.GetString(await _app.Inner.ReadAllAsync("audit", path, default));
        await _app.Inner.WriteAsync("audit", path, new MemoryStream(Encoding.UTF8.GetBytes(text.Replace("somebody", "another", StringComparison.Ordinal))), WriteCondition.None, default);

        Assert.Equal(number, (await _app.Audit.ReadAsync(100, null, default)).Broken);
    }

    [Fact]
    public async Task Read_AChangedRecordBehindThePage_IsShownAsBroken()
    {
        await AppendAsync(_app.Audit, 5);
        await _app.Inner.WriteAsync("audit", "log/000000000003.json", new MemoryStream("{}"u8.ToArray()), WriteCondition.None, default);

        Assert.Equal(3, (await _app.Audit.ReadAsync(2, null, default)).Broken);
    }

    [Theory]
    [InlineData(new[] { 3 }, 3)]
    [LongData(new[] { 1, 2, 4, 8 }, 8)]
    [InlineData(new[] { 12 }, 12)]
    [LongData(new[] { 11, 12 }, 12)]
    public async Task Read_RecordsThatWereDeleted_AreMissedAndHideNoOthers(int[] deleted, int newest)
    {
        await AppendAsync(_app.Audit, 12);
        foreach (var number in deleted)
            await _app.Inner.DeleteAsync("audit", $"log/{number:D12}.json", default);

        using var restarted = new GovernedBed("westeurope", _app);
        var page = await restarted.Audit.ReadAsync(100, null, default);

        Assert.Equal(Enumerable.Range(1, 12).Except(deleted).Reverse().Select(i => (long)i), page.Records.Select(r => r.Number));
        Assert.Equal(newest, page.Broken);
        await AppendAsync(restarted.Audit, 1);
        Assert.Equal(13, (await restarted.Audit.ReadAsync(1, null, default)).Records[0].Number);
    }

    [Fact]
    public async Task Read_ALogOfVersion1WithAGap_IsReadToItsEnd()
    {
        await AppendAsync(_app.Audit, 6);
        // Version 1 did not mark where the log ends.
        Assert.True(await _app.Inner.DeleteAsync("audit", "end.json", default));
        await _app.Inner.DeleteAsync("audit", "log/000000000002.json", default);

        using var updated = new GovernedBed("westeurope", _app);
        var page = await updated.Audit.ReadAsync(100, null, default);

        Assert.Equal([6, 5, 4, 3, 1], page.Records.Select(r => r.Number));
        Assert.Equal(2, page.Broken);
    }

    [Fact]
    public async Task Store_WhatWouldChangeTheLog_IsRefused()
    {
        await AppendAsync(_app.Audit, 1);

        await Assert.ThrowsAsync<InvalidOperationException>(() => _app.Store.WriteAsync("audit", "log/000000000001.json", Stream.Null, WriteCondition.None, default));
        await Assert.ThrowsAsync<InvalidOperationException>(() => _app.Store.WriteAsync("audit", "log/000000000002.json", Stream.Null, WriteCondition.IfAbsent, default));
        await Assert.ThrowsAsync<InvalidOperationException>(() => _app.Store.DeleteAsync("audit", "log/000000000001.json", default));
        Assert.Null((await _app.Audit.ReadAsync(100, null, default)).Broken);
    }

    private static async Task AppendAsync(AuditLog log, int count)
    {
        for (var i = 0; i < count; i++)
            await log.AppendAsync(new AuditEntry("somebody", $"job {i}", "admit", true, null, ["datasets/a"], "allowed"), default);
        await log.Marked;
    }
}
