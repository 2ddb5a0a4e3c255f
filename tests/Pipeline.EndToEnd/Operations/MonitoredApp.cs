using System.Text;
using Microsoft.AspNetCore.Http;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.EndToEnd.Faults;
using Pipeline.Jobs;
using Pipeline.Monitoring;
using Pipeline.Streams;
using Pipeline.Tests.Hosting;

namespace Pipeline.EndToEnd.Operations;

/// <summary>The whole app in this process, with a route that does what the timer of monitoring does once a minute.</summary>
internal sealed class MonitoredApp(TestHost test) : IAsyncDisposable
{
    public const string Failing = """{ "kind": "batch", "name": "<b>nightly</b>", "query": "select error('boom') from range(3)" }""";
    public const string Passing = """{ "kind": "batch", "name": "fine", "query": "select 1" }""";

    private const string HostJson = """{ "version": "2.0", "extensions": { "http": { "routePrefix": "" } } }""";

    public TestHost Test => test;

    public HttpClient Http => test.Client;

    public static async Task<MonitoredApp> StartAsync(string? root = null, params (string Name, string Value)[] settings)
    {
        var all = settings.ToDictionary(setting => setting.Name, string? (setting) => setting.Value);
        all["PipelineStreamCommitInterval"] = "1s";
        all["AzureWebJobs.SampleMetrics.Disabled"] = "true";
        var test = await TestHost.StartAsync(
            [typeof(PipelineApp), typeof(MonitoringTimers)], PipelineApp.Configure, HostJson, root,
            options => options with { Settings = all });
        test.Client.DefaultRequestHeaders.Add("x-functions-key", test.Host.FunctionKey);
        return new MonitoredApp(test);
    }

    public async Task<JobView> RunAsync(string id, string spec)
    {
        await Http.EnsureSubmittedAsync(id, spec, default);
        return await Http.EndAsync(id, default);
    }

    public async Task<T> GetAsync<T>(string path) => (await Http.GetFromJsonAsync<T>(path, Responses.Json))!;

    public async Task SendAsync(HttpMethod method, string path, string? body = null)
    {
        using var request = new HttpRequestMessage(method, path) { Content = body is null ? null : new StringContent(body) };
        using var response = await Http.SendAsync(request);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    public Task TickAsync() => SendAsync(HttpMethod.Post, "tick");

    /// <summary>Starts the stream <c>numbers</c>, sends it values, and waits until it is as wanted.</summary>
    public Task StreamAsync(Func<StreamStateView, bool> isWanted, params string[] values) => StreamAsync("", isWanted, values);

    /// <summary>The same with further fields of the spec, each followed by a comma.</summary>
    public async Task StreamAsync(string fields, Func<StreamStateView, bool> isWanted, params string[] values)
    {
        await SendAsync(HttpMethod.Put, "api/streams/numbers", $$"""
            { "hub": "events", "columns": { "v": "VARCHAR" }, "query": "select v::int as n from events", "from": "earliest",
              {{fields}} "sinks": [{ "dataset": "numbers" }] }
            """);
        var connection = EventHubConnectionSettings.Parse(test.Host.EventHubsConnectionString!, EventHubServices.ConnectionName);
        await using var sender = new EventHubSender(() => connection);
        await sender.SendAsync("events", [.. values.Select(v => new OutgoingEvent(Encoding.UTF8.GetBytes($$"""{"v":"{{v}}"}""")))], default);
        await Poll.UntilAsync(() => GetAsync<StreamStateView>("api/streams/numbers/state"), isWanted);
    }

    public ValueTask DisposeAsync() => test.DisposeAsync();
}

/// <summary>Runs the timer of monitoring on request.</summary>
public sealed class MonitoringTimers(IServiceProvider services)
{
    [Function("Tick")]
    [RequiresRole(Role.Operator)]
    public async Task TickAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "tick")] HttpRequest request, [DurableClient] DurableTaskClient client) =>
        await ActivatorUtilities.CreateInstance<MetricsFunctions>(services).SampleAsync(new TimerInfo(), client, default);
}
