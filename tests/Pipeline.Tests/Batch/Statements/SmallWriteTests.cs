using Pipeline.Batch;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Batch.Statements;

/// <summary>A small write is one activity. However often that is killed or repeated, it commits once and leaves no other file.</summary>
public sealed class SmallWriteTests : IDisposable
{
    private readonly BatchBed _bed;
    private StorageClient _store = null!;
    private int _tables;

    public SmallWriteTests() => _bed = new BatchBed(over: store => _store = new StorageClient(store));

    // The random values differ between attempts, so files of two attempts would not add up to these rows.
    public static TheoryData<string, string, string> Statements => new()
    {
        { "insert into $t select 4, random() < 0.5", "1,0,0,1", "0 1 2 3 4" },
        { "insert into $t select range, random() < 0.5 from range(4, 9)", "5,0,0,1", "0 1 2 3 4 5 6 7 8" },
        { "update $t set id = id + 10, odd = random() < 0.5", "0,4,0,1", "10 11 12 13" },
        { "delete from $t where odd", "0,0,2,1", "0 2" },
        { "create table $t_new as select 7 as id", "1,0,0,0", "7" },
    };

    public void Dispose() => _bed.Dispose();

    [Theory]
    [Trait("Tier", "Full")]
    [MemberData(nameof(Statements))]
    public async Task Statement_KilledAfterAnyWrite_CommitsOnce(string sql, string summary, string ids)
    {
        for (var (step, wasKilled) = (1, true); wasKilled; step++)
        {
            // The files of a killed attempt in other partitions than the next one's would stay until the table's upkeep.
            var (run, target) = await SubmitAsync(sql.Replace("random() < 0.5", "true", StringComparison.Ordinal));
            var writes = 0;
            _store.Before = _ => writes >= step ? throw new StorageClient.KilledException() : Task.CompletedTask;
            _store.After = _ => Interlocked.Increment(ref writes) >= step ? throw new StorageClient.KilledException() : Task.CompletedTask;
            await Record.ExceptionAsync(() => _bed.Activities.StartBatch(run, default));
            wasKilled = writes >= step;
            _store.Before = _store.After = _ => Task.CompletedTask;

            Assert.Equal(summary, await _bed.RunAsync(run));
            await AssertTableAsync(target, ids);
        }
    }

    [Theory]
    [Trait("Tier", "Full")]
    [MemberData(nameof(Statements))]
    public async Task Statement_WhoseSecondAttemptRunsBeforeAnyWriteOfTheFirst_CommitsOnce(string sql, string summary, string ids)
    {
        for (var (step, wasOvertaken) = (1, true); wasOvertaken; step++)
        {
            var (run, target) = await SubmitAsync(sql);
            var writes = 0;
            string? second = null;
            _store.Before = async call =>
            {
                if (call.IsChange && Interlocked.Increment(ref writes) == step) second = await _bed.RunAsync(run);
            };

            Assert.Equal(summary, await _bed.RunAsync(run));
            _store.Before = _ => Task.CompletedTask;
            wasOvertaken = second is not null;

            Assert.Equal(summary, second ?? summary);
            await AssertTableAsync(target, ids);
        }
    }

    [Fact]
    public async Task Insert_IsOneActivity_ThatWritesOnlyItsSummaryToTheResults()
    {
        var (run, target) = await SubmitAsync("insert into $t values (4, true)");
        var written = new List<string>();
        _store.After = call =>
        {
            lock (written) written.Add($"{call.Container}/{Path.GetFileName(call.Path)}");
            return Task.CompletedTask;
        };

        var shape = await _bed.Activities.StartBatch(run, default);

        Assert.Equal("1 row inserted", shape.Outcome!.Effect!.Summary);
        Assert.Equal(
            [
                "datasets/00000000000000000001.json", "datasets/_SUCCESS", $"datasets/{BatchFiles.Name(run, BatchFiles.FirstOfSmallWrite)}",
                "jobs/plan.json", "results/summary.parquet",
            ],
            written.Order(StringComparer.Ordinal));
        await AssertTableAsync(target, "0 1 2 3 4");
    }

    [Fact]
    public async Task Insert_RepeatedAfterItsCommitWasRejected_DoesNotCommitTheDeletedFile()
    {
        await _bed.SqlAsync("create table keyed (id int primary key)");
        await _bed.SqlAsync("insert into keyed values (1)");
        var run = await _bed.SubmitAsync("insert into keyed values (1)");
        Assert.Contains("keyed_pkey", await _bed.RunAsync(run), StringComparison.Ordinal);
        await _bed.SqlAsync("alter table keyed drop constraint keyed_pkey");

        await _bed.RunAsync(run);

        await AssertTableAsync("keyed", "1 1");
    }

    [Fact]
    public async Task Insert_CancelledBeforeItsPlanIsStored_CommitsNothing()
    {
        var (run, target) = await SubmitAsync("insert into $t values (4, true)");
        _store.After = call => call.Container == DatasetFolders.Container
            ? JobCancellation.MarkAsync(_store.Inner, run.JobId, DateTimeOffset.UtcNow, default) : Task.CompletedTask;

        var shape = await _bed.Activities.StartBatch(run, default);
        await _bed.CleanUpAsync(run.JobId);

        Assert.True(shape.Outcome!.Report.Error!.IsCancellation);
        Assert.Equal(["0", "1", "2", "3"], await _bed.ValuesAsync(target, "id"));
    }

    // Submits a statement over a new table, whose name stands in place of $t.
    private async Task<(JobRun Run, string Target)> SubmitAsync(string sql)
    {
        var table = $"t{++_tables}";
        await _bed.SqlAsync($"create table {table} partitioned by (odd) as select range::int id, range % 2 = 1 as odd from range(4)");
        var target = sql.Contains("$t_new", StringComparison.Ordinal) ? $"{table}_new" : table;
        return (await _bed.SubmitAsync(sql.Replace("$t", table, StringComparison.Ordinal)), target);
    }

    private async Task AssertTableAsync(string dataset, string ids)
    {
        Assert.Equal(ids, string.Join(' ', await _bed.ValuesAsync(dataset, "id")));
        var table = (await _bed.Get<DatasetCatalog>().Log.FindAsync(dataset, default))!;
        var logged = table.Files.Keys.Concat(table.Removed.Keys).Select(file => DeltaPath.ToObject(dataset, file.Path));
        var stored = await _store.ListAsync(DatasetFolders.Container, $"{dataset}/", default).ToListAsync();
        Assert.Empty(stored.Select(file => file.Path).Where(DatasetFolders.IsTableFile).Except(logged));
        Assert.Contains(stored, file => SuccessMarkers.Is(file.Path));
    }
}
