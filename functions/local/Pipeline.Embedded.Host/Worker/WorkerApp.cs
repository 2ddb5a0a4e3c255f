using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Pipeline.Embedded.Durable;
using Pipeline.Embedded.Hosting;
using Pipeline.Embedded.Http.Durable;
using Pipeline.Storage;
using Yarp.ReverseProxy.Forwarder;

namespace Pipeline.Embedded.Worker;

/// <summary>
/// The published app in a process of its own, as on Azure: the embedded host keeps triggers, task hub and event hubs, and every function
/// runs there.
/// </summary>
internal sealed class WorkerApp : IAsyncDisposable
{
    private readonly IConfiguration _configuration;
    private readonly HttpForwarder _http;
    private readonly WorkerInvoker _invoker;

    /// <param name="folder">The published app.</param>
    /// <param name="services">The embedded host's services.</param>
    /// <param name="hubName">The task hub's name.</param>
    /// <param name="client">The task hub's client.</param>
    /// <param name="urls">The addresses of the Durable HTTP API.</param>
    /// <exception cref="EmbeddedHostException">The folder holds no published app.</exception>
    public WorkerApp(string folder, IServiceProvider services, string hubName, Func<DurableTaskClient> client, Func<DurableUrls> urls)
    {
        _configuration = services.GetRequiredService<IConfiguration>();
        var access = new TaskHubAccess(hubName);
        Host = new WorkerHost(folder, access, client, services.GetRequiredService<ILoggerFactory>());
        _http = new HttpForwarder(services.GetRequiredService<IHttpForwarder>());
        // The names are those that the official client reads.
        _invoker = new WorkerInvoker(Host, _http, () => new
        {
            taskHubName = hubName,
            connectionName = access.Connection,
            rpcBaseUrl = Host.Address,
            httpBaseUrl = urls().Base,
            requiredQueryStringParameters = urls().Query,
            maxGrpcMessageSizeInBytes = int.MaxValue,
            // JSON within the JSON.
            grpcHttpClientTimeout = "\"00:01:40\"",
        }, HasAccount(ObjectStoreFactory.DataAccount) ? ObjectStoreFactory.DataAccount : ObjectStoreFactory.HostAccount);
    }

    /// <summary>The process.</summary>
    public WorkerHost Host { get; }

    /// <summary>Registers what the triggers need; the app's own services are in the worker.</summary>
    public static void Configure(IFunctionsWorkerApplicationBuilder builder, IConfiguration configuration)
    {
        builder.Services.AddPipelineStorage(configuration);
        builder.Services.AddKnownKeys().AddUsers();
        builder.Services.AddHttpForwarder();
    }

    /// <summary>Orchestrators and activities, for the task hub.</summary>
    public IDurableFunctions Durable(FunctionCatalog catalog) => new WorkerDurableFunctions(catalog, Host, _invoker);

    /// <summary>Runs a function that a trigger sets off.</summary>
    public Task RunAsync(FunctionContext context) => _invoker.RunAsync(context);

    /// <summary>Starts the worker, and disables what it cannot be asked for.</summary>
    /// <exception cref="EmbeddedHostException">It does not start.</exception>
    public async Task StartAsync(FunctionCatalog catalog, CancellationToken cancellationToken)
    {
        await Host.StartAsync([.. Settings()], cancellationToken);
        var there = (await Host.ReadyAsync()).Functions;
        var hasBlobs = HasAccount(ObjectStoreFactory.DataAccount) || HasAccount(ObjectStoreFactory.HostAccount);
        foreach (var function in catalog.All)
        {
            if (!there.ContainsKey(function.Name)) function.Disabled ??= "not in the published app";
            else if (function.Trigger.Kind == TriggerKind.Blob && !hasBlobs)
                function.Disabled ??= $"the official worker only reads blobs from a storage account; set {ObjectStoreFactory.HostAccount}, e.g. to Azurite";
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await Host.DisposeAsync();
        _http.Dispose();
    }

    private bool HasAccount(string name) => _configuration.GetSection(name).AsEnumerable().Any(setting => !string.IsNullOrEmpty(setting.Value));

    private IEnumerable<KeyValuePair<string, string>> Settings() => _configuration.AsEnumerable()
        .Where(setting => !string.IsNullOrEmpty(setting.Value) && !setting.Key.StartsWith(HostSettings.Section, StringComparison.OrdinalIgnoreCase))
        .Select(setting => new KeyValuePair<string, string>(setting.Key.Replace(":", "__"), setting.Value!));
}
