using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Batch.Statements;

/// <summary>What has committed is never reported as failed, wherever storage fails afterwards.</summary>
public sealed class CommitOutageTests
{
    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("insert into t values (3)", "t/_delta_log/")]
    [LongData("update t set id = id + 1", "t/_delta_log/")]
    [LongData("create table u as from t", "u/_delta_log/")]
    [LongData("create materialized view m as from t", "m/_delta_log/")]
    [LongData("create view v as from t", "v/_view.json")]
    [LongData("alter table t add column more int", "t/_delta_log/")]
    [LongData("alter table t rename to u", "t/_delta_log/00000000000000000003.json")]
    [LongData("optimize t", "t/_delta_log/")]
    [LongData("drop table t", "t/_delta_log/")]
    [LongData("select 3 as id", "t/_delta_log/")]
    public async Task Job_WithAnOutageFromAnyCallAfterItsCommit_SaysThatItHasCommitted(string sql, string commitPath)
    {
        var calls = 0;
        while (await IsInterruptedAsync(sql, commitPath, calls)) calls++;

        Assert.NotEqual(0, calls);
    }

    private static async Task<bool> IsInterruptedAsync(string sql, string commitPath, int remainingCalls)
    {
        StorageClient store = null!;
        using var bed = new BatchBed(over: inner => store = new StorageClient(inner));
        await bed.SqlAsync("create table t as select 1 as id");
        await bed.SqlAsync("insert into t values (2)");
        var isSelect = sql.StartsWith("select", StringComparison.Ordinal);
        var run = await bed.BeginAsync(sql, isSelect ? new { output = new { dataset = "t", mode = "append" } } : null);
        Assert.Null(await bed.WriteFilesAsync(run));
        var hasCommitted = false;
        store.After = call => Task.FromResult(hasCommitted |= call.Path.StartsWith(commitPath, StringComparison.Ordinal));
        store.BeforeLookup = _ => FailIfDue();
        store.Before = _ => Task.Run(FailIfDue);

        var outcome = await bed.Activities.RunFinalTask(run, default);

        Assert.Null(outcome.Report.Error);
        if (outcome.IsUnfinished) Assert.Contains("has committed", outcome.Report.Warnings![^1], StringComparison.Ordinal);
        return remainingCalls < 0;

        void FailIfDue()
        {
            if (hasCommitted && Interlocked.Decrement(ref remainingCalls) < 0) throw new StorageFullException("A file", "the disk");
        }
    }
}
