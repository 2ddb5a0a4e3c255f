using System.Net;
using System.Text.Json;
using Pipeline.Client;
using Pipeline.Streams;

namespace Pipeline.Tests.Streams.Changelogs;

/// <summary>Where an open request is billed, subscribers are answered at once, share a read, and come back when they are told to.</summary>
[Trait("Tier", "Full")]
public sealed class AzureSubscriberTests
{
    [Fact]
    public async Task SharedRead_ServesOnlyGrantees_AndNeverGoesBehindACursor()
    {
        var app = new StreamCluster { ScalesToZero = true };
        await app.InitializeAsync();
        try
        {
            var analyst = await app.Cluster.AddUserAsync("analyst", "analyst");
            await app.RunAsync(
                "create source ticks (k text) with (hub = 'events')",
                "create materialized view seen as select k, count(*) from ticks group by k",
                "revoke all on seen from public");
            await PostAsync("first");
            app.Cluster.ExpireCaches();

            var first = await GetPageAsync(app, host: 0, "");
            var denied = await app.Cluster.Hosts[0].SendAsync(HttpMethod.Get, "datasets/seen/changes", key: analyst);
            await PostAsync("second");
            var second = await GetPageAsync(app, host: 1, first.Cursor);
            var quiet = await GetPageAsync(app, host: 0, second.Cursor);

            Assert.Equal(HttpStatusCode.Forbidden, denied.Status);
            Assert.Equal(["first", "second"], first.Inserted.Concat(second.Inserted).Select(row => row[0].GetString()));
            Assert.Equal((false, 0, second.Cursor), (quiet.Reset, quiet.Inserted.Count + quiet.Deleted.Count, quiet.Cursor));
            Assert.InRange(quiet.RetryAfterSeconds!.Value, 0.001, 25);

            await app.RunAsync("grant select on seen to analyst");
            app.Cluster.ExpireCaches();
            var again = await app.Cluster.Hosts[1].SendAsync(HttpMethod.Get, $"datasets/seen/changes?cursor={first.Cursor}", key: analyst);
            Assert.Contains("\"reset\":true", again.Body);
        }
        finally
        {
            await app.DisposeAsync();
        }

        Task PostAsync(string key)
        {
            app.Hubs.Append("events", 0, $$"""{"k": "{{key}}"}""");
            return app.RunAsync("flush");
        }
    }

    [Fact]
    public async Task Subscriber_ThatIgnoresThePause_SendsFewRequests()
    {
        var app = new StreamCluster { ScalesToZero = true };
        await app.InitializeAsync();
        try
        {
            await app.RunAsync(
                "create source ticks (k text) with (hub = 'events')", "create materialized view seen as select count(*) from ticks",
                "flush");
            var (end, requests) = (app.Cluster.Clock.GetUtcNow().AddSeconds(30), 0);

            await app.Cluster.SkipWaitsAsync(SubscribeAsync());

            Assert.InRange(requests, 2, 30);

            async Task SubscribeAsync()
            {
                for (var cursor = ""; app.Cluster.Clock.GetUtcNow() < end; requests++)
                    cursor = (await GetPageAsync(app, host: 0, cursor)).Cursor;
            }
        }
        finally
        {
            await app.DisposeAsync();
        }
    }

    [Fact]
    public async Task Client_ThatIsToldToWait_SendsNoRequestMeanwhile()
    {
        using var server = new PagesEachHour();
        using var http = new HttpClient(server) { BaseAddress = new Uri("http://localhost/") };
        using var stop = new CancellationTokenSource();
        await using var pages = new PipelineClient(http).SubscribeToViewAsync("v", cancellationToken: stop.Token).GetAsyncEnumerator();
        Assert.True(await pages.MoveNextAsync());

        var next = pages.MoveNextAsync().AsTask();
        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => next);
        Assert.Equal(1, server.Requests);
    }

    private static async Task<ViewChanges> GetPageAsync(StreamCluster app, int host, string cursor) =>
        JsonSerializer.Deserialize<ViewChanges>(
            (await app.Cluster.Hosts[host].SendAsync(HttpMethod.Get, $"datasets/seen/changes?cursor={cursor}")).Body,
            JsonSerializerOptions.Web)!;

    private sealed class PagesEachHour : HttpMessageHandler
    {
        public int Requests { get; private set; }

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(new HttpResponseMessage
            {
                Content = JsonContent.Create(new ViewChanges([], false, [], [], true, $"{++Requests}") { RetryAfterSeconds = 3_600 }),
            });
    }
}
