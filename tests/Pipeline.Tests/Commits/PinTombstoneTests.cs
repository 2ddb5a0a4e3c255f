using System.Text.Json;
using Pipeline.Sql;
using Pipeline.Storage;
using Pipeline.Tests.InProcess;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Commits;

/// <summary>A log has tombstones for the files of its name's dropped tables, and loses their values when those files go.</summary>
[Trait("Tier", "Full")]
public sealed class PinTombstoneTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private readonly TestCluster _cluster = shared.Cluster;
    private readonly ClusterSession _sql = new(shared.Cluster);

    private IObjectStore Objects => _cluster.Storage.Objects;

    [Fact]
    public async Task Drop_RemovesThePinnedFiles_InItsLastMarkAndItsCheckpoint()
    {
        await _sql.RunAsync("create table twice as select 1 n", "insert into twice values (2)", "drop table twice");

        var files = _cluster.Storage.Paths(DatasetFolders.Container).Where(path => path.StartsWith("twice/", StringComparison.Ordinal))
            .Where(DatasetFolders.IsTableFile).Select(path => DeltaPath.FromObject("twice", path)).Order().ToList();
        var tombstones = await TombstonesAsync("twice");
        Assert.Equal(2, files.Count);
        Assert.Equal([DeltaPath.Checkpoint("twice", 3), DeltaPath.Commit("twice", 3)], tombstones.Select(file => file.Key).Order());
        Assert.All(tombstones, removed => Assert.Equal(files, removed.Order()));
    }

    [Theory]
    [InlineData("purged")]
    [InlineData("erased")]
    [InlineData("expired")]
    public async Task PartitionValue_OfADroppedTable_LeavesTheLogWithItsFile(string table)
    {
        await CreatePartitionedAsync(table);
        await DropAndReuseAsync(table, "select 1 n");
        await CheckpointAsync(table);
        Assert.NotEmpty(await HoldersAsync(table));

        if (table == "purged") await _sql.RunAsync($"drop table {table} purge");
        else if (table == "expired") await _cluster.PassDaysAsync(8);
        else Assert.IsType<Reply.Done>(await _sql.SendAsync(HttpMethod.Post, "subjects/forget", """{ "match": ["who=erased-ann"] }"""));

        Assert.Empty(await HoldersAsync(table));
        if (table != "purged") Assert.Equal("1", await _sql.RunAsync($"from {table}"));
        if (table == "erased") Assert.Equal("bob", await _sql.RunAsync(
            $"alter table {table} rename to next", $"undrop table {table}", $"select who from {table}"));
    }

    [Fact]
    public async Task Drop_WhoseCheckpointArrivesAfterTheErasure_LeavesNoPartitionValue()
    {
        await CreatePartitionedAsync("late");
        using var held = _cluster.Storage.Hold(request => request.Method == "PUT" && request.Path == DeltaPath.Checkpoint("late", 2));
        var dropping = new ClusterSession(_cluster).RunAsync("drop table late");
        Assert.Same(held.Sent, await Task.WhenAny(held.Sent, dropping));

        Assert.True(await _cluster.AnyHost().Get<TableCommitter>().RecycleBin.PurgeAsync("late", default));
        held.Release();
        await dropping;

        Assert.Empty(await HoldersAsync("late"));
    }

    [Theory]
    [InlineData("before", 1)]
    [InlineData("beyond", 5)]
    public async Task Checkpoint_OfADeletion_ThatArrivesInALaterLog_DoesNotHideItsTable(string table, int entry)
    {
        await _sql.RunAsync($"create table {table}_old as select 0 n", $"drop table {table}_old");
        await _sql.RunAsync($"create table {table} as select 1 n", $"insert into {table} values (2)", $"insert into {table} values (3)");
        await Objects.CopyAsync(
            DatasetFolders.Container, DeltaPath.Checkpoint($"{table}_old", 2), DeltaPath.Checkpoint(table, entry), default);
        foreach (var host in _cluster.Hosts) host.Get<DatasetCatalog>().Log.Forget(table);

        Assert.Equal("1 2 3", await _sql.RunAsync($"from {table}"));
        Assert.Equal("1 2 3", await _sql.RunAsync($"drop table {table}", $"undrop table {table}", $"from {table}"));
    }

    [Fact]
    public async Task Checkpoint_OfTheNextTable_HasTheTombstones_WhichAreNotItsHistory()
    {
        await _sql.RunAsync("create table reused as select 1 n");
        await DropAndReuseAsync("reused", "select 2 n");
        var dropped = (await TombstonesAsync("reused"))[DeltaPath.Commit("reused", 2)].Single();

        await CheckpointAsync("reused");

        Assert.Equal([dropped], (await TombstonesAsync("reused"))[DeltaPath.Checkpoint("reused", 3)]);
        Assert.Empty((await _cluster.AnyHost().Get<DatasetCatalog>().Log.FindAsync("reused", default))!.Removed);
        await _cluster.AnyHost().Get<TableCommitter>().RecycleBin.PurgeAsync("reused", default);
        Assert.DoesNotContain($"reused/{dropped}", _cluster.Storage.Paths(DatasetFolders.Container));
    }

    private Task<string> CreatePartitionedAsync(string table) =>
        _sql.RunAsync($"create table {table} partitioned by (who) as from (values ('{table}-ann', 1), ('bob', 2)) t(who, n)");

    // As version 1.6 did: the dropped table's files stay beside those of the next.
    private async Task DropAndReuseAsync(string table, string query)
    {
        await _sql.RunAsync($"drop table {table}");
        var link = (await CopyPins.Of(Objects).InAsync(table, default)).Single().Link;
        await Objects.DeleteAsync(DatasetFolders.Container, link.Path(), default);
        await _sql.RunAsync($"create table {table} as {query}");
        await Objects.WriteJsonAsync(DatasetFolders.Container, link.Path(), link, JsonSerializerOptions.Web, default);
    }

    private async Task CheckpointAsync(string table)
    {
        var listing = _cluster.AnyHost().Get<DatasetListing>();
        await listing.Upkeep.ForgetPastAsync((await listing.Log.FindAsync(table, default))!, default);
        foreach (var host in _cluster.Hosts) host.Get<DatasetCatalog>().Log.Forget(table);
    }

    private async Task<List<string>> HoldersAsync(string table) =>
    [
        .. (await TombstonesAsync(table)).Where(file => file.Any(path => path.Contains("-ann", StringComparison.Ordinal)))
            .Select(file => file.Key),
    ];

    // The removed paths, by the file of the log that has them.
    private async Task<ILookup<string, string>> TombstonesAsync(string table)
    {
        using var folder = new TemporaryFolder();
        using var duck = DuckDbSession.Open();
        var found = new List<(string File, string Removed)>();
        foreach (var (file, _) in (await DeltaLogListing.AllAsync(Objects, table, default)).AllEntries)
        {
            var local = folder[Path.GetFileName(file.Path)];
            await File.WriteAllBytesAsync(local, await Objects.ReadAllAsync(DatasetFolders.Container, file.Path, default));
            var source = file.IsCheckpoint ? $"'{local}'" : $"read_json('{local}', columns = {{remove: 'STRUCT(path VARCHAR)'}})";
            found.AddRange(duck.ReadStrings($"select remove.path from {source} where remove is not null").Select(one => (file.Path, one)));
        }

        return found.ToLookup(one => one.File, one => one.Removed);
    }
}
