using System.Text.Json;
using Pipeline.Benchmarks.Measuring;

namespace Pipeline.Benchmarks.Queries;

/// <summary>A peer's time for each query of a suite: on two cores, in one session, from the SQL text to collected rows.</summary>
internal sealed class PeerTimes(SqlPeer peer, string? version)
{
    private readonly Dictionary<string, Result> _results = [];

    public string Name => peer.Name;

    /// <summary>Runs all queries and stops the peer, so that its JVM takes no CPU from later measurements.</summary>
    /// <returns>No times if the peer's variable is not set.</returns>
    public static async Task<PeerTimes> MeasureAsync(SqlPeer peer, QuerySuite suite, int rounds, CancellationToken cancellationToken)
    {
        using var folder = new TemporaryFolder();
        await using var script = await PythonPeer.StartAsync(
            peer.Variable, peer.Packages, $"{peer.Key}.py", folder.Path, cancellationToken, peer.Mode);
        var times = new PeerTimes(peer, script?.Version);
        if (script is null)
            return times;
        foreach (var (name, sql) in suite.Queries)
        {
            var result = times._results[name] = await MeasureAsync(script, new { tables = suite.Tables, sql }, rounds, cancellationToken);
            await Console.Error.WriteLineAsync(
                $"{peer.Name}, query {name}: {times.Cell(name)} {result.Message ?? "ms"}", cancellationToken);
        }

        return times;
    }

    /// <summary>A query's milliseconds, or why there are none.</summary>
    public string Cell(string query) =>
        _results.TryGetValue(query, out var result) ? result.Problem ?? Figures.Readable(result.Milliseconds) : "";

    /// <summary>The sum over the queries that both engines completed.</summary>
    public string Total(IReadOnlyList<QueryResult> results) => Shared(results) is [_, ..] shared ? Figures.Readable(Sum(shared)) : "";

    /// <summary>Prints the ratio over the queries that both engines completed, and adds it to the figures.</summary>
    public void Report(IReadOnlyList<QueryResult> results, TextWriter output, Figures figures)
    {
        if (version is null)
            output.WriteLine($"To run {Name} too, set {peer.Variable} to a Python that has {peer.Packages}.");
        if (Shared(results) is not [_, ..] shared)
            return;
        var ratio = shared.Sum(result => result.Milliseconds) / Sum(shared);
        output.WriteLine(
            $"Jobs take {Figures.Number(ratio)} times as long as {Name} {version} ({peer.Setup}, one session, to collected rows), " +
            $"over the {shared.Count} queries that both completed.");
        figures.Add($"vs_{peer.Key}", ratio);
        figures.Add($"{peer.Key}_ms", Sum(shared));
        figures.Add($"{peer.Key}_queries", shared.Count);
    }

    private static async Task<Result> MeasureAsync(PythonPeer script, object request, int rounds, CancellationToken cancellationToken)
    {
        var samples = new Samples();
        foreach (var isMeasured in QueryRunner.Rounds(rounds))
        {
            var response = await script.RequestAsync(request, "peer-result ", cancellationToken);
            var result = JsonSerializer.Deserialize<Result>(response, JsonSerializerOptions.Web)!;
            if (result.Problem is not null)
                return result;
            if (isMeasured)
                samples.Add("ms", result.Milliseconds);
        }

        return new Result(samples["ms"]);
    }

    private List<QueryResult> Shared(IReadOnlyList<QueryResult> results) =>
        [.. results.Where(result => _results.GetValueOrDefault(result.Query) is { Problem: null })];

    private double Sum(List<QueryResult> results) => results.Sum(result => _results[result.Query].Milliseconds);

    private sealed record Result(double Milliseconds, string? Problem = null, string? Message = null);
}
