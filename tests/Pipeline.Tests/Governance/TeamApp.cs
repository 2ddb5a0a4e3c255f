using System.Net;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Governance;
using Pipeline.Jobs;
using Pipeline.Tests.Cli;
using Pipeline.Tests.Hosting;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Governance;

/// <summary>An app with users, the table <c>staff</c>, and the writable connection <c>lake</c>.</summary>
public sealed class TeamApp : IAsyncLifetime
{
    private readonly TemporaryFolder _lake = new();
    private readonly Dictionary<string, string> _keys = [];
    private TestHost _app = null!;

    /// <summary>The folder of the connection.</summary>
    internal string Lake => _lake.Path;

    internal Uri Address => _app.Host.BaseAddress;

    public async ValueTask InitializeAsync()
    {
        var settings = new Dictionary<string, string?>
        {
            ["PipelineRegion"] = "westeurope",
            ["PipelineConnections:lake:directory"] = _lake.Path,
            ["PipelineConnections:lake:writable"] = "true",
            ["AzureWebJobs.MinuteTick.Disabled"] = "true",
        };
        _app = await TestHost.StartAsync(
            [typeof(PipelineApp), typeof(ScheduleTick)], PipelineApp.Configure,
            """{ "version": "2.0", "extensions": { "http": { "routePrefix": "" } } }""",
            options: options => options with { Settings = settings });
        foreach (var role in AccessSettings.RoleWords)
            await AddUserAsync(role, role);
        await RunAsync("operator", "create table staff as select 1 as id");
    }

    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();
        _lake.Dispose();
    }

    internal T Get<T>() where T : notnull => _app.Host.Services.GetRequiredService<T>();

    internal string KeyOf(string user) => _keys[user];

    internal async Task AddUserAsync(string name, string role) =>
        _keys[name] = (await Get<UserKeys>().AddAsync(name, role, null, default)).Key;

    /// <summary>Adds a user with a removed one's name, as versions before 1.5 did.</summary>
    internal async Task AddNamesakeAsync(string name, string role)
    {
        await Get<UserStore>().ChangeAsync(users => users with { RemovedKeys = null, RemovedNames = null }, default);
        await AddUserAsync(name, role);
    }

    /// <summary>Sends a request such as <c>GET jobs</c>. The name of an unknown user is sent as the key.</summary>
    internal async Task<string> SendAsync(string user, string line, HttpStatusCode expected, string? body = null)
    {
        using var request = new HttpRequestMessage(new HttpMethod(line.Split(' ')[0]), $"api/{line.Split(' ')[1]}");
        request.Headers.Add("x-functions-key", _keys.GetValueOrDefault(user, user));
        request.Content = body is null ? null : new StringContent(body);
        using var response = await _app.Client.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.StatusCode == expected, $"{line}: {response.StatusCode} {text}");
        return text;
    }

    internal async Task<T> ReadAsync<T>(string path) =>
        JsonSerializer.Deserialize<T>(await SendAsync("operator", $"GET {path}", HttpStatusCode.OK), Responses.Json)!;

    internal Task RunAsync(string user, string sql) => CliAsync(user, "query", sql);

    internal async Task<string> CliAsync(string user, params string[] args)
    {
        var run = await CliRun.OfAsync([.. args, "--url", _app.Host.BaseAddress.ToString(), "--key", _keys[user]]);
        Assert.True(run.ExitCode == 0, run.Error);
        return run.Out + run.Error;
    }

    internal async Task<JobView> CompletedAsync(string id)
    {
        var job = await Poll.UntilAsync(
            () => ReadAsync<JobView>($"jobs/{id}"), job => job.Status is JobStatus.Completed or JobStatus.Failed);
        Assert.Null(job.Error);
        return job;
    }

    /// <summary>The records that some work adds, oldest first, without successful sign-ins.</summary>
    internal async Task<List<AuditEntry>> RecordsOfAsync(Func<Task> work)
    {
        var last = (await Get<AuditLog>().ReadAsync(1, null, default)).Records[0].Number;
        await work();
        var page = await Get<AuditLog>().ReadAsync(30, null, default);
        Assert.Null(page.Broken);
        var added = page.Records.Where(record => record.Number > last).Select(record => record.Entry).Reverse();
        return [.. added.Where(entry => entry is not { What: "sign-in", Allowed: true } and not { Who: "the app" })];
    }
}

/// <summary>Runs the timer of schedules on request.</summary>
public sealed class ScheduleTick(ScheduleService schedules)
{
    [Function("ScheduleTick")]
    [OpenToAll]
    public async Task<IActionResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Anonymous, "post", Route = "api/tick")] HttpRequest request,
        [DurableClient] DurableTaskClient client)
    {
        await schedules.StartDueAsync(client, default);
        return new OkResult();
    }
}
