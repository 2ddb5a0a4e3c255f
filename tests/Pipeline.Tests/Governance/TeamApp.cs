using System.Net;
using System.Net.Http.Json;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Governance;
using Pipeline.Jobs;
using Pipeline.Tests.Api;
using Pipeline.Tests.Cli;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Governance;

/// <summary>An app with users, the table <c>staff</c>, and the writable connection <c>lake</c>.</summary>
public sealed class TeamApp : IAsyncLifetime, IDisposable
{
    private readonly TemporaryFolder _lake = new();
    private readonly Dictionary<string, string> _keys = [];
    private readonly WholeApp _app;

    public TeamApp() => _app = new WholeApp
    {
        Settings = new Dictionary<string, string?>
        {
            ["PipelineRegion"] = "westeurope",
            ["PipelineConnections:lake:directory"] = _lake.Path,
            ["PipelineConnections:lake:writable"] = "true",
        },
    };

    internal Pipeline.Embedded.Hosting.EmbeddedHost Host => _app.Host;

    public async Task InitializeAsync()
    {
        await _app.InitializeAsync();
        foreach (var role in AccessSettings.RoleWords)
            await AddUserAsync(role, role);
        await RunAsync("operator", "create table staff as select 1 as id");
    }

    public Task DisposeAsync() => _app.DisposeAsync();

    public void Dispose()
    {
        _app.Dispose();
        _lake.Dispose();
    }

    internal T Get<T>() where T : notnull => Host.Services.GetRequiredService<T>();

    internal async Task AddUserAsync(string name, string role) =>
        _keys[name] = (await Get<UserKeys>().AddAsync(name, role, null, default)).Key;

    /// <summary>Sends a request such as <c>GET jobs</c>. The name of an unknown user is sent as the key.</summary>
    internal async Task<string> SendAsync(string user, string line, HttpStatusCode expected, string? body = null)
    {
        using var http = _app.Client(_keys.GetValueOrDefault(user, user));
        using var request = new HttpRequestMessage(new HttpMethod(line.Split(' ')[0]), $"api/{line.Split(' ')[1]}");
        request.Content = body is null ? null : new StringContent(body);
        using var response = await http.SendAsync(request);
        var text = await response.Content.ReadAsStringAsync();
        Assert.True(response.StatusCode == expected, $"{line}: {response.StatusCode} {text}");
        return text;
    }

    internal async Task<T> ReadAsync<T>(string path)
    {
        using var http = _app.Client(_keys["operator"]);
        return (await http.GetFromJsonAsync<T>($"api/{path}", Responses.Json))!;
    }

    internal Task RunAsync(string user, string sql) => CliAsync(user, "query", sql);

    internal async Task<string> CliAsync(string user, params string[] args)
    {
        var run = await CliRun.OfAsync([.. args, "--url", Host.BaseAddress.ToString(), "--key", _keys[user]]);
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
