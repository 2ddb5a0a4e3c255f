using System.Text;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Pipeline.Embedded.Hosting;
using Pipeline.Jobs;
using Pipeline.Monitoring;

namespace Pipeline.Benchmarks.Measuring;

/// <summary>The app in this process, on a folder of its own, spoken to over HTTP as any client does.</summary>
internal sealed class JobsApp : IAsyncDisposable
{
    private readonly TemporaryFolder _root;
    private readonly EmbeddedHost _host;
    private readonly HttpClient _http;

    private JobsApp(TemporaryFolder root, EmbeddedHost host)
    {
        (_root, _host) = (root, host);
        _http = new HttpClient(new SocketsHttpHandler { UseProxy = false })
        {
            BaseAddress = host.BaseAddress,
            Timeout = Timeout.InfiniteTimeSpan,
            DefaultRequestHeaders = { { "x-functions-key", host.FunctionKey } },
        };
    }

    /// <summary>Where it listens.</summary>
    public Uri Address => _host.BaseAddress;

    /// <summary>A key that opens all of its API.</summary>
    public string Key => _host.FunctionKey;

    public static Task<JobsApp> StartAsync(CancellationToken cancellationToken) => StartAsync("sleep", _ => { }, cancellationToken);

    /// <summary>Starts an app that allows a program, and has more services.</summary>
    public static async Task<JobsApp> StartAsync(string program, Action<IServiceCollection> configure, CancellationToken cancellationToken)
    {
        var root = new TemporaryFolder();
        return new JobsApp(root, await EmbeddedHost.StartAsync(
            new EmbeddedHostOptions
            {
                FunctionTypes = [.. typeof(PipelineApp).Assembly.GetTypes(), typeof(JobWaiter)],
                Root = root.Path,
                Url = new Uri("http://127.0.0.1:0"),
                LogLevel = LogLevel.Warning,
                Settings = new Dictionary<string, string?> { ["PipelineCommandPrograms"] = program },
                Configure = (builder, configuration) =>
                {
                    PipelineApp.Configure(builder, configuration);
                    configure(builder.Services);
                },
            },
            cancellationToken));
    }

    /// <summary>Waits until the app has tidied up behind a job: that is not to be taken for the time of whatever comes next.</summary>
    public static Task RestAsync(CancellationToken cancellationToken) => Task.Delay(250, cancellationToken);

    /// <summary>Uploads the Parquet files below a folder as a dataset.</summary>
    public async Task UploadAsync(string dataset, string folder, CancellationToken cancellationToken)
    {
        foreach (var file in Directory.EnumerateFiles(folder, "*.parquet", SearchOption.AllDirectories))
        {
            var path = Path.GetRelativePath(folder, file).Replace('\\', '/');
            using var answer = await _http.PutAsync(Relative($"api/datasets/{dataset}/files/{path}"), new ByteArrayContent(await File.ReadAllBytesAsync(file, cancellationToken)), cancellationToken);
            await CheckAsync(answer, cancellationToken);
        }
    }

    /// <summary>Starts a job and returns its id.</summary>
    public async Task<string> SubmitAsync(string spec, CancellationToken cancellationToken)
    {
        using var submitted = await _http.PostAsync(Relative("api/jobs"), new StringContent(spec, Encoding.UTF8, "application/json"), cancellationToken);
        await CheckAsync(submitted, cancellationToken);
        return (await submitted.Content.ReadFromJsonAsync<JobAccepted>(Responses.Json, cancellationToken))!.Id;
    }

    /// <summary>Runs a job from its submission to its rows.</summary>
    public async Task<(string Id, JobResult Result)> RunAsync(string spec, CancellationToken cancellationToken)
    {
        var id = await SubmitAsync(spec, cancellationToken);
        await WaitAsync(id, cancellationToken);
        using var result = await _http.GetAsync(Relative($"api/jobs/{id}/result"), cancellationToken);
        await CheckAsync(result, cancellationToken);
        return (id, (await result.Content.ReadFromJsonAsync<JobResult>(Responses.Json, cancellationToken))!);
    }

    /// <summary>Waits until a job has ended, without polling.</summary>
    public async Task WaitAsync(string id, CancellationToken cancellationToken)
    {
        using var ended = await _http.GetAsync(Relative($"wait/{id}"), cancellationToken);
        await CheckAsync(ended, cancellationToken);
    }

    public async Task CancelAsync(string id, CancellationToken cancellationToken)
    {
        using var answer = await _http.DeleteAsync(Relative($"api/jobs/{id}"), cancellationToken);
        await CheckAsync(answer, cancellationToken);
    }

    /// <summary>The median duration of the latest tasks in a job's log.</summary>
    public async Task<double> MedianTaskMillisecondsAsync(string id, CancellationToken cancellationToken)
    {
        var log = await _http.GetFromJsonAsync<JobLog>(Relative($"api/jobs/{id}/logs"), Responses.Json, cancellationToken);
        var times = log!.Entries.Select(entry => (double?)entry.Milliseconds).OfType<double>().Order().ToList();
        return times[times.Count / 2];
    }

    /// <summary>A pattern for the Parquet files of a job's result.</summary>
    public string ResultFiles(string id) =>
        Path.Combine(Directory.GetDirectories(_root.Path, JobFiles.Results, SearchOption.AllDirectories)[0], id, "*", "*.parquet");

    public async Task<JobOutput> OutputAsync(string id, CancellationToken cancellationToken) => (await FindAsync(id, cancellationToken)).Output!;

    public async Task<JobView> FindAsync(string id, CancellationToken cancellationToken) =>
        (await _http.GetFromJsonAsync<JobView>(Relative($"api/jobs/{id}"), Responses.Json, cancellationToken))!;

    /// <summary>The activities of a job's orchestration, each from when it was asked for to when its result was there.</summary>
    public async Task<IReadOnlyList<(string Activity, DateTimeOffset From, DateTimeOffset To)>> ActivitiesAsync(string id, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, Relative($"runtime/webhooks/durabletask/instances/{id}?showHistory=true"));
        request.Headers.Add("x-functions-key", _host.DurableKey);
        using var answer = await _http.SendAsync(request, cancellationToken);
        await CheckAsync(answer, cancellationToken);
        using var status = JsonDocument.Parse(await answer.Content.ReadAsStringAsync(cancellationToken));
        return [.. status.RootElement.GetProperty("historyEvents").EnumerateArray()
            .Where(entry => entry.GetProperty("EventType").GetString() == "TaskCompleted")
            .Select(entry => (entry.GetProperty("FunctionName").GetString()!, entry.GetProperty("ScheduledTime").GetDateTimeOffset(), entry.GetProperty("Timestamp").GetDateTimeOffset()))];
    }

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _host.DisposeAsync();
        _root.Dispose();
    }

    private static Uri Relative(string path) => new(path, UriKind.Relative);

    private static async Task CheckAsync(HttpResponseMessage answer, CancellationToken cancellationToken)
    {
        if (!answer.IsSuccessStatusCode)
        {
            throw new BenchmarkException($"{answer.RequestMessage!.RequestUri!.AbsolutePath} answered {(int)answer.StatusCode}: {await answer.Content.ReadAsStringAsync(cancellationToken)}");
        }
    }
}
