using System.Net;
using Azure.Storage.Blobs;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Postgres;

namespace Pipeline.EndToEnd.Batch;

/// <summary>A running app reads another storage account, and writes to PostgreSQL.</summary>
public sealed class ConnectionsTests(AzuriteFixture azurite, TestDatabase database)
    : IClassFixture<AzuriteFixture>, IClassFixture<TestDatabase>
{
    [Fact]
    public async Task Tables_InAnotherAccount_AreReadInPlaceUnderTheirPolicies()
    {
        var account = (await azurite.GetAsync()).ConnectionString;
        using var data = new TestData();
        await using var app = await RunningApp.StartAsync(settings: new Dictionary<string, string?>
        {
            ["PipelineRegion"] = "westeurope",
            ["PipelineConnections:lake"] = account,
            ["PipelineConnections:lake:container"] = "curated",
            ["PipelineConnections:lake:path"] = "shared",
        });
        var lake = new BlobServiceClient(account).GetBlobContainerClient("curated");
        await lake.CreateAsync();
        foreach (var day in new[] { 1, 2 })
            await lake.UploadBlobAsync(
                $"shared/raw/plain/day={day}/a.parquet", new BinaryData(data.Parquet("from range(5000) t(n)", rowGroup: 2_048)));

        await app.RunAsync("""
            { "kind": "batch", "name": "copy", "tables": { "t": "lake:raw/plain" }, "query": "from t where day = 2",
              "options": { "taskSize": "10KB", "shufflePartitions": 2 }, "output": { "dataset": "copy", "partitionBy": ["day"] } }
            """);
        var store = (IObjectStore)app.Services.GetService(typeof(IObjectStore))!;
        await foreach (var file in store.ListAsync("datasets", "copy/", default))
            await lake.UploadBlobAsync(
                $"shared/sales/{file.Path}", new BinaryData(await store.ReadAllAsync("datasets", file.Path, default)));
        await lake.UploadBlobAsync("shared/sales/copy/day=2/not-in-the-log.parquet", new BinaryData(data.Parquet("from range(9) t(n)")));
        using var answer = await app.PostAsync("select count(*), sum(n)::bigint from 'lake:sales/copy'", "api/query");
        Assert.Equal("[5000,12497500]", (await answer.Content.ReadFromJsonAsync<JobResult>(Responses.Json))!.Rows[0].GetRawText());

        foreach (var region in new[] { "eastus", "westeurope" })
        {
            await lake.UploadBlobAsync($"shared/in/{region}/a.parquet", new BinaryData(data.Parquet("select 1 as n")));
            await lake.UploadBlobAsync($"shared/in/{region}/_policy.json", new BinaryData($$"""{ "regions": ["{{region}}"] }"""));
        }

        using var elsewhere = await app.PostAsync("from 'lake:in/eastus'", "api/query");
        Assert.Equal(HttpStatusCode.Forbidden, elsewhere.StatusCode);
        await app.RunAsync("""
            { "kind": "batch", "name": "here", "tables": { "t": "lake:in/westeurope" }, "query": "from t", "output": { "dataset": "here" } }
            """);
        Assert.Contains(
            "westeurope", await app.Http.GetStringAsync(new Uri("api/datasets/here/policy", UriKind.Relative)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Job_WithAPostgresSink_WritesUnlessItsInputHasAPolicy()
    {
        const string Spec = """
            { "kind": "batch", "name": "export", "tables": { "t": "people" }, "query": "from t",
              "sink": { "postgres": "db", "table": "people" } }
            """;
        database.Run("CREATE TABLE people (id bigint PRIMARY KEY)");
        using var data = new TestData();
        await using var app = await RunningApp.StartAsync(
            settings: new Dictionary<string, string?>(database.Settings) { ["PipelineRegion"] = "westeurope" });
        await app.UploadAsync("people", "a.parquet", data.Parquet("from range(3) t(id)"));

        await app.RunAsync(Spec);
        Assert.Equal(["0", "1", "2"], database.Run("SELECT id FROM people ORDER BY id"));

        using var policy = await app.Http.PutAsJsonAsync("api/datasets/people/policy", new { regions = new List<string> { "westeurope" } });
        policy.EnsureSuccessStatusCode();
        Assert.Contains(
            "would leave through the PostgreSQL table db:people", (await app.RefusedAsync(Spec)).Detail, StringComparison.Ordinal);
    }
}
