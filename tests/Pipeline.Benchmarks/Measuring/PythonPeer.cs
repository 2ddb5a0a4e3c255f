using System.ComponentModel;
using System.Text.Json;
using Pipeline.EndToEnd.Faults;

namespace Pipeline.Benchmarks.Measuring;

/// <summary>
/// An embedded Python script that drives another engine. It prints <c>ready VERSION</c>, handles one JSON request per input line, and
/// exits when its input closes.
/// </summary>
internal sealed class PythonPeer(HostProcess process, string version) : IAsyncDisposable
{
    public string Version => version;

    /// <summary>Starts a script; null if the variable is not set.</summary>
    /// <param name="variable">The environment variable that names the Python.</param>
    /// <param name="package">The package that the script needs.</param>
    /// <param name="resource">The script's resource name.</param>
    /// <param name="folder">Its working directory.</param>
    /// <param name="cancellationToken">Cancels the start.</param>
    /// <param name="arguments">The script's arguments.</param>
    public static async Task<PythonPeer?> StartAsync(
        string variable, string package, string resource, string folder, CancellationToken cancellationToken, params string[] arguments)
    {
        if (Environment.GetEnvironmentVariable(variable) is not { Length: > 0 } python)
            return null;
        var script = Path.Combine(folder, $"run_{resource}");
        await using (var source = typeof(PythonPeer).Assembly.GetManifestResourceStream(resource)!)
        await using (var file = File.Create(script))
            await source.CopyToAsync(file, cancellationToken);
        // A conda environment has its Java beside its Python.
        var path = Path.GetDirectoryName(python) + Path.PathSeparator + Environment.GetEnvironmentVariable("PATH");
        try
        {
            var process = HostProcess.Start([python, script, .. arguments], folder, new Dictionary<string, string> { ["PATH"] = path });
            return new PythonPeer(process, await process.HearAsync("ready ", cancellationToken));
        }
        catch (Exception e) when (e is Win32Exception or InvalidOperationException)
        {
            throw new BenchmarkException($"{variable} must name a Python that has {package}. {e.Message}");
        }
    }

    /// <summary>Sends a request, and returns what follows the prefix in the response.</summary>
    public async Task<string> RequestAsync(object request, string prefix, CancellationToken cancellationToken)
    {
        await process.SendAsync(JsonSerializer.Serialize(request), cancellationToken);
        return await process.HearAsync(prefix, cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        process.CloseInput();
        await process.Ended.CompletesWithinAsync(TimeSpan.FromSeconds(10), TimeProvider.System);
        await process.DisposeAsync();
    }
}
