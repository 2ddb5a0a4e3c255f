using System.Diagnostics;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Logging;

namespace Pipeline.Embedded.Worker;

/// <summary>One process of the worker, from its start to its end.</summary>
internal sealed class RunningWorker : IAsyncDisposable
{
    // What the official host allows.
    private static readonly TimeSpan s_grace = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(20);

    private readonly ILoggerFactory _loggers;
    private readonly Process _process;
    private readonly Queue<string> _lastLines = new();
    private Task? _stopped;
    private object? _stopGate;

    private RunningWorker(Process process, ILoggerFactory loggers)
    {
        (_process, _loggers) = (process, loggers);
        ProcessId = process.Id;
        Channel = new WorkerChannel(Hear);
        Ended = WaitAsync();
    }

    /// <summary>The conversation with it.</summary>
    public WorkerChannel Channel { get; }

    /// <summary>Ends with the process.</summary>
    public Task Ended { get; }

    /// <summary>The process's id.</summary>
    public int ProcessId { get; }

    /// <summary>With what it ended.</summary>
    public int ExitCode => _process.ExitCode;

    /// <summary>Where it takes HTTP requests.</summary>
    public Uri Http { get; private set; } = null!;

    /// <summary>Its functions, by name.</summary>
    public IReadOnlyDictionary<string, WorkerFunction> Functions { get; private set; } = null!;

    /// <summary>Starts the process, and has it load its functions.</summary>
    /// <param name="start">Starts the process.</param>
    /// <param name="folder">The app's folder.</param>
    /// <param name="connected">Gives the channel to who answers the worker's call, and ends when it has called.</param>
    /// <param name="loggers">Take what the worker logs.</param>
    /// <exception cref="WorkerException">It ended, or a function does not load.</exception>
    public static async Task<RunningWorker> StartAsync(Func<Process> start, string folder, Func<WorkerChannel, Task> connected, ILoggerFactory loggers)
    {
        var worker = new RunningWorker(start(), loggers);
        try
        {
            if (await Task.WhenAny(connected(worker.Channel), worker.Ended) == worker.Ended) throw new WorkerEndedException();
            await worker.LoadAsync(folder);
            return worker;
        }
        catch (WorkerEndedException)
        {
            await worker.DisposeAsync();
            throw new WorkerException($"The worker exited during startup:\n{worker.LastLines()}");
        }
        catch
        {
            await worker.DisposeAsync();
            throw;
        }
    }

    /// <summary>What it said last on its console: for one that ended, most likely why.</summary>
    public string LastLines()
    {
        lock (_lastLines) return string.Join('\n', _lastLines);
    }

    /// <summary>Runs a function.</summary>
    /// <param name="invocation">The invocation's id, the function's id, and what is given to it.</param>
    /// <param name="cancellationToken">The function's own token.</param>
    /// <returns>The answer of a function that succeeded.</returns>
    /// <exception cref="WorkerException">It failed, or the worker ended.</exception>
    public async Task<JsonObject> InvokeAsync(JsonObject invocation, CancellationToken cancellationToken)
    {
        var id = invocation["invocationId"]!.GetValue<string>();
        await using var cancel = cancellationToken.Register(() => Channel.Tell("invocationCancel", new JsonObject { ["invocationId"] = id }));
        return Succeeded(await Channel.AskAsync("invocationRequest", invocation, "invocationResponse"));
    }

    /// <summary>Asks the process to end, and ends it if it does not. Its own exit and the host's stop may both call this.</summary>
    public ValueTask DisposeAsync() => new(LazyInitializer.EnsureInitialized(ref _stopped, ref _stopGate, StopAsync));

    private async Task StopAsync()
    {
        Channel.Tell("workerTerminate", new JsonObject { ["gracePeriod"] = $"{s_grace.TotalSeconds}s" });
        await Ended.WaitAsync(s_grace).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!_process.HasExited) _process.Kill(entireProcessTree: true);
        await Ended;
        Channel.Close();
        _process.Dispose();
    }

    private async Task LoadAsync(string folder)
    {
        var init = Succeeded(await Channel.AskAsync("workerInitRequest", new JsonObject { ["hostVersion"] = "4.0.0", ["workerDirectory"] = folder, ["functionAppDirectory"] = folder }, "workerInitResponse"));
        Http = new Uri(init["capabilities"]?["HttpUri"]?.GetValue<string>() ?? throw new WorkerException(
            "The worker does not accept HTTP requests itself. Call ConfigureFunctionsWebApplication in its Program.cs."));
        var listed = Succeeded(await Channel.AskAsync("functionsMetadataRequest", new JsonObject { ["functionAppDirectory"] = folder }, "functionMetadataResponse"));
        var functions = listed["functionMetadataResults"]?.AsArray() ?? [];
        await Task.WhenAll(functions.Select(async function =>
        {
            var load = new JsonObject { ["functionId"] = function!["functionId"]!.DeepClone(), ["metadata"] = function.DeepClone() };
            Succeeded(await Channel.AskAsync("functionLoadRequest", load, "functionLoadResponse"));
        }));
        await ListensAsync();
        Functions = functions.Select(function => WorkerFunction.Of(function!)).ToDictionary(function => function.Name, StringComparer.OrdinalIgnoreCase);
    }

    // It says where it will take requests before it does.
    private async Task ListensAsync()
    {
        while (true)
        {
            if (Ended.IsCompleted) throw new WorkerEndedException();
            using var client = new TcpClient();
            try
            {
                await client.ConnectAsync(Http.Host, Http.Port);
                return;
            }
            catch (SocketException)
            {
                await Task.Delay(s_pause);
            }
        }
    }

    private static JsonObject Succeeded(JsonObject answer)
    {
        var result = answer["result"];
        return result?["status"]?.GetValue<string>() == "Success"
            ? answer
            : throw new WorkerFailureException(result?["exception"]);
    }

    private void Hear(JsonObject message)
    {
        if (message["rpcLog"] is not { } log) return;
        var level = Enum.TryParse<LogLevel>(log["level"]?.GetValue<string>(), out var known) ? known : LogLevel.Trace;
        var logger = _loggers.CreateLogger(log["category"]?.GetValue<string>() ?? "Worker");
        if (logger.IsEnabled(level)) logger.Log(level, "{Message}{Exception}", log["message"]?.GetValue<string>(), log["exception"] is { } exception ? "\n" + exception["message"]?.GetValue<string>() : "");
    }

    private async Task WaitAsync()
    {
        await Task.WhenAll(ReadAsync(_process.StandardOutput), ReadAsync(_process.StandardError));
        await _process.WaitForExitAsync();
    }

    // What a worker writes to its console is most of all the reason why it cannot start.
    private async Task ReadAsync(StreamReader output)
    {
        var logger = _loggers.CreateLogger("Worker.Console");
        while (await output.ReadLineAsync() is { } line)
        {
            logger.LogDebug("{Line}", line);
            lock (_lastLines)
            {
                _lastLines.Enqueue(line);
                if (_lastLines.Count > 20) _lastLines.Dequeue();
            }
        }
    }

}
