using Pipeline.Storage;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Commits;

/// <summary>A table that is dropped or swapped out leaves its files where they are, and still has them for as long as it exists.</summary>
[Trait("Tier", "Full")]
public sealed class DeferredCopyTests(SharedCluster shared) : IClassFixture<SharedCluster>
{
    private readonly TestCluster _cluster = shared.Cluster;
    private readonly ClusterSession _sql = new(shared.Cluster);

    [Fact]
    public async Task Rebuild_AsDbtDoesIt_CopiesEachBuildInOnceAndOutOnce_AndLeavesNothingAfterTheRetention()
    {
        await _sql.RunAsync("create table m as select 0 n");
        for (var build = 1; build <= 3; build++)
        {
            _cluster.Storage.TakeRequests();
            await SwapAsync("m", $"select {build} n");
            await _sql.RunAsync("drop table m_backup");

            var writes = _cluster.Storage.TakeRequests()
                .Where(request => request is { Method: "PUT" or "COPY", IsOfDatasets: true } && DatasetFolders.IsTableFile(request.Path));
            // A deferred file is first tried at its own path.
            var folders = writes.DistinctBy(request => request.FullPath)
                .Select(request => $"{request.Method} {request.FullPath.Split('/')[1].Split('.')[^1]}");
            Assert.Equal(["PUT m_tmp", "COPY m", "COPY m_backup"], folders);
        }

        Assert.Equal("2", await _sql.RunAsync("drop table m purge", "undrop table m_backup", "from m_backup"));
        await _sql.RunAsync("drop table m_backup");
        _cluster.Storage.Folders[(DatasetFolders.Container, "landing")] = true;
        await _cluster.PassDaysAsync(8);

        var left =
            _cluster.Storage.Folders.Keys.Where(folder => folder.Container == DatasetFolders.Container).Select(folder => folder.Name);
        Assert.All(left.Concat(Paths), path => Assert.DoesNotMatch(@"^(m\b|m_|pg_dropped|\.copy)|_staged", path));
        Assert.Contains("landing", left);
    }

    [Fact]
    public async Task Table_ThatWasSwappedOut_IsReadAndChanged_AndThenGetsItsOwnFiles()
    {
        await _sql.RunAsync("create table daily as select 1 n", "insert into daily values (2), (3)");
        await SwapAsync("daily", "select 0 n");

        Assert.Equal("1 2", await _sql.RunAsync("drop table daily purge", "delete from daily_backup where n = 3", "from daily_backup"));
        await _cluster.SettleAsync();
        await _cluster.CompleteCopiesAsync();

        var table = await _cluster.AnyHost().Get<DatasetCatalog>().Log.FindAsync("daily_backup", default);
        Assert.Equal(table!.LoggedObjects().Order(), DataFilesOf("daily").Order());
        Assert.Equal("1 2 3", await _sql.RunAsync("from daily_backup at (version => 1)"));
    }

    [Theory]
    [InlineData("same", "?upload=0123456789ab", "?upload=0123456789ab")]
    [InlineData("other", "?upload=0123456789ab", "?upload=ba9876543210")]
    public async Task Files_OfADroppedTable_AreNeitherLoadedNorVacuumedByTheNextTableOfItsName(string table, string first, string second)
    {
        await UploadAsync(first, "1");
        await _sql.RunAsync($"drop table {table}");
        await UploadAsync(second, "22");
        await _sql.SendAsync(HttpMethod.Post, $"datasets/{table}/complete{first}");
        await _cluster.PassDaysAsync(3);

        Assert.Equal("22", await _sql.RunAsync($"alter table {table} rename to {table}_next", $"from {table}_next"));
        Assert.Equal("1", await _sql.RunAsync($"undrop table {table}", $"from {table}"));

        async Task UploadAsync(string upload, string value)
        {
            await _sql.SendAsync(HttpMethod.Put, $"datasets/{table}/files/day.csv{upload}", $"n\n{value}\n");
            Assert.IsType<Reply.Done>(await _sql.SendAsync(HttpMethod.Post, $"datasets/{table}/complete{upload}"));
        }
    }

    [Theory]
    [InlineData("v1", "drop table #; create table # as select 7 n", "#")]
    [InlineData("v2", "drop table #; begin; create table # as select 7 n; commit", "#")]
    [InlineData("v3", "begin; drop table #; create table # as select 7 n; commit", "#")]
    [InlineData("v4", "drop table #; create table #_new as select 7 n; alter table #_new rename to #", "#")]
    [InlineData("v5", "begin; alter table # rename to #_old; create table # as select 7 n; commit; drop table #_old", "#_old")]
    public async Task DroppedTable_OutlivesAFullVacuumOfTheNextTableOfItsName(string table, string statements, string dropped)
    {
        await _sql.RunAsync($"create table #(n int); insert into # values (1), (2); {statements}".Replace("#", table).Split("; "));

        // That deletes every old data file of the folder which the latest version lacks.
        var current = (await _cluster.AnyHost().Get<DatasetCatalog>().Log.FindAsync(table, default))!.CurrentObjects();
        foreach (var path in DataFilesOf(table).Where(path => path.StartsWith($"{table}/", StringComparison.Ordinal)).Except(current))
            await _cluster.Storage.Objects.DeleteAsync(DatasetFolders.Container, path, default);

        dropped = dropped.Replace("#", table);
        await _sql.RunAsync($"alter table {table} rename to {table}_next", $"undrop table {dropped}");
        Assert.Equal("1 2", await _sql.RunAsync($"from {dropped}"));
    }

    [Fact]
    public async Task Erasure_OfARowInSharedFiles_DeletesThem_AndEveryTableKeepsItsOtherRows()
    {
        const string Rows = "select unnest(['gone@example.org', 'kept@example.org']) mail";
        await _sql.RunAsync($"create table crm as {Rows}", $"create table crm_leads as {Rows}", "drop table crm_leads");
        var holders = DataFilesOf("crm");
        await SwapAsync("crm", "select 'new@example.org' mail");

        Assert.IsType<Reply.Done>(await _sql.SendAsync(HttpMethod.Post, "subjects/forget", """{ "match": ["mail=gone@example.org"] }"""));

        Assert.Empty(DataFilesOf("crm").Intersect(holders));
        Assert.Equal(3, DataFilesOf("crm").Count);
        Assert.Equal("kept@example.org", await _sql.RunAsync("from crm_backup"));
        Assert.Equal("kept@example.org", await _sql.RunAsync("undrop table crm_leads", "from crm_leads"));
    }

    private IReadOnlyList<string> Paths => _cluster.Storage.Paths(DatasetFolders.Container);

    private List<string> DataFilesOf(string part) =>
        [.. Paths.Where(path => DatasetFolders.IsTableFile(path) && path.Split('/')[0].Contains(part, StringComparison.Ordinal))];

    private Task<string> SwapAsync(string table, string query) => _sql.RunAsync(
        "begin", $"create table {table}_tmp as {query}", $"alter table {table} rename to {table}_backup",
        $"alter table {table}_tmp rename to {table}", "commit");
}
