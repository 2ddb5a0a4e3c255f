using System.Net;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Pipeline.Embedded.Hosting;
using Pipeline.Embedded.Http;

namespace Pipeline.Embedded.Worker;

/// <summary>Keeps one process of the published app running, and answers its calls on an address of this machine alone.</summary>
internal sealed class WorkerHost : IAsyncDisposable
{
    private readonly WorkerProgram _program;
    private readonly WorkerStreams _streams = new();
    private readonly ILoggerFactory _loggers;
    private readonly ILogger _logger;
    private readonly Lock _lock = new();
    private readonly TaskCompletionSource<IReadOnlyList<KeyValuePair<string, string>>> _settings = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly WebApplication _server;
    private Task<RunningWorker>? _worker;
    private bool _stopping;

    /// <param name="folder">The published app.</param>
    /// <param name="access">How the app reaches the task hub.</param>
    /// <param name="client">The task hub's client.</param>
    /// <param name="loggers">Take the app's logs.</param>
    /// <exception cref="EmbeddedHostException">The folder holds no published app.</exception>
    public WorkerHost(string folder, TaskHubAccess access, Func<DurableTaskClient> client, ILoggerFactory loggers)
    {
        _program = WorkerProgram.In(folder);
        (_loggers, _logger) = (loggers, loggers.CreateLogger<WorkerHost>());
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ApplicationName = "Pipeline" });
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel =>
        {
            kestrel.Limits.MaxRequestBodySize = null;
            kestrel.Listen(IPAddress.Loopback, 0, endpoint => endpoint.Protocols = HttpProtocols.Http2);
        });
        builder.Services.LeaveSignalsAlone();
        builder.Services.AddRouting();
        builder.Services.AddSingleton(loggers);
        builder.Services.AddSingleton(_streams);
        builder.Services.AddSingleton(access);
        builder.Services.AddSingleton(_ => client());
        builder.Services.AddSingleton<TaskHubService>();
        builder.Services.AddGrpc(grpc => grpc.MaxReceiveMessageSize = grpc.MaxSendMessageSize = null)
            .AddServiceOptions<TaskHubService>(service => service.Interceptors.Add<TaskHubCalls>());
        _server = builder.Build();
        _server.UseRouting();
        _server.MapGrpcService<WorkerStreams>();
        _server.MapGrpcService<TaskHubService>();
    }

    /// <summary>Where the host answers the worker.</summary>
    public Uri Address => new(_server.Services.GetRequiredService<IServer>().Features.Get<IServerAddressesFeature>()!.Addresses.First());

    /// <summary>Starts the worker.</summary>
    /// <param name="settings">The app's settings, as environment variables.</param>
    /// <param name="cancellationToken">Abandons the start.</param>
    /// <exception cref="EmbeddedHostException">It does not start; the message says what it said.</exception>
    public async Task StartAsync(IReadOnlyList<KeyValuePair<string, string>> settings, CancellationToken cancellationToken)
    {
        await _server.StartAsync(cancellationToken);
        _settings.SetResult(settings);
        try
        {
            await ReadyAsync().WaitAsync(cancellationToken);
        }
        catch (WorkerException e)
        {
            throw new EmbeddedHostException($"The published app in {_program.Folder} failed to start: {e.Message}", e);
        }
    }

    /// <summary>The worker, once it runs; a new one where the last has ended or did not start.</summary>
    public Task<RunningWorker> ReadyAsync()
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_stopping, this);
            if (_worker is null or { IsFaulted: true } or { IsCompletedSuccessfully: true, Result.Ended.IsCompleted: true }) _worker = StartWorkerAsync();
            return _worker;
        }
    }

    /// <summary>Runs a function.</summary>
    /// <param name="name">Its name.</param>
    /// <param name="inputs">Fills in what is given to it.</param>
    /// <param name="cancellationToken">The function's own token.</param>
    /// <returns>The worker's answer.</returns>
    /// <exception cref="WorkerException">The function failed, or the worker ended.</exception>
    /// <exception cref="ObjectDisposedException">This host has stopped.</exception>
    public async Task<JsonObject> InvokeAsync(string name, Action<WorkerFunction, WorkerInputs> inputs, CancellationToken cancellationToken)
    {
        var worker = await ReadyAsync();
        if (!worker.Functions.TryGetValue(name, out var function)) throw new WorkerException($"The published app has no function '{name}'.");
        var given = new WorkerInputs(Guid.NewGuid().ToString(), function.Id, worker.Http);
        inputs(function, given);
        return await worker.InvokeAsync(given.Message, cancellationToken);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        Task<RunningWorker>? worker;
        lock (_lock)
        {
            _stopping = true;
            worker = _worker;
        }

        _settings.TrySetCanceled();
        if (worker is not null)
        {
            await ((Task)worker).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (worker.IsCompletedSuccessfully) await worker.Result.DisposeAsync();
        }

        await _server.DisposeAsync();
    }

    private async Task<RunningWorker> StartWorkerAsync()
    {
        var settings = await _settings.Task;
        var id = Guid.NewGuid().ToString();
        var worker = await RunningWorker.StartAsync(() => _program.Start(Address, id, settings), _program.Folder, channel => _streams.ExpectAsync(id, channel), _loggers);
        _ = RestartAsync(worker);
        return worker;
    }

    private async Task RestartAsync(RunningWorker worker)
    {
        await worker.Ended;
        lock (_lock)
        {
            if (_stopping) return;
        }

        var exitCode = worker.ExitCode;
        await worker.DisposeAsync();
        // Ctrl-C reaches the worker, too; it ends in peace, and this host is about to.
        if (exitCode == 0) return;
        _logger.LogError("The worker exited with code {ExitCode}; restarting it. Last output:\n{Lines}", exitCode, worker.LastLines());
        try
        {
            await ReadyAsync();
        }
        catch (WorkerException e)
        {
            _logger.LogError("{Fault} The next call will retry.", e.Message);
        }
        catch (ObjectDisposedException)
        {
            // This host has stopped meanwhile.
        }
    }
}
