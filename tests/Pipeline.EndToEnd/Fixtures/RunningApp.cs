using System.Net;
using System.Text;
using Microsoft.Extensions.Logging;
using Pipeline.Embedded.Hosting;
using Pipeline.Embedded.Worker;
using Pipeline.Jobs;

namespace Pipeline.EndToEnd.Fixtures;

/// <summary>The whole app, embedded in this process on a free port, spoken to over HTTP as any client does.</summary>
public sealed class RunningApp : IAsyncDisposable
{
    private readonly EmbeddedHost _host;
    private readonly string? _ownRoot;
    private readonly bool _hasRegion;

    private RunningApp(EmbeddedHost host, string root, bool ownsRoot, bool hasRegion)
    {
        (_host, _hasRegion) = (host, hasRegion);
        Root = root;
        _ownRoot = ownsRoot ? root : null;
        Http = new HttpClient { BaseAddress = host.BaseAddress, DefaultRequestHeaders = { { "x-functions-key", host.FunctionKey } } };
    }

    /// <summary>Carries the function key.</summary>
    public HttpClient Http { get; }

    /// <summary>The directory of everything that the app keeps.</summary>
    public string Root { get; }

    /// <summary>The app's services.</summary>
    public IServiceProvider Services => _host.Services;

    /// <summary>What the address that signs in ends with.</summary>
    public string SignIn => _host.SignIn.Fragment;

    /// <summary>The connection string of its event hubs.</summary>
    public string EventHubs => _host.EventHubsConnectionString!;

    /// <summary>What is hosted.</summary>
    public IReadOnlyList<FunctionInfo> Functions => _host.Functions;

    /// <summary>Starts the app.</summary>
    /// <param name="connectionString">Azure Blob storage; null for a directory.</param>
    /// <param name="root">A directory that outlives the app; null for one that goes with it.</param>
    /// <param name="settings">Settings of the app.</param>
    /// <param name="worker">The folder of the published app, for its functions to run in the official worker; null: in this process.</param>
    /// <param name="logging">Where logs go; null for standard error.</param>
    public static async Task<RunningApp> StartAsync(
        string? connectionString = null, string? root = null, IReadOnlyDictionary<string, string?>? settings = null, string? worker = null, Action<ILoggingBuilder>? logging = null)
    {
        var directory = root ?? Directory.CreateTempSubdirectory("pipeline-app-").FullName;
        var host = await EmbeddedHost.StartAsync(new EmbeddedHostOptions
        {
            Root = directory,
            Url = new Uri("http://127.0.0.1:0"),
            StorageConnectionString = connectionString,
            Worker = worker,
            Logging = logging,
            LogLevel = logging is null ? LogLevel.Warning : LogLevel.Debug,
            Settings = settings ?? new Dictionary<string, string?>(),
        });
        return new RunningApp(host, directory, root is null, settings?.ContainsKey("PipelineRegion") == true);
    }

    /// <summary>The official worker, if the app runs there.</summary>
    internal Task<RunningWorker> WorkerAsync() => _host.Worker!.Host.ReadyAsync();

    /// <summary>Uploads a Parquet file into a dataset.</summary>
    public async Task UploadAsync(string dataset, string path, byte[] content)
    {
        using var response = await Http.PutAsync(new Uri($"api/datasets/{dataset}/files/{path}", UriKind.Relative), new ByteArrayContent(content));
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    /// <summary>Sends a spec and gives the answer, whatever it is.</summary>
    public Task<HttpResponseMessage> PostAsync(string spec, string route = "api/jobs") =>
        Http.PostAsync(new Uri(route, UriKind.Relative), new StringContent(spec, Encoding.UTF8, "application/json"));

    /// <summary>Sends a spec that must be accepted, and gives the job's id.</summary>
    public async Task<string> SubmitAsync(string spec)
    {
        using var response = await PostAsync(spec);
        Assert.True(response.StatusCode == HttpStatusCode.Accepted, await response.Content.ReadAsStringAsync());
        return (await response.Content.ReadFromJsonAsync<JobAccepted>(Responses.Json))!.Id;
    }

    /// <summary>Sends a spec that must be refused, and gives the problem.</summary>
    public async Task<Problem> RefusedAsync(string spec, string route = "api/jobs")
    {
        using var response = await PostAsync(spec, route);
        Assert.Equal("application/problem+json", response.Content.Headers.ContentType?.MediaType);
        var problem = (await response.Content.ReadFromJsonAsync<Problem>(Responses.Json))!;
        Assert.Equal((int)response.StatusCode, problem.Status);
        return problem;
    }

    /// <summary>The job as it stands.</summary>
    public async Task<JobView> GetAsync(string id) => (await Http.GetFromJsonAsync<JobView>($"api/jobs/{id}", Responses.Json))!;

    /// <summary>The job once it has ended.</summary>
    public async Task<JobView> EndAsync(string id) =>
        await Poll.UntilAsync(
            () => GetAsync(id), job => job.Status is not (JobStatus.Pending or JobStatus.Running or JobStatus.Suspended),
            progress: job => job.Progress?.TasksDone);

    /// <summary>The rows of a job that must complete.</summary>
    public async Task<JobResult> ResultAsync(string id, int top = 1_000)
    {
        var job = await EndAsync(id);
        Assert.True(job.Status == JobStatus.Completed, $"{job.Status}: {job.Error}");
        return (await Http.GetFromJsonAsync<JobResult>($"api/jobs/{id}/result?top={top}", Responses.Json))!;
    }

    /// <summary>Runs a spec to its rows.</summary>
    public async Task<JobResult> RunAsync(string spec) => await ResultAsync(await SubmitAsync(spec));

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await _host.DisposeAsync();
        if (_hasRegion)
            Canary.AssertBound(Root);
        if (_ownRoot is not null)
            Directory.Delete(_ownRoot, recursive: true);
    }
}
