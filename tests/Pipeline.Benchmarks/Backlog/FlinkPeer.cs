using System.ComponentModel;
using System.Globalization;
using System.Text.Json;
using Pipeline.Benchmarks.Measuring;
using Pipeline.EndToEnd.Faults;

namespace Pipeline.Benchmarks.Backlog;

/// <summary>Apache Flink in one JVM for all jobs, through PyFlink, which only submits the SQL.</summary>
internal sealed class FlinkPeer(HostProcess process, string version) : IAsyncDisposable
{
    /// <summary>The variable that names a Python with <c>apache-flink</c>.</summary>
    public const string Variable = "PIPELINE_FLINK_PYTHON";

    public string Version => version;

    /// <summary>Starts Flink; null if <see cref="Variable"/> is not set.</summary>
    public static async Task<FlinkPeer?> StartAsync(string folder, CancellationToken cancellationToken)
    {
        if (Environment.GetEnvironmentVariable(Variable) is not { Length: > 0 } python)
            return null;
        var script = Path.Combine(folder, "run_flink.py");
        await using (var source = typeof(FlinkPeer).Assembly.GetManifestResourceStream("flink.py")!)
        await using (var file = File.Create(script))
            await source.CopyToAsync(file, cancellationToken);
        // A conda environment has its Java beside its Python.
        var path = Path.GetDirectoryName(python) + Path.PathSeparator + Environment.GetEnvironmentVariable("PATH");
        try
        {
            var process = HostProcess.Start([python, script], folder, new Dictionary<string, string> { ["PATH"] = path });
            return new FlinkPeer(process, await process.HearAsync("ready ", cancellationToken));
        }
        catch (Exception e) when (e is Win32Exception or InvalidOperationException)
        {
            throw new BenchmarkException($"{Variable} must name a Python that has apache-flink. {e.Message}");
        }
    }

    /// <summary>
    /// Runs a query into CSV files below <c>rows</c>, and gives the job's net runtime: without planning and cluster start.
    /// </summary>
    public async Task<double> RunAsync(AuctionQuery query, AuctionEvents events, string output, CancellationToken cancellationToken)
    {
        var request = new { events = events.Folder, output, columns = query.Columns, sql = query.FlinkSql };
        await process.SendAsync(JsonSerializer.Serialize(request), cancellationToken);
        return double.Parse(await process.HearAsync("seconds ", cancellationToken), CultureInfo.InvariantCulture);
    }

    public async ValueTask DisposeAsync()
    {
        process.CloseInput();
        await Task.WhenAny(process.Ended, Task.Delay(TimeSpan.FromSeconds(10)));
        await process.DisposeAsync();
    }
}
