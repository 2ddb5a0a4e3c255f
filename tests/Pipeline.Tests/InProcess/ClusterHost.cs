using System.Net;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Pipeline.Storage;
using Pipeline.Tests.Hosting;
using Pipeline.Tests.Infra;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.InProcess;

/// <summary>A response, with the transaction that its header names.</summary>
internal sealed record HostResponse(HttpStatusCode Status, string Body, string? Transaction);

/// <summary>An instance of the whole app in a <see cref="TestCluster"/>. Its timers and blob triggers are off.</summary>
internal sealed class ClusterHost(TestCluster cluster, HostRoles roles) : IAsyncDisposable
{
    private readonly CancellationTokenSource _killed = new();
    private TestHost _host = null!;

    public HostRoles Roles => roles;

    public bool IsKilled => _killed.IsCancellationRequested;

    public IServiceProvider Services => _host.Host.Services;

    public Uri Address => _host.Client.BaseAddress!;

    public async Task StartAsync(int number, string root)
    {
        var settings = AppFunction.All.Where(function => function.Trigger is TimerTriggerAttribute or BlobTriggerAttribute
                or EventHubTriggerAttribute)
            .ToDictionary(function => $"AzureWebJobs.{function.Name}.Disabled", _ => (string?)"true");
        settings["PipelineConnections:lake:directory"] = cluster.Lake;
        settings["PipelineConnections:lake:writable"] = "true";
        settings["Pipeline:EventHubs:Hubs:events:Partitions"] = "1";
        settings["PipelineCommandPrograms"] = "sh";
        settings["PipelineRegion"] = "westeurope";
        settings["PipelineCompactionMinFiles"] = "2";
        settings["PipelineCompactionGrace"] = "0s";
        if (cluster.Slots is { } slots)
            settings["AzureFunctionsJobHost:extensions:durableTask:maxConcurrentActivityFunctions"] = $"{slots}";
        var client = new StorageClient(cluster.Storage, number, _killed.Token);
        _host = await TestHost.StartAsync(
            [typeof(PipelineApp)],
            (builder, configuration) =>
            {
                builder.Services.Replace(ServiceDescriptor.Singleton<IObjectStore>(services => new DeferredCopyStore(
                    new PatientStore(new ConnectedStore(client, services.GetRequiredService<StorageConnections>()), cluster.Clock))));
                PipelineApp.Configure(builder, configuration);
                cluster.Configure?.Invoke(builder.Services);
                if (cluster.Flex is not null) builder.Services.Replace(ServiceDescriptor.Singleton(FlexProfile.CreateMemory()));
            },
            """{ "version": "2.0", "extensions": { "http": { "routePrefix": "" } } }""",
            root,
            options => options with
            {
                Settings = settings,
                TimeProvider = cluster.Clock,
                ShutdownTimeout = TimeSpan.Zero,
                JoinTaskHub = (hub, functions) => cluster.Hub.Join(hub, functions, roles, _killed.Token),
            });
        _host.Client.Timeout = Timeout.InfiniteTimeSpan;
    }

    public T Get<T>() where T : notnull => Services.GetRequiredService<T>();

    /// <summary>Sends a request to a route below <c>api</c>, by default as an operator. A killed host gives 502.</summary>
    public Task<HostResponse> SendAsync(HttpMethod method, string route, string? body = null, string? key = null) =>
        SendContentAsync(method, route, body is null ? null : new StringContent(body), key);

    public async Task<HostResponse> SendContentAsync(HttpMethod method, string route, HttpContent? content, string? key = null)
    {
        using var request = new HttpRequestMessage(method, $"api/{route}") { Content = content };
        request.Headers.Add("x-functions-key", key ?? cluster.OperatorKey);
        try
        {
            using var response = await _host.Client.SendAsync(request, _killed.Token);
            _killed.Token.ThrowIfCancellationRequested();
            var transaction = response.Headers.TryGetValues("Pipeline-Transaction", out var values) ? values.Single() : null;
            return new HostResponse(response.StatusCode, await response.Content.ReadAsStringAsync(), transaction);
        }
        catch (Exception e) when (e is OperationCanceledException or HttpRequestException && IsKilled)
        {
            return new HostResponse(HttpStatusCode.BadGateway, """{ "detail": "The host was killed." }""", null);
        }
    }

    public Task KillAsync() => _killed.CancelAsync();

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        _killed.Dispose();
    }
}
