using System.Diagnostics;
using System.Text.Json;
using Pipeline.Benchmarks.Measuring;
using Pipeline.Client;
using Pipeline.Jobs;

namespace Pipeline.Benchmarks.Queries;

/// <summary>Runs a query in turn in DuckDB and as a batch job, and checks the rows of every job.</summary>
/// <param name="client">The app, which has a dataset for each table.</param>
/// <param name="wait">Waits until the job with an id has ended.</param>
/// <param name="duckDb">The peer.</param>
internal sealed class QueryRunner(PipelineClient client, Func<string, CancellationToken, Task> wait, DuckDbPeer duckDb)
{
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(30);

    /// <summary>The time after which a job is cancelled.</summary>
    public TimeSpan Timeout { get; init; } = DefaultTimeout;

    /// <summary>Reads what the app has used so far.</summary>
    public Func<AppUsage> ReadUsage { get; init; } = AppUsage.OfThisProcess;

    /// <summary>A folder that gets each query's last job as JSON; null for none.</summary>
    public string? JobsFolder { get; init; }

    /// <summary>Whether each run is measured: a warm-up and then the rounds, or one cold run if there are no rounds.</summary>
    public static IEnumerable<bool> Rounds(int rounds) => Enumerable.Range(0, rounds + 1).Select(round => round > 0 || rounds == 0);

    /// <exception cref="BenchmarkException">A job failed, timed out or returned wrong rows.</exception>
    public async Task<QueryResult> MeasureAsync(
        (string Name, string Sql) query, IEnumerable<string> tables, string? taskSize, int rounds, CancellationToken cancellationToken)
    {
        var spec = JsonSerializer.Serialize(new
        {
            kind = "batch",
            name = $"q{query.Name}",
            tables = tables.ToDictionary(table => table),
            query = query.Sql,
            options = taskSize is null ? new object() : new { taskSize },
        });
        var expected = new ExpectedRows(duckDb, query.Sql);
        var (samples, isEqual) = (new Samples(), true);
        (JobView Job, AppUsage Usage) last = default;
        foreach (var isMeasured in Rounds(rounds))
        {
            var round = isMeasured ? samples : new Samples();
            await JobsApp.RestAsync(cancellationToken);
            round.Add("duckdb", duckDb.Run(query.Sql));
            await JobsApp.RestAsync(cancellationToken);
            last = await RunAsync(spec, round, cancellationToken);
            isEqual &= await CheckAsync(last.Job.Id, expected, cancellationToken);
        }

        var (job, usage) = last;
        if (JobsFolder is not null)
        {
            var path = Path.Combine(Directory.CreateDirectory(JobsFolder).FullName, $"{query.Name}.json");
            await File.WriteAllTextAsync(path, JsonSerializer.Serialize(job, Responses.Json), cancellationToken);
        }

        var statistics = job!.Output!.Statistics;
        return new QueryResult(
            query.Name, samples["job"], samples["duckdb"], samples["planning"], usage, job.Progress!.Stages, statistics["tasks"],
            statistics["activities"], statistics["bytesRead"], statistics.GetValueOrDefault("bytesShuffled"), isEqual);
    }

    private async Task<(JobView, AppUsage)> RunAsync(string spec, Samples samples, CancellationToken cancellationToken)
    {
        var (before, clock) = (ReadUsage(), Stopwatch.StartNew());
        var id = (await client.SubmitAsync(spec, cancellationToken)).Id;
        var submission = clock.Elapsed.TotalMilliseconds;
        try
        {
            await wait(id, cancellationToken).WaitAsync(Timeout, cancellationToken);
            await client.GetResultAsync(id, cancellationToken: cancellationToken);
        }
        catch (TimeoutException)
        {
            await client.CancelJobAsync(id, cancellationToken);
            throw new BenchmarkException($"The job was cancelled after {Figures.Number(Timeout.TotalSeconds)} seconds.");
        }
        catch (PipelineException e)
        {
            var error = (await client.GetJobAsync(id, cancellationToken)).Error;
            throw new BenchmarkException($"The job has no result: {(error is null ? e.Message : $"task {error.Task}: {error.Message}")}");
        }

        samples.Add("job", clock.Elapsed.TotalMilliseconds);
        var usage = ReadUsage() - before;
        var job = await client.GetJobAsync(id, cancellationToken);
        samples.Add("planning", submission + job.Output!.Statistics["planMs"]);
        return (job, usage);
    }

    private async Task<bool> CheckAsync(string id, ExpectedRows expected, CancellationToken cancellationToken)
    {
        using var folder = new TemporaryFolder();
        var path = Path.Combine(folder.Path, "result.parquet");
        await using (var file = File.Create(path))
            await client.SaveResultAsync(id, ResultFormat.Parquet, file, cancellationToken: cancellationToken);
        return expected.Check(path);
    }
}
