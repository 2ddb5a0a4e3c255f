using System.Net;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Jobs;

namespace Pipeline.EndToEnd.Faults;

/// <summary>The folder of the store is away for a while, as a disk or a network folder can be.</summary>
public sealed class StoreOutageTests : IDisposable
{
    private const int Files = 8;
    private const int Rows = 50_000;

    private readonly TestData _data = new();

    public void Dispose() => _data.Dispose();

    [Fact]
    public async Task Store_AwayWhileAJobRuns_RequestsAreToldAndTheJobGoesOn()
    {
        await using var app = await RunningApp.StartAsync();
        for (var i = 0; i < Files; i++)
            await app.UploadAsync("numbers", $"part-{i}.parquet", _data.Parquet($"select range as n from range({i}, {Rows})"));
        var (store, away) = (Path.Combine(app.Root, "store"), Path.Combine(app.Root, "away"));
        // One task after the other, each slow enough to be met at work.
        var id = await app.SubmitAsync("""
            { "kind": "batch", "name": "long", "tables": { "numbers": "numbers" }, "query": "select sum(length(md5(md5(md5(n::varchar))))) as n from numbers",
              "options": { "parallelTasks": 1, "taskSize": "1MB" } }
            """);
        await Poll.UntilAsync(() => app.GetAsync(id), job => job.Status != JobStatus.Pending);

        Directory.Move(store, away);
        using var list = await app.Http.GetAsync("api/datasets");
        using var submitted = await app.PostAsync("""{ "kind": "batch", "name": "late", "query": "select 1 as n" }""");
        // Longer than a task is tried again.
        await Task.Delay(TimeSpan.FromSeconds(25));
        // What was under way when the folder went may have made an empty one.
        if (Directory.Exists(store))
            Directory.Delete(store, recursive: true);
        Directory.Move(away, store);

        foreach (var answer in new[] { list, submitted })
        {
            Assert.Equal((HttpStatusCode.ServiceUnavailable, "10"), (answer.StatusCode, answer.Headers.RetryAfter?.ToString()));
            var problem = await answer.Content.ReadFromJsonAsync<Problem>(Responses.Json);
            Assert.Equal(ProblemTypes.StorageUnavailable, problem!.Type);
            Assert.Contains("Reconnect its disk", problem.Detail, StringComparison.Ordinal);
        }
        Assert.Equal($"{32 * Enumerable.Range(0, Files).Sum(i => Rows - i)}", (await app.ResultAsync(id)).Rows[0][0].GetRawText().Trim('"'));
    }
}
