using Pipeline.Storage;

namespace Pipeline.Tests.Storage.Datasets;

/// <summary>Only its writer's commit adds a Delta writer's file to a table.</summary>
public sealed class UncommittedFileTests : IDisposable
{
    private const string Uuid = "7c9e6679-7425-40de-944b-e07fc1f90ae7";

    private readonly GrowingDataset _t = new();

    public void Dispose() => _t.Dispose();

    [Theory]
    [InlineData($"part-00003-{Uuid}-c000.zstd.parquet")]
    [InlineData($"part-00000-tid-42-{Uuid}-1-1.c000.snappy.parquet")]
    [InlineData($"2-{Uuid}-0.parquet")]
    [InlineData($"Xy/{Uuid}.parquet")]
    public async Task File_OfAnotherWriter_IsLeftOutAndReported(string name)
    {
        await _t.UploadAsync("a.csv", "id\n1\n");
        _t.Bed.Add($"t/{name}", "select 9::BIGINT as id");
        _t.Bed.Add($"t/export-{Uuid}.parquet", "select 2::BIGINT as id");

        await _t.LoadCopiesAsync();
        await _t.Writer.CompleteAsync("t", default);
        var unloaded = await _t.LoadCopiesAsync();

        Assert.Equal("1 2", await _t.ReadAsync("id"));
        Assert.Equal(name, Assert.Single(unloaded).Path);
        Assert.True(File.Exists(_t.Bed.Folder["datasets", "t", name]));
    }

    [Fact]
    public async Task File_WithSuchAName_JoinsANewFolderOrByAnUpload()
    {
        _t.Bed.Add($"t/part-00000-{Uuid}-c000.parquet", "select 1::BIGINT as id");
        await _t.Writer.CompleteAsync("t", default);

        await _t.PutAsync($"part-00001-{Uuid}-c000.parquet", "select 2::BIGINT as id");

        Assert.Empty(await _t.LoadCopiesAsync());
        Assert.Equal("1 2", await _t.ReadAsync("id"));
    }

    [Fact]
    public async Task Files_OfATableWhoseLogIsRejected_AreDeleted()
    {
        await _t.UploadAsync("a.csv", "id\n1\n", replace: true);
        await _t.PutAsync($"part-00000-{Uuid}-c000.parquet", "select 9::BIGINT as id");

        await Assert.ThrowsAsync<IncompatibleColumnsException>(() => _t.PutAsync("_delta_log/00000000000000000000.json", "{}"));

        await _t.LoadCopiesAsync();
        Assert.Equal("1", await _t.ReadAsync("id"));
        Assert.Empty(await _t.LeftoversAsync());
    }
}
