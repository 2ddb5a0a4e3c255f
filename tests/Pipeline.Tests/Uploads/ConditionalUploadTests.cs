using Pipeline.Storage;
using Pipeline.Tests.Governance;
using Pipeline.Tests.Storage.Datasets;
using Pipeline.Uploads;
using static System.Net.HttpStatusCode;

namespace Pipeline.Tests.Uploads;

/// <summary>The promise: an upload with <c>ifEmpty</c> is committed only on a version without rows.</summary>
public sealed class ConditionalUploadTests(TeamApp app) : IClassFixture<TeamApp>
{
    private const string Id = "0123456789ab";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Complete_ThatLosesTheRaceForItsCommit_LeavesNothing(bool exists)
    {
        using var dataset = new GrowingDataset(isRemote: true);
        if (exists) await dataset.UploadAsync("empty.parquet", "select 0 as n limit 0");
        await dataset.PutAsync("own.parquet", "select 1 as n", Id);
        dataset.Store.Before = async call =>
        {
            if (!call.IsChange || !DeltaPath.IsOfLog(call.Path)) return;
            dataset.Store.Before = _ => Task.CompletedTask;
            var rival = dataset.NextId();
            await dataset.PutAsync("rival.parquet", "select 2 as n", rival);
            await dataset.Writer.CompleteAsync("t", rival, replace: false, default, ifEmpty: true);
        };

        await Assert.ThrowsAsync<DatasetNotEmptyException>(
            () => dataset.Writer.CompleteAsync("t", Id, replace: false, default, ifEmpty: true));

        Assert.Equal("2", await dataset.ReadAsync("n"));
        Assert.Empty(await dataset.LeftoversAsync());
    }

    [Theory]
    [InlineData("")]
    [InlineData($"&upload={Id}&replace=1")]
    public async Task Complete_WithoutAnIdOrWithReplace_IsRejected(string query) => Assert.Contains(
        "needs", await app.SendAsync("operator", $"POST datasets/plain/complete?ifEmpty=1{query}", BadRequest), StringComparison.Ordinal);

    [Fact]
    public async Task Complete_WhileAFileWaitsForAnImport_IsAConflict()
    {
        await app.Get<ImportReceipts>().ExpectAsync("imported/large.csv", TextOptions.None, isHeld: true, default);
        await app.Get<DatasetWriter>().KeepAsync("imported", "large.csv", new MemoryStream("n\n1\n"u8.ToArray()), default);

        var problem = await app.SendAsync("operator", $"POST datasets/imported/complete?upload={Id}&ifEmpty=1", Conflict);

        Assert.Contains("large.csv", problem, StringComparison.Ordinal);
    }
}
