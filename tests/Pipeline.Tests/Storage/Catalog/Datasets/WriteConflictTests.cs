namespace Pipeline.Tests.Storage.Datasets;

/// <summary>Jobs that write a dataset which they have read, while something else changes it.</summary>
public sealed class WriteConflictTests : IDisposable
{
    private const string Conflict = "Write conflict: dataset 't' changed after this job read it";

    private readonly GrowingDataset _t = new();

    public void Dispose() => _t.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task TwoJobs_ThatReplaceWhatTheyRead_TheSecondFails(bool isTable)
    {
        _t.Bed.Add("t/a.parquet", "select 0 as n");
        if (isTable)
            await _t.Writer.CompleteAsync("t", default);
        var first = await _t.BeginJobAsync("from t union all select 1", "replace");
        var second = await _t.BeginJobAsync("from t union all select 2", "replace");

        Assert.Null(await _t.EndJobAsync(first));
        Assert.StartsWith(Conflict, await _t.EndJobAsync(second), StringComparison.Ordinal);

        Assert.Null(await _t.EndJobAsync(first));
        Assert.Equal("0 1", await _t.ReadAsync("n"));
        Assert.Empty(await _t.LeftoversAsync());
    }

    [Fact]
    public async Task Job_WhileAFileIsAddedToAPlainFolder_Fails()
    {
        await _t.PutAsync("a.csv", "n\n0\n");
        var job = await _t.BeginJobAsync("from t", "replace");

        await _t.PutAsync("b.csv", "n\n1\n");

        Assert.StartsWith(Conflict, await _t.EndJobAsync(job), StringComparison.Ordinal);
        Assert.Equal("0 1", await _t.ReadAsync("n"));
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("select n + 10 as n, p from t where p = 1", "replace-partitions", "p=2", "11 2 3")]
    [InlineData("select n + 10 as n, p from t where p = 1", "replace-partitions", "p=1", null)]
    [InlineData("select n + 10 as n, 2::BIGINT as p from t where p = 1", "replace-partitions", "p=2", null)]
    [InlineData("select n + 10 as n, p from t where p = 1", "replace", "p=2", null)]
    [InlineData("select max(n) + 10 as n, 1::BIGINT as p from t", "append", "p=2", null)]
    [InlineData("select 10::BIGINT as n, 1::BIGINT as p", "append", "p=1", "1 10 2 3")]
    public async Task Job_DuringAnUpload_FailsOnlyIfItReadOrReplacesThatPartition(
        string query, string mode, string partition, string? expected)
    {
        await _t.UploadAsync([("p=1/a.csv", "n\n1\n"), ("p=2/a.csv", "n\n2\n")]);
        var job = await _t.BeginJobAsync(query, mode);

        await _t.UploadAsync($"{partition}/b.csv", "n\n3\n");

        Assert.Equal(expected is null, (await _t.EndJobAsync(job))?.StartsWith(Conflict, StringComparison.Ordinal) == true);
        Assert.Equal(expected ?? "1 2 3", await _t.ReadAsync("n"));
    }

    [Fact]
    public async Task Job_DuringACompaction_Commits()
    {
        await _t.UploadAsync([("a.csv", "n\n1\n"), ("b.csv", "n\n2\n")]);
        var job = await _t.BeginJobAsync("select n * 10 as n from t", "replace");

        await _t.CompactAsync();

        Assert.Null(await _t.EndJobAsync(job));
        Assert.Equal("10 20", await _t.ReadAsync("n"));
    }
}
