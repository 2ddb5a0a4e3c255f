using System.Text.Json;
using System.Text.RegularExpressions;
using Pipeline.EndToEnd.Faults;

namespace Pipeline.EndToEnd.Cluster;

/// <summary><c>serve --cluster</c> of the real executable, which can be killed and restarted. It logs its activities.</summary>
/// <param name="root">Its folder; the last part is the member's name.</param>
/// <param name="environment">Its settings.</param>
/// <param name="arguments">Further options.</param>
internal sealed class MemberProcess(string root, IReadOnlyDictionary<string, string> environment, params string[] arguments)
    : IAsyncDisposable
{
    private string _earlierOutput = "";
    private HostProcess? _process;
    private HttpClient? _http;

    public string Name => Path.GetFileName(root);

    public string Root => root;

    /// <summary>A command that starts it, such as taskset.</summary>
    public string[] Launcher { get; init; } = [];

    public HostProcess Process => _process ?? throw new InvalidOperationException($"{Name} has not started.");

    /// <summary>Carries the function key.</summary>
    public HttpClient Http => _http ?? throw new InvalidOperationException($"{Name} has not started.");

    /// <summary>What all of its processes wrote.</summary>
    public string Output => _earlierOutput + _process?.Said;

    /// <summary>Starts it, in place of an earlier process, and waits until it serves.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await DisposeAsync();
        var command =
            HostProcess.Command("Pipeline.Embedded", ["serve", "--cluster", "--port", "0", "--root", root, "--name", Name, .. arguments]);
        var variables = new Dictionary<string, string>(environment)
        {
            ["AzureFunctionsJobHost__logging__logLevel__Pipeline.Durable"] = "Trace",
        };
        _process = HostProcess.Start([.. Launcher, .. command], AppContext.BaseDirectory, variables);
        var serving = await _process.HearAsync("Serving ", cancellationToken);
        using var keys = JsonDocument.Parse(await File.ReadAllTextAsync(Path.Combine(root, "keys.json"), cancellationToken));
        _http = new HttpClient
        {
            BaseAddress = new Uri(serving.Split(" at ")[^1].Split(' ')[0]),
            DefaultRequestHeaders = { { "x-functions-key", keys.RootElement.GetProperty("function").GetString()! } },
            Timeout = Timeout.InfiniteTimeSpan,
        };
    }

    /// <summary>How many activities of an orchestration it has started.</summary>
    public int Started(string instance) => Regex.Count(Output, $@"Activity '\w+' of '{instance}' started");

    public async ValueTask DisposeAsync()
    {
        if (_process is not null)
            await _process.DisposeAsync();
        _http?.Dispose();
        (_earlierOutput, _process, _http) = (Output, null, null);
    }
}
