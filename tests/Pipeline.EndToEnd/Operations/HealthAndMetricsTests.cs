using System.Net;
using System.Text.Json.Nodes;
using Pipeline.EndToEnd.Faults;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Monitoring;

namespace Pipeline.EndToEnd.Operations;

public sealed class HealthAndMetricsTests
{
    [Fact]
    public async Task Health_WithoutAKey_Is503WhileTheStoreCannotBeWritten()
    {
        await using var app = await MonitoredApp.StartAsync();
        using var anonymous = new HttpClient { BaseAddress = app.Http.BaseAddress };
        var obstacle = Path.Combine(Directory.CreateDirectory(Path.Combine(app.Test.Root, "store")).FullName, "monitoring");
        await File.WriteAllTextAsync(obstacle, "");

        using var unhealthy = await anonymous.GetAsync("api/health");
        File.Delete(obstacle);

        Assert.Equal(HttpStatusCode.ServiceUnavailable, unhealthy.StatusCode);
        Assert.DoesNotContain("monitoring", await unhealthy.Content.ReadAsStringAsync());
        await Poll.UntilAsync(async () => (await anonymous.GetAsync("api/health")).StatusCode, status => status == HttpStatusCode.OK);
        using var head = new HttpRequestMessage(HttpMethod.Head, "api/health");
        Assert.Equal(HttpStatusCode.OK, (await anonymous.SendAsync(head)).StatusCode);
        Assert.Equal(HttpStatusCode.Unauthorized, (await anonymous.GetAsync("api/metrics")).StatusCode);
    }

    [Fact]
    public async Task Prometheus_WithTheReadersKey_ScrapesJobsTasksAndStreams()
    {
        var program = Environment.GetEnvironmentVariable("PIPELINE_TEST_PROMETHEUS");
        Requires.That(File.Exists(program), "Set PIPELINE_TEST_PROMETHEUS to the prometheus program.");
        await using var app = await MonitoredApp.StartAsync();
        await app.RunAsync("good", MonitoredApp.Passing);
        await app.RunAsync("bad", MonitoredApp.Failing);
        await app.StreamAsync(state => state.Counters.Events == 3, "1", "2", "3");
        await File.WriteAllTextAsync(Path.Combine(app.Test.Root, "prometheus.yml"), $$"""
            scrape_configs:
              - job_name: pipeline
                scrape_interval: 3s
                metrics_path: /api/metrics
                params: { code: ["{{app.Test.Host.ReaderKey}}"] }
                static_configs: [{ targets: ["{{app.Http.BaseAddress!.Authority}}"] }]
            """);

        var port = FreePort();
        await using var prometheus = HostProcess.Start([program!, $"--web.listen-address=127.0.0.1:{port}"], app.Test.Root);
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        await prometheus.HearAsync("Server is ready", timeout.Token);
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}") };
        await Poll.UntilAsync(() => QueryAsync("pipeline_up * on() up"), value => value == "1");

        Assert.Equal("1", await QueryAsync("""last_over_time(pipeline_jobs_recent_failures{kind="batch"}[5m])"""));
        Assert.Equal("0", await QueryAsync("sum(last_over_time(pipeline_jobs_active[5m]))"));
        Assert.Equal("3", await QueryAsync("""last_over_time(pipeline_tasks_total{status="Completed"}[5m])"""));
        Assert.Equal("3", await QueryAsync("""last_over_time(pipeline_stream_events_total{stream="numbers"}[5m])"""));
        Assert.Equal("0", await QueryAsync("""last_over_time(pipeline_stream_lag{stream="numbers"}[5m])"""));
        Assert.NotNull(await QueryAsync("last_over_time(dotnet_process_memory_working_set_bytes[5m])"));

        async Task<string?> QueryAsync(string query) => (string?)(await http.GetFromJsonAsync<JsonNode>(
            $"api/v1/query?query={Uri.EscapeDataString(query)}"))!["data"]!["result"]!.AsArray().SingleOrDefault()?["value"]![1];
    }

    [Fact]
    public async Task AlertRules_FireForEachFault_AndNotForAHealthyApp()
    {
        var program = Environment.GetEnvironmentVariable("PIPELINE_TEST_PROMTOOL");
        Requires.That(File.Exists(program), "Set PIPELINE_TEST_PROMTOOL to the promtool program.");

        await using var promtool = HostProcess.Start(
            [program!, "test", "rules", "alerts.test.yml"], Path.Combine(Repository.Root, "tests", "Pipeline.EndToEnd", "Operations"));

        Assert.True(await promtool.Ended == 0, promtool.Said);
    }

    [Fact]
    public async Task StreamHistory_IsSampled_AndGoesWithTheStream()
    {
        await using var app = await MonitoredApp.StartAsync();
        await app.StreamAsync(state => state.Counters.Events == 2, "1", "2");

        await app.TickAsync();

        var sample = Assert.Single((await app.GetAsync<StreamHistory>("api/streams/numbers/history")).Samples);
        Assert.Equal((2, 0), (sample.Events, sample.Lag));
        await app.SendAsync(HttpMethod.Delete, "api/streams/numbers");
        await app.TickAsync();
        Assert.False(File.Exists(Path.Combine(app.Test.Root, "store", "monitoring", "streams", "numbers.json")));
    }

    private static int FreePort()
    {
        using var listener = new System.Net.Sockets.TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }
}
