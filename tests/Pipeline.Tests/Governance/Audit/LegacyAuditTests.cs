using static Pipeline.Tests.Governance.AuditBed;

namespace Pipeline.Tests.Governance;

/// <summary>The log of an earlier version stays as it is, keeps its numbers, and is verified with the new records.</summary>
public sealed class LegacyAuditTests
{
    private readonly AuditBed _bed = new();

    [Fact]
    public async Task Read_DuringARollingUpgrade_HasTheRecordsOfBothVersions()
    {
        await _bed.AppendLegacyAsync("a", "b", "c");
        var upgraded = _bed.Start();
        Assert.Equal(["a", "b", "c"], (await upgraded.VerifyAsync(pageSize: 2)).AssertIntact());

        await upgraded.AppendAsync("d");
        await upgraded.Log.SealAsync(default);
        await _bed.AppendLegacyAsync("e", "f");

        Assert.Equal(["a", "b", "c", "d", "e", "f"], (await upgraded.VerifyAsync(pageSize: 2)).AssertIntact());
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(5)]
    public async Task Read_ARecordThatWasChanged_IsShownAsBrokenWhereverPagesEnd(int number)
    {
        await _bed.AppendLegacyAsync("a", "b", "c", "d", "e");
        await _bed.ReplaceAsync(LegacyPath(number), "somebody", "another");

        Assert.Equal([number], (await _bed.Start().VerifyAsync(pageSize: 2)).Broken);
    }

    [Theory]
    [InlineData(new[] { 2 }, true)]
    [InlineData(new[] { 2 }, false)]
    [InlineData(new[] { 4, 5 }, true)]
    public async Task Read_RecordsThatWereDeleted_AreMissedAndHideNoOthers(int[] deleted, bool hasMark)
    {
        await _bed.AppendLegacyAsync("a", "b", "c", "d", "e");
        await _bed.DeleteAsync(deleted.Select(LegacyPath));
        if (!hasMark)
            await _bed.DeleteAsync("end.json");
        await _bed.Start().AppendAsync("f");

        var log = await _bed.Start().VerifyAsync();

        Assert.Equal(Enumerable.Range(1, 6).Except(deleted), log.Records.Select(record => (int)record.Number));
        Assert.Equal([deleted[^1]], log.Broken);
    }

    [Fact]
    public async Task Read_AfterTheWholeLegacyLogWasDeleted_MissesIt()
    {
        await _bed.AppendLegacyAsync("a", "b");
        var upgraded = _bed.Start();
        await upgraded.AppendAsync("c");
        await upgraded.Log.SealAsync(default);

        await _bed.DeleteAsync([.. _bed.Paths("log/"), "end.json"]);

        Assert.Equal([2], (await _bed.Start().VerifyAsync()).Broken);
    }
}
