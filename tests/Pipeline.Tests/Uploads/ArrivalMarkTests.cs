using Pipeline.Storage;
using Pipeline.Tests.Batch;
using Pipeline.Tests.Storage.Datasets;

namespace Pipeline.Tests.Uploads;

/// <summary>Which of Spark's files a marker or a manifest commits. Times are minutes from the start of the test.</summary>
public sealed class ArrivalMarkTests : IDisposable
{
    private readonly GrowingDataset _t = new();
    private readonly DateTime _start = DateTime.UtcNow;

    public void Dispose() => _t.Dispose();

    [Fact]
    public async Task Marker_OfARetry_DoesNotCommitTheFailedAttempt()
    {
        await DeliverAsync(job: 1, minute: -30);
        Write(Part(2), minute: -20, id: 2);
        await _t.LoadCopiesAsync();

        await DeliverAsync(job: 3, minute: -10);
        await DeliverAsync(job: 4, minute: -5);

        Assert.Equal("1 3 4", await _t.ReadAsync("id"));
        Assert.Equal(Part(2), Assert.Single(await _t.LoadCopiesAsync()).Path);
    }

    [Fact]
    public async Task Marker_ThatIsWrittenByHand_CommitsTheListedJobs()
    {
        await DeliverAsync(job: 1, minute: -30);
        Write(Part(2), minute: -20, id: 2);
        Write(Part(3), minute: -15, id: 3);
        Assert.Equal(2, (await _t.LoadCopiesAsync()).Count);

        Write("_SUCCESS", minute: -10);

        Assert.Empty(await _t.LoadCopiesAsync());
        Assert.Equal("1 2 3", await _t.ReadAsync("id"));
    }

    [Fact]
    public async Task Marker_ThatIsCopiedBeforeItsFiles_CommitsThem()
    {
        await DeliverAsync(job: 1, minute: -30);
        Write("_SUCCESS", minute: 30);
        await _t.LoadCopiesAsync();

        Write(Part(2), minute: 31, id: 2);

        Assert.Empty(await _t.LoadCopiesAsync());
        Assert.Equal("1 2", await _t.ReadAsync("id"));
    }

    [Fact]
    public async Task Marker_ThatAnUploadOverwrites_StillCommitsItsJobAndNoLaterOne()
    {
        await DeliverAsync(job: 1, minute: -30);
        Write(Part(2), minute: -20, id: 2);
        Write("_SUCCESS", minute: -19);
        Write(Part(3), minute: -10, id: 3);

        await _t.UploadAsync("a.csv", "id\n4\n");

        Assert.Equal(Part(3), Assert.Single(await _t.LoadCopiesAsync()).Path);
        Assert.Equal("1 2 4", await _t.ReadAsync("id"));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Manifest_OfAnOverwrite_RemovesCompactedRowsInTheSameCommit()
    {
        await DeliverAsync(job: 1, minute: -30);
        await _t.UploadAsync("a.csv", "id\n9\n");
        await _t.CompactAsync();
        var before = (await _t.TableAsync()).Version;

        Write(Part(2, "tid-7-"), minute: -20, id: 2);
        Write("_committed_7", minute: -19, text: $$"""{"added":["{{Part(2, "tid-7-")}}"],"removed":["{{Part(1)}}"]}""");
        await _t.LoadCopiesAsync();

        Assert.Equal(("2 9", before + 1), (await _t.ReadAsync("id"), (await _t.TableAsync()).Version));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task CorruptCopy_OverAFileOfTheTable_LeavesTheOthersReadable()
    {
        Write("a.parquet", minute: -30, id: 1);
        Write("b.parquet", minute: -30, id: 2);
        await _t.LoadCopiesAsync();

        Write("b.parquet", minute: -20, text: "cut short");
        Assert.Equal("b.parquet", Assert.Single(await _t.LoadCopiesAsync()).Path);
        Assert.Equal("1", await _t.ReadAsync("id"));

        Write("b.parquet", minute: -10, id: 3);
        Assert.Empty(await _t.LoadCopiesAsync());
        Assert.Equal("1 3", await _t.ReadAsync("id"));
    }

    [Theory]
    [InlineData("lake:t", "_committed_7", """{"added":["NAME"],"removed":[]}""")]
    [InlineData("lake:t/*.parquet", "_spark_metadata/0", "v1\n{\"path\":\"file:///elsewhere/NAME\",\"action\":\"add\"}")]
    public async Task Folder_BehindAConnection_HasOnlyItsCommittedFiles(string table, string manifest, string content)
    {
        Write(Part(1, "tid-7-"), minute: 0, id: 1);
        Write(Part(2, "tid-7-"), minute: 0, id: 2);
        Write(manifest, minute: 0, text: content.Replace("NAME", Part(2, "tid-7-"), StringComparison.Ordinal));
        using var other = new BatchBed(settings: new() { ["PipelineConnections:lake:directory"] = _t.Bed.Folder["datasets"] });
        var warnings = ReadWarnings.Collect();

        var found = await other.Get<DatasetCatalog>().FindAsync(new DatasetVersion(table), default);

        Assert.EndsWith(Part(2, "tid-7-"), Assert.Single(found.Files).Object.Path, StringComparison.Ordinal);
        Assert.Contains(Part(1, "tid-7-"), Assert.Single(warnings.All!), StringComparison.Ordinal);
    }

    private static string Part(int job, string transaction = "") =>
        $"part-00000-{transaction}{new Guid(job, 0, 0, new byte[8])}-c000.parquet";

    private Task<List<UnloadedFile>> DeliverAsync(int job, int minute)
    {
        Write(Part(job), minute, job);
        Write("_SUCCESS", minute + 1);
        return _t.LoadCopiesAsync();
    }

    private void Write(string path, int minute, int id)
    {
        _t.Bed.Add($"t/{path}", $"select {id}::bigint as id");
        File.SetLastWriteTimeUtc(_t.Bed.Folder["datasets", "t", path], _start.AddMinutes(minute));
    }

    private void Write(string path, int minute, string text = "")
    {
        var file = new FileInfo(_t.Bed.Folder["datasets", "t", path]);
        file.Directory!.Create();
        File.WriteAllText(file.FullName, text);
        file.LastWriteTimeUtc = _start.AddMinutes(minute);
    }
}
