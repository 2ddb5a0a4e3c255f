using System.Text;
using System.Text.Json;
using Azure.Storage.Blobs;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.EndToEnd.Operations;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Hosting;
using Pipeline.Tests.Storage;
using Pipeline.Uploads;

namespace Pipeline.EndToEnd.Uploads.Arrivals;

/// <summary>The whole app without its blob triggers and its timer: a test delivers the notifications and runs the sweeps.</summary>
internal sealed class ArrivalApp : IAsyncDisposable
{
    private const string HostJson = """{ "version": "2.0", "extensions": { "http": { "routePrefix": "" } } }""";

    private static readonly string[] s_disabled = ["DatasetUpload", "JobInbox", "SubscribedJobs", "MinuteTick", "CompactDatasets"];

    private readonly TemporaryFolder _folder = new();
    private readonly DuckDb _duck = new();
    private readonly ShiftedClock _clock = new();
    private readonly Dictionary<string, string?> _settings;
    private TestHost? _host;

    private ArrivalApp(string? account, (string Name, string Value)[] settings)
    {
        Blobs = account is null ? new DirectoryObjectStore(_folder["store"], _clock) : new BlobObjectStore(new BlobServiceClient(account));
        Store = new StorageClient(Blobs);
        _settings = s_disabled.Select(name => (Name: $"AzureWebJobs.{name}.Disabled", Value: "true")).Concat(settings)
            .ToDictionary(setting => setting.Name, string? (setting) => setting.Value);
    }

    /// <summary>The storage as other writers see it.</summary>
    public IObjectStore Blobs { get; }

    /// <summary>The storage as the app sees it.</summary>
    public StorageClient Store { get; }

    /// <summary>The size from which a sweep goes in parts; null for the default.</summary>
    public long? MaxSweptObjects { get; set; }

    public HttpClient Http => _host!.Client;

    /// <param name="account">A connection string; null for a directory.</param>
    /// <param name="settings">Further settings.</param>
    public static async Task<ArrivalApp> StartAsync(string? account = null, params (string Name, string Value)[] settings)
    {
        var app = new ArrivalApp(account, settings);
        await app.RestartAsync();
        return app;
    }

    public string FolderOf(string dataset) => _folder["store", "datasets", dataset];

    public void Advance(TimeSpan time) => _clock.Advance(time);

    /// <summary>Stops the app without waiting for its tasks, and starts it again.</summary>
    public async Task RestartAsync()
    {
        if (_host is not null) await _host.DisposeAsync();
        _host = await TestHost.StartAsync(
            [typeof(PipelineApp), typeof(ArrivalRoutes), typeof(MonitoringTimers)], Configure, HostJson, _folder.Path,
            options => options with { Settings = _settings, ShutdownTimeout = TimeSpan.FromMilliseconds(1) });
        Http.DefaultRequestHeaders.Add("x-functions-key", _host.Host.FunctionKey);
    }

    public byte[] Parquet(string query)
    {
        var file = _folder[$"{Guid.NewGuid():n}.parquet"];
        _duck.Write(query, file);
        return File.ReadAllBytes(file);
    }

    /// <summary>Copies a blob, such as <c>datasets/t/a.csv</c>, without a notification.</summary>
    public Task CopyAsync(string blob, string text) => CopyAsync(blob, Encoding.UTF8.GetBytes(text));

    public Task CopyAsync(string blob, byte[] content) =>
        Blobs.WriteAsync(blob.Split('/')[0], blob.Split('/', 2)[1], new MemoryStream(content), WriteCondition.None, default);

    /// <summary>Delivers Event Grid's notification of a blob. A delivery that fails is lost.</summary>
    public async Task NotifyAsync(string blob)
    {
        var subject = $"/blobServices/default/containers/{blob.Split('/')[0]}/blobs/{blob.Split('/', 2)[1]}";
        using var response = await Http.PostAsJsonAsync("notify", new { eventType = "Microsoft.Storage.BlobCreated", subject });
    }

    /// <summary>Lets the quiet period pass, and sweeps once.</summary>
    public async Task SweepAsync()
    {
        Advance(UploadWatch.QuietPeriod);
        using var response = await Http.PostAsync(new Uri("sweep", UriKind.Relative), null);
    }

    /// <summary>Sweeps until that changes nothing, and nothing runs.</summary>
    public Task SettleAsync() => Poll.UntilAsync(async () =>
    {
        await Poll.UntilAsync(() => GetAsync<int>("running"), running => running == 0);
        var before = await ListAllAsync();
        await SweepAsync();
        return await GetAsync<int>("running") == 0 ? [.. (await ListAllAsync()).Except(before)] : before;
    }, changed => changed.Count == 0, new PollOptions { Details = () => string.Join('\n', _host!.Logs.All.TakeLast(20)) });

    public async Task<T> GetAsync<T>(string route) => (await Http.GetFromJsonAsync<T>(route, Responses.Json))!;

    public async Task SendAsync(HttpMethod method, string route, string body = "")
    {
        using var request = new HttpRequestMessage(method, route) { Content = new StringContent(body) };
        using var response = await Http.SendAsync(request);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
    }

    public async Task<JobResult> QueryAsync(string query)
    {
        using var response = await Http.PostAsJsonAsync("api/query?top=1000", new { query });
        var body = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, body);
        var result = JsonSerializer.Deserialize<JobResult>(body, Responses.Json)!;
        if (response.StatusCode == System.Net.HttpStatusCode.OK) return result;
        await SettleAsync();
        return await GetAsync<JobResult>($"api/jobs/{JsonSerializer.Deserialize<JobAccepted>(body, Responses.Json)!.Id}/result?top=1000");
    }

    public async Task<List<long>> IdsAsync(string dataset) =>
        [.. (await QueryAsync($"select id from {dataset} order by id")).Rows.Select(row => row[0].GetInt64())];

    public async Task<IReadOnlyList<UnloadedFile>> UnloadedAsync(string dataset) =>
        (await GetAsync<DatasetView>($"api/datasets/{dataset}")).Unloaded ?? [];

    /// <summary>The jobs of a name, newest first.</summary>
    public async Task<List<JobView>> JobsAsync(string name) =>
        [.. (await GetAsync<JobPage>("api/jobs?top=1000")).Jobs.Where(job => job.Name == name)];

    public async ValueTask DisposeAsync()
    {
        await _host!.DisposeAsync();
        _duck.Dispose();
        _folder.Dispose();
    }

    private void Configure(IFunctionsWorkerApplicationBuilder worker, IConfiguration configuration)
    {
        var hasConnections = configuration.GetSection("PipelineConnections").Exists();
        worker.Services.AddSingleton<TimeProvider>(_clock).AddSingleton<IObjectStore>(
            services => hasConnections ? new ConnectedStore(Store, services.GetRequiredService<StorageConnections>()) : Store);
        PipelineApp.Configure(worker, configuration);
        worker.Services.AddTransient(services =>
        {
            var sweep = ActivatorUtilities.CreateInstance<DatasetSweep>(services);
            sweep.MaxObjects = MaxSweptObjects ?? sweep.MaxObjects;
            return sweep;
        });
    }

    private async Task<List<ObjectInfo>> ListAllAsync() =>
        await Blobs.ListAsync("datasets", "", default).Concat(Blobs.ListAsync("jobs", "", default)).ToListAsync();

    private sealed class ShiftedClock : TimeProvider
    {
        private long _ticks;

        public void Advance(TimeSpan time) => Interlocked.Add(ref _ticks, time.Ticks);

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddTicks(Interlocked.Read(ref _ticks));
    }
}
