using System.Globalization;
using Pipeline.Benchmarks.Measuring;

namespace Pipeline.Benchmarks.Backlog;

/// <summary>Apache Flink in one JVM for all jobs, through PyFlink, which only submits the SQL.</summary>
internal sealed class FlinkPeer(PythonPeer python) : IAsyncDisposable
{
    /// <summary>The variable that names a Python with <c>apache-flink</c>.</summary>
    public const string Variable = "PIPELINE_FLINK_PYTHON";

    public string Version => python.Version;

    /// <summary>Starts Flink; null if <see cref="Variable"/> is not set.</summary>
    public static async Task<FlinkPeer?> StartAsync(string folder, CancellationToken cancellationToken) =>
        await PythonPeer.StartAsync(Variable, "apache-flink", "flink.py", folder, cancellationToken) is { } started ? new(started) : null;

    /// <summary>
    /// Runs a query into CSV files below <c>rows</c>, and gives the job's net runtime: without planning and cluster start.
    /// </summary>
    public async Task<double> RunAsync(AuctionQuery query, AuctionEvents events, string output, CancellationToken cancellationToken)
    {
        var request = new { events = events.Folder, output, columns = query.Columns, sql = query.FlinkSql };
        return double.Parse(await python.RequestAsync(request, "seconds ", cancellationToken), CultureInfo.InvariantCulture);
    }

    /// <summary>Runs a query over the tables of <see cref="TableChanges"/>, discards its rows, and gives the job's net runtime.</summary>
    public async Task<double> RunAsync(TableChanges changes, string sql, string output, CancellationToken cancellationToken)
    {
        var request = new { events = changes.Folder, output, columns = (string?)null, sql };
        return double.Parse(await python.RequestAsync(request, "seconds ", cancellationToken), CultureInfo.InvariantCulture);
    }

    public ValueTask DisposeAsync() => python.DisposeAsync();
}
