using System.Text.Json.Nodes;
using Pipeline;
using Pipeline.Embedded.Hosting;

namespace MyApp.Tests;

/// <summary>The whole app in this process, on a free port and a folder that goes with it.</summary>
public sealed class RunningApp : IAsyncLifetime
{
    private readonly string _root = Directory.CreateTempSubdirectory("MyApp-").FullName;
    private EmbeddedHost? _host;

    /// <summary>Calls the app's HTTP API as a submitter.</summary>
    public HttpClient Client { get; } = new();

    public async ValueTask InitializeAsync()
    {
        _host = await EmbeddedHost.StartAsync(new EmbeddedHostOptions
        {
            Root = _root,
            Url = new Uri("http://127.0.0.1:0"),
            FunctionAssemblies = [typeof(PipelineApp).Assembly, typeof(App).Assembly],
            Configure = App.Configure,
            Logging = _ => { },
        });
        Client.BaseAddress = _host.BaseAddress;
        Client.DefaultRequestHeaders.Add("x-functions-key", _host.SubmitterKey);
    }

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        if (_host is not null)
            await _host.DisposeAsync();
        Directory.Delete(_root, recursive: true);
    }

    /// <summary>Runs a job to its end.</summary>
    /// <returns>The job's id.</returns>
    public async Task<string> RunAsync(JsonNode spec)
    {
        using var accepted = await Client.PostAsJsonAsync("api/jobs", spec);
        Assert.True(accepted.IsSuccessStatusCode, await accepted.Content.ReadAsStringAsync());
        var id = (string)(await accepted.Content.ReadFromJsonAsync<JsonNode>())!["id"]!;
        while (true)
        {
            var job = (await Client.GetFromJsonAsync<JsonNode>($"api/jobs/{id}"))!;
            if ((string?)job["status"] is "Completed")
                return id;
            Assert.True((string?)job["status"] is "Pending" or "Running", job.ToJsonString());
            await Task.Delay(50);
        }
    }
}
