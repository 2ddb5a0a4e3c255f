using Microsoft.Extensions.Time.Testing;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage.Delta;

/// <summary>A transaction's commits are seen all together or not at all, whatever happens to its host.</summary>
public sealed class TransactionTests : IDisposable
{
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UtcNow);
    private readonly DuckDb _duck = new();

    public void Dispose() => _duck.Dispose();

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(1, false)]
    [InlineData(3, false)]
    [InlineData(3, true)]
    public async Task Commit_KilledAtEveryStorageCall_LeavesAllOrNothing(int count, bool expiresFirst)
    {
        var (names, outcomes) = (((string[])["a", "b", "dropped"])[..count], new List<bool>());
        for (var isKilled = true; isKilled;)
        {
            using var bed = await CreateAsync(names);
            var id = await BeginAsync(bed);
            foreach (var name in names) await StageAsync(bed, id, (tables, job) => AppendAsync(bed, tables, name, job, 2));
            if (count > 1) await StageAsync(bed, id, (tables, _) => tables.DeleteAsync("dropped", default));

            isKilled = await CommitAndDieAsync(bed, id, atCall: outcomes.Count + 1);

            _time.Advance(TimeSpan.FromMinutes(2));
            using var next = new DatasetBed(_time, bed.Folder);
            if (expiresFirst) await next.Tables.Transactions.ExpireAsync(default);
            var seen = await Task.WhenAll(names.Select(name => CountAsync(next, name)));
            outcomes.Add(seen[0] == 2);
            Assert.Equal(outcomes[^1] ? ((int[])[2, 2, 0])[..count] : [.. names.Select(_ => 1)], seen);
            await AppendAsync(next, "a", "later", 3);
            _time.Advance(TimeSpan.FromDays(1.5));
            await next.Tables.Transactions.ExpireAsync(default);
            Assert.Equal(outcomes[^1] ? ["1", "2", "3"] : ["1", "3"], (await next.RowsAsync("a", "id")).Order());
            var remains = (await PathsAsync(next)).Where(path => path.Contains(id, StringComparison.Ordinal));
            Assert.All(remains, path => Assert.True(DatasetFolders.IsTableFile(path), path));
        }

        Assert.Equal([false, true], outcomes.Distinct());
        Assert.Equal(outcomes.Order(), outcomes);
    }

    // Each name is shown as the values of its table, as the query of its view, or as a dash.
    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("table n, rename a b, rename n a", "2 1 - old")]
    [InlineData("drop v, table v, view n", "1 - new 2")]
    [LongData("table a, rename a b", "- 1,2 - old")]
    [LongData("rename a b, view a, rename v n", "new 1 old -")]
    [LongData("drop a, view a", "new - - old")]
    [LongData("view v", "1 - - new")]
    [LongData("table n", "1 - 2 old")]
    public async Task Commit_OfNames_KilledAtEveryStorageCall_LeavesAllOrNothing(string statements, string after)
    {
        const string Before = "1 - - old";
        var outcomes = new List<string>();
        for (var isKilled = true; isKilled;)
        {
            using var bed = await CreateAsync("a");
            var id = await StageNamesAsync(bed, statements);
            Assert.Equal(Before, await DescribeAsync(bed));

            isKilled = await CommitAndDieAsync(bed, id, atCall: outcomes.Count + 1);

            _time.Advance(TimeSpan.FromMinutes(2));
            using var next = new DatasetBed(_time, bed.Folder);
            outcomes.Add(await DescribeAsync(next));
            _time.Advance(TimeSpan.FromDays(1.5));
            await next.Tables.Transactions.ExpireAsync(default);
            Assert.Equal(outcomes[^1], await DescribeAsync(next));
            await AppendAsync(next, "b", "later", 3);
        }

        Assert.Equal([Before, after], outcomes.Where((outcome, i) => i == 0 || outcome != outcomes[i - 1]));
    }

    [Fact]
    public async Task Rollback_OfNames_LeavesTheStoreAsItWas()
    {
        using var bed = await CreateAsync("a");
        var before = await PathsAsync(bed);
        var id = await StageNamesAsync(bed, "table n, rename a b, rename n a, rename v n, table v");

        await bed.Tables.Transactions.AbortAsync(id, hasNoCommit: true, default);

        Assert.Equal([.. before, "v/_view.json"], await PathsAsync(bed));
    }

    [Fact]
    public async Task ReservedName_IsLostToAnotherWriter_OnlyOnceItsTransactionIsIdle()
    {
        using var bed = await CreateAsync("a");
        var id = await StageNamesAsync(bed, "table n, table a");
        var open = await FindAsync(bed, id);

        var refusal = await Assert.ThrowsAsync<StorageException>(() => AppendAsync(bed, "n", "early", 3));
        _time.Advance(TimeSpan.FromMinutes(2));
        await AppendAsync(bed, "n", "late", 4);
        var conflict = await Assert.ThrowsAsync<StorageException>(() => bed.Tables.Transactions.CommitAsync(open, default));

        Assert.Equal((ErrorCodes.WriteConflict, ErrorCodes.WriteConflict), (refusal.Code, conflict.Code));
        Assert.Equal("1 - 4 old", await DescribeAsync(bed));
    }

    [Fact]
    public async Task Rename_ToAFreeName_KeepsTheHistory_AndADrop_IsRetainedUntilItExpires()
    {
        using var bed = await CreateAsync("a");
        await AppendAsync(bed, "a", "second", 3);

        await CommitAsync(bed, await StageNamesAsync(bed, "rename a b, drop v"));

        Assert.Equal(["CLONE", "WRITE", "WRITE"], (await bed.Catalog.HistoryAsync("b", 9, default)).Select(v => v.Operation));
        Assert.Null(await bed.Tables.RecycleBin.FindAsync("a", isView: false, default));
        await bed.Tables.RecycleBin.ExpireAsync(default);
        Assert.NotNull(await bed.Tables.RecycleBin.FindAsync("v", isView: true, default));
        _time.Advance(TimeSpan.FromDays(8));
        await bed.Tables.RecycleBin.ExpireAsync(default);
        Assert.All(await PathsAsync(bed), path => Assert.StartsWith("b/", path));
    }

    [Fact]
    public async Task Writer_OfALockedTable_WaitsForTheCommit()
    {
        using var bed = await CreateAsync("a", "b");
        using var other = new DatasetBed(_time, bed.Folder);
        var id = await BeginAsync(bed);
        foreach (var name in (string[])["a", "b"]) await StageAsync(bed, id, (tables, job) => AppendAsync(bed, tables, name, job, 2));
        var (waits, writing) = (new TaskCompletionSource(), Task.CompletedTask);
        bed.Store.Before = async call =>
        {
            if (!call.IsChange || call.Path != DeltaPath.Commit("b", 1)) return;
            Assert.Equal(1, await CountAsync(other, "a"));
            var looks = 0;
            other.Store.BeforeLookup = call =>
                _ = call.Path.EndsWith(id, StringComparison.Ordinal) && ++looks > 3 && waits.TrySetResult();
            writing = AppendAsync(other, "a", "other", 3);
            Assert.Same(waits.Task, await Task.WhenAny(waits.Task, writing));
        };

        await CommitAsync(bed, id);
        await writing;

        Assert.Equal(["1", "2", "3"], (await bed.RowsAsync("a", "id")).Order());
        Assert.Equal(["WRITE", "WRITE", "PREPARE", "WRITE"], (await bed.Catalog.HistoryAsync("a", 9, default)).Select(v => v.Operation));
    }

    [Theory]
    [InlineData("a")]
    [InlineData("b")]
    public async Task Erasure_OfAChangedOrCreatedTable_AbortsTheTransaction_AndDeletesItsFiles(string existing)
    {
        using var bed = await CreateAsync(existing);
        var id = await BeginAsync(bed);
        foreach (var name in (string[])["a", "b"]) await StageAsync(bed, id, (tables, job) => AppendAsync(bed, tables, name, job, 7));
        var eraser = new TableEraser(
            bed.Store, bed.Tables, bed.Listing, bed.Catalog, bed.Footers, new ParquetFetcher(bed.Store, bed.Footers), _time);

        await eraser.EraseAsync("a", new DataSubject([new SubjectKey("id", "7")]), default);

        Assert.DoesNotContain(await PathsAsync(bed), path => path.Contains(id, StringComparison.Ordinal));
    }

    [Fact]
    public async Task LateAttempt_OfAStatementThatWasUndone_StagesNothing()
    {
        using var bed = await CreateAsync("a");
        var (id, undone) = (await BeginAsync(bed), "");
        await bed.Tables.Transactions.SaveAsync(await FindAsync(bed, id), "s", default);
        await StageAsync(bed, id, (tables, job) => AppendAsync(bed, tables, "a", undone = job, 2));
        await bed.Tables.Transactions.RollBackToAsync(await FindAsync(bed, id), "s", default);

        await Assert.ThrowsAsync<StorageException>(() =>
            RunAsync(bed, id, undone, (tables, job) => AppendAsync(bed, tables, "a", job, 2)));
        await CommitAsync(bed, id);

        Assert.Equal(1, await CountAsync(bed, "a"));
    }

    [Fact]
    public async Task IncrementalReader_AfterDeletesAndInserts_GetsTheRowsThatItHasNotRead()
    {
        using var bed = await CreateAsync("a");
        await AppendAsync(bed, "a", "unread", 2);
        var id = await BeginAsync(bed);
        await StageAsync(bed, id, (tables, job) => AppendAsync(bed, tables, "a", job, 3));
        await StageAsync(bed, id, RewriteAllAsync);
        await StageAsync(bed, id, RewriteAllAsync);

        await CommitAsync(bed, id);

        var table = (await bed.Listing.Log.FindAsync("a", default))!;
        Assert.Equal(2, table.Version);
        Assert.Equal([2, 3], (await ReadAsync(mayRepeat: true)).Select(ValueOf).Order());
        // The inserted rows may stand for the deleted ones.
        await Assert.ThrowsAsync<UntrackedRowsException>(() => ReadAsync(mayRepeat: false));

        Task<IReadOnlyList<DeltaAdd>> ReadAsync(bool mayRepeat) =>
            AddedRows.SinceAsync(bed.Store, bed.Listing.Log, table, 0, mayRepeat, default);

        async Task RewriteAllAsync(TableCommitter tables, string job)
        {
            var (old, added) = ((await tables.FindLogAsync("a", default))!.Files.Values.ToList(), new List<DeltaAdd>());
            foreach (var file in old) added.Add(AddedRows.AsRewrite(await WriteAsync(bed, "a", job, ValueOf(file)), file));
            await tables.CommitAsync("a", _ => new TableChange("DELETE") { Removed = old, Added = added }, default);
        }

        static int ValueOf(DeltaAdd file) => Path.GetFileNameWithoutExtension(file.Path)[^1] - '0';
    }

    private static Task<List<string>> PathsAsync(DatasetBed bed) => StoredData.PathsAsync(bed.Store);

    private static async Task<string> DescribeAsync(DatasetBed bed)
    {
        var relations = await Task.WhenAll("abnv".Select(name => bed.Catalog.Relations.FindAsync($"{name}", default)));
        var paths = await PathsAsync(bed);
        return string.Join(' ', relations.Select(relation => relation.Table is { } table ? ValuesOf(table) : relation.View?.Query ?? "-"));

        string ValuesOf(DeltaSnapshot table)
        {
            Assert.All(table.Files.Values, file => Assert.Contains(DeltaPath.ToObject(table.Dataset, file.Path), paths));
            var statistics = table.Files.Values.Select(file => DeltaStatistics.Read(file.Stats, [new("id", "INTEGER")])!);
            return string.Join(',', statistics.Select(file => file.Columns["id"].Max).Order());
        }
    }

    private static async Task<int> CountAsync(DatasetBed bed, string name) =>
        (await bed.Listing.Log.FindAsync(name, default))?.Files.Count ?? 0;

    private static async Task<string> BeginAsync(DatasetBed bed) =>
        (await bed.Tables.Transactions.StartJobAsync(new TransactionRecord(TransactionId.New(), null), "", default)).Id;

    private static async Task<TransactionRecord> FindAsync(DatasetBed bed, string id) =>
        (await bed.Tables.Transactions.FindAsync(id, null, default))!;

    private static async Task CommitAsync(DatasetBed bed, string id) =>
        await bed.Tables.Transactions.CommitAsync(await FindAsync(bed, id), default);

    // Returns false if the commit needs fewer calls.
    private static async Task<bool> CommitAndDieAsync(DatasetBed bed, string id, int atCall)
    {
        var calls = 0;
        bed.Store.Before = call => call.IsChange && Interlocked.Increment(ref calls) >= atCall
            ? throw new StorageClient.KilledException() : Task.CompletedTask;
        var error = await Record.ExceptionAsync(() => CommitAsync(bed, id));
        Assert.True(error is null or StorageClient.KilledException, error?.ToString());
        return error is not null;
    }

    private static async Task RunAsync(DatasetBed bed, string id, string job, Func<TableCommitter, string, Task> statement)
    {
        DataFlow.EnterJob(job);
        await statement(bed.Tables.In(OpenTransaction.ForJob(job, new JobTransaction(id, Stages: true))), job);
    }

    private async Task StageAsync(DatasetBed bed, string id, Func<TableCommitter, string, Task> statement)
    {
        var job = JobId.New(_time.GetUtcNow());
        await bed.Tables.Transactions.StartJobAsync(await FindAsync(bed, id), job, default);
        await RunAsync(bed, id, job, statement);
    }

    // The view v exists before the transaction.
    private async Task<string> StageNamesAsync(DatasetBed bed, string statements)
    {
        var view = new ViewDefinition("old", new Dictionary<string, string>());
        await ViewFiles.TryWriteAsync(bed.Store, "v", view, replaces: false, default);
        var id = await BeginAsync(bed);
        foreach (var words in statements.Split(", ").Select(statement => statement.Split(' ')))
        {
            await StageAsync(bed, id, (tables, job) => words[0] switch
            {
                "table" => AppendAsync(bed, tables, words[1], job, 2),
                "view" => TwiceAsync(() => tables.Staging!.DefineViewAsync(words[1], view with { Query = "new" }, default)),
                "rename" => TwiceAsync(() => tables.Staging!.RenameAsync(words[1], words[2], default)),
                _ => TwiceAsync(() => tables.Staging!.DropAsync(words[1], default)),
            });
        }

        return id;

        static async Task TwiceAsync(Func<Task> attempt)
        {
            await attempt();
            await attempt();
        }
    }

    private async Task<DatasetBed> CreateAsync(params string[] names)
    {
        var bed = new DatasetBed(_time);
        foreach (var name in names) await AppendAsync(bed, name, "first", 1);
        return bed;
    }

    private Task AppendAsync(DatasetBed bed, string name, string job, int value) => AppendAsync(bed, bed.Tables, name, job, value);

    private async Task AppendAsync(DatasetBed bed, TableCommitter tables, string name, string job, int value)
    {
        var file = await WriteAsync(bed, name, job, value);
        await tables.CommitAsync(name, _ => new TableChange("WRITE") { Added = [file], Columns = [new("id", "INTEGER")] }, default);
    }

    // The file's name ends with its only value.
    private async Task<DeltaAdd> WriteAsync(DatasetBed bed, string name, string job, int value)
    {
        var local = bed.Folder[$"{Guid.NewGuid():n}.parquet"];
        _duck.Write($"SELECT {value} AS id", local);
        await using var content = File.OpenRead(local);
        var file = await bed.Store.WriteAsync("datasets", $"{name}/{job}~000000000000-{value}.parquet", content, default, default);
        return DeltaFiles.Describe(name, file, await bed.Footers.ReadAsync(file, default), []);
    }
}
