using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Pipeline.Embedded.Hosting;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Worker;

/// <summary>The app's functions and its HTTP API in the official worker.</summary>
public sealed partial class WorkerHttpTests(OfficialWorker worker) : IClassFixture<OfficialWorker>
{
    [Fact]
    public async Task Worker_ListsAndLoadsEveryFunction()
    {
        var listed = (await worker.App.WorkerAsync()).Functions.Keys;

        var expected = worker.Embedded.Functions;
        Assert.Equal(expected.Select(function => function.Name).Order(StringComparer.Ordinal), listed.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Worker_EventHubFunctions_ReportBatchesAndRetries()
    {
        var listed = (await worker.App.WorkerAsync()).Functions;
        var hubs = worker.Embedded.Functions.Where(function => function.Trigger == TriggerKind.EventHub).Select(hub => listed[hub.Name]).ToList();

        Assert.Equal(6, hubs.Count);
        Assert.All(hubs, hub => Assert.Equal(
            ("Many", hub.Name == "BlobUploads" ? "5 2s 60s" : "-1 0.200s 30s"),
            ((string?)hub.Bindings[0]["cardinality"], $"{hub.Retry?["maxRetryCount"]} {hub.Retry?["minimumInterval"]} {hub.Retry?["maximumInterval"]}")));
    }

    [Fact]
    public async Task Routes_EachReachesItsOwnFunction_InTheOfficialHostsOrder()
    {
        var routes = WorkerRoute.Of(await worker.App.WorkerAsync());
        Assert.True(routes.Count > 60, $"There are {routes.Count} routes.");

        var taken = routes.SelectMany(route => route.Methods.Select(method => (route, method)))
            .Select(one => (Own: $"{one.method} {one.route.Name}", First: $"{one.method} {routes.First(other => other.Takes(one.method, one.route.Path)).Name}"));

        Assert.Equal(taken.Select(one => one.Own), taken.Select(one => one.First));
    }

    [Fact]
    public async Task Requests_AreAnsweredAsByTheEmbeddedRuntime()
    {
        var requests = WorkerRoute.Of(await worker.App.WorkerAsync())
            .SelectMany(route => route.Methods.SelectMany(method => Bodies(method).Select(body => (route.Name, Method: method, route.Path, Body: body))))
            .ToList();
        var differences = new List<string>();
        foreach (var (name, method, path, body) in requests)
        {
            var official = await AnswerAsync(worker.App, method, path, body);
            var embedded = await AnswerAsync(worker.Embedded, method, path, body);
            if (name is "PutHub" or "DeleteHub" && body != "{ not json")
            {
                // Only an app that shares a process with its hubs can change them.
                Assert.Matches("^409 .*four hub triggers", official);
                continue;
            }

            if (official != embedded) differences.Add($"{name}: {method} /{path} {body}\n  worker:   {official}\n  embedded: {embedded}");
        }

        Assert.True(differences.Count == 0, string.Join('\n', differences));
        // Each of them ran in the worker, and not in the host.
        var reached = worker.Log.All.Select(line => Starts().Match(line.Message)).Where(match => match.Success).Select(match => match.Groups[1].Value);
        Assert.Empty(requests.Select(request => request.Name).Except(reached));
    }

    [Theory]
    [InlineData(null, 401)]
    [InlineData("wrong", 401)]
    public async Task Requests_WithoutAKey_AreRefused(string? key, int status)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(worker.App.Http.BaseAddress!, "api/jobs"));
        if (key is not null) request.Headers.Add("x-functions-key", key);
        using var client = new HttpClient();
        using var response = await client.SendAsync(request);
        Assert.Equal(status, (int)response.StatusCode);
    }

    [Fact]
    public async Task Requests_WhereTheAppSignsIn_NeedAUsersKeyAndNoneOfTheHosts()
    {
        // What the worker lists is what the official host goes by.
        var jobs = (await worker.App.WorkerAsync()).Functions["ListJobs"].Bindings[0];
        Assert.Equal("Anonymous", jobs["authLevel"]!.GetValue<string>());

        // Another test compares the audit logs of both, and may run later.
        foreach (var http in new[] { worker.App.Http, worker.Embedded.Http })
        {
            using var role = new StringContent("""{"role":"reader"}""");
            using var added = await http.PostAsync(new Uri("api/users/anna?expires=1d", UriKind.Relative), role);
            var key = JsonNode.Parse(await added.Content.ReadAsStringAsync())!["key"]!.GetValue<string>();
            using var client = new HttpClient { BaseAddress = http.BaseAddress, DefaultRequestHeaders = { { "x-functions-key", key } } };

            Assert.Equal(200, (int)(await client.GetAsync(new Uri("api/jobs", UriKind.Relative))).StatusCode);
            Assert.Equal(403, (int)(await client.GetAsync(new Uri("api/users", UriKind.Relative))).StatusCode);
            Assert.Equal(204, (int)(await http.DeleteAsync(new Uri("api/users/anna", UriKind.Relative))).StatusCode);
        }
    }

    private static string?[] Bodies(string method) => method is "GET" or "DELETE" or "HEAD" ? [null] : ["{}", "{ not json"];

    private static async Task<string> AnswerAsync(RunningApp app, string method, string path, string? body)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), new Uri(path, UriKind.Relative));
        if (body is not null) request.Content = new StringContent(body, Encoding.UTF8, "application/json");
        using var response = await app.Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        // An answer without an end, such as events as they come, is told by its beginning.
        var text = response.Content.Headers.ContentType?.MediaType == "text/event-stream" ? "" : await response.Content.ReadAsStringAsync();
        // The values of metrics are each process's own.
        if (path == "api/metrics") text = text.Split('\n').Single(line => line.StartsWith("# TYPE pipeline_tasks_total "));
        return $"{(int)response.StatusCode} {response.Content.Headers.ContentType} {Changing().Replace(text.Replace(app.Http.BaseAddress!.ToString(), "BASE/"), "*")}";
    }

    // Times, keys and what is signed with them, and ids made at random.
    [GeneratedRegex(@"(?<=code=|""key:|""command-files-)\w+|(?<=""(publicKey|signature)"":"")[^""]+|\d{4}-\d\d-\d\dT[\d:.]+(Z|[+-]\d\d:\d\d)?|[0-9a-f]{8}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{12}")]
    private static partial Regex Changing();

    [GeneratedRegex("^(\\w+) started$")]
    private static partial Regex Starts();
}
