using System.Text.Json;
using Pipeline.Benchmarks.Measuring;

namespace Pipeline.Benchmarks.Queries;

/// <summary>Spark's time for each query of a suite: on two cores, in one session, from the SQL text to collected rows.</summary>
internal sealed class SparkTimes
{
    /// <summary>The variable that names a Python with <c>pyspark</c>.</summary>
    public const string Variable = "PIPELINE_SPARK_PYTHON";

    private readonly Dictionary<string, Result> _results = [];
    private string? _version;
    private bool _isStandalone;

    /// <summary>Runs all queries and stops Spark, so that its JVM takes no CPU from later measurements.</summary>
    /// <returns>No times if <see cref="Variable"/> is not set.</returns>
    public static async Task<SparkTimes> MeasureAsync(
        QuerySuite suite, int rounds, CancellationToken cancellationToken, bool isStandalone = false)
    {
        using var folder = new TemporaryFolder();
        await using var spark = await PythonPeer.StartAsync(
            Variable, "pyspark", "spark.py", folder.Path, cancellationToken, isStandalone ? "standalone" : "local");
        var times = new SparkTimes { _version = spark?.Version, _isStandalone = isStandalone };
        if (spark is null)
            return times;
        foreach (var (name, sql) in suite.Queries)
        {
            var result = times._results[name] = await MeasureAsync(spark, new { tables = suite.Tables, sql }, rounds, cancellationToken);
            await Console.Error.WriteLineAsync($"Spark, query {name}: {times.Cell(name)} {result.Message ?? "ms"}");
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
        if (_version is null)
            output.WriteLine($"To run Spark too, set {Variable} to a Python that has pyspark.");
        if (Shared(results) is not [_, ..] shared)
            return;
        var ratio = shared.Sum(result => result.Milliseconds) / Sum(shared);
        var mode = _isStandalone ? "standalone, two one-core executors of 2 GB, local files" : "local[2], 4 GB";
        output.WriteLine(
            $"Jobs take {Figures.Number(ratio)} times as long as Spark {_version} ({mode}, one session, to collected rows), " +
            $"over the {shared.Count} queries that both completed.");
        figures.Add("vs_spark", ratio);
        figures.Add("spark_ms", Sum(shared));
        figures.Add("spark_queries", shared.Count);
    }

    private static async Task<Result> MeasureAsync(PythonPeer spark, object request, int rounds, CancellationToken cancellationToken)
    {
        var samples = new Samples();
        foreach (var isMeasured in QueryRunner.Rounds(rounds))
        {
            var response = await spark.RequestAsync(request, "spark-result ", cancellationToken);
            var result = JsonSerializer.Deserialize<Result>(response, JsonSerializerOptions.Web)!;
            if (result.Problem is not null)
                return result;
            if (isMeasured)
                samples.Add("spark", result.Milliseconds);
        }

        return new Result(samples["spark"]);
    }

    private List<QueryResult> Shared(IReadOnlyList<QueryResult> results) =>
        [.. results.Where(result => _results.GetValueOrDefault(result.Query) is { Problem: null })];

    private double Sum(List<QueryResult> results) => results.Sum(result => _results[result.Query].Milliseconds);

    private sealed record Result(double Milliseconds, string? Problem = null, string? Message = null);
}
