using System.Diagnostics;
using System.Text;
using Pipeline.Benchmarks.Measuring;
using Pipeline.EndToEnd.Cluster;

namespace Pipeline.Benchmarks.Remote;

/// <summary>The time and the blob requests of everyday statements on one warm member.</summary>
internal sealed class StatementCosts(RemoteApp app, StorageProxy proxy, CancellationToken ct)
{
    public const string CachedQuery = "select state, count(*) from airports group by state";

    private static readonly TimeSpan s_latency = TimeSpan.FromMilliseconds(10);

    // What a statement leaves to the background is not counted for the next one.
    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(300);

    private IEnumerable<Statement> Statements =>
    [
        new("cached", "a cached query", _ => app.QueryAsync(CachedQuery, ct, useCache: true)),
        Sql("lookup", "one airport by its code", n => $"select name, {n} from airports where iata = 'ORD'"),
        Sql("join", "flights joined with airports",
            n => $"select state, avg(delay) from flights join airports on iata = origin where distance > {n} group by state"),
        Sql("insert", "INSERT of one row", n => $"insert into items values ({1_000 + n}, 1)"),
        Sql("update", "UPDATE of one row", n => $"update items set v = v + 1 where id = {n}"),
        Sql("create", "CREATE TABLE", n => $"create table created_{n} (id int, v int)"),
        Sql("refresh", "REFRESH with nothing new", _ => "refresh materialized view totals"),
        new("upload", "upload of a small CSV file",
            n => app.UploadAsync("uploaded", $"{n}.csv", Encoding.UTF8.GetBytes($"a,b\n{n},x\n"), ct)),
        new("list", "list of datasets", _ => app.ListDatasetsAsync(ct)),
    ];

    public Task PrepareAsync() =>
        Task.WhenAll(app.UploadSampleAsync("flights", ct), app.UploadSampleAsync("airports", ct), CreateTablesAsync());

    public async Task MeasureAsync(Run run, Figures figures)
    {
        var rounds = run.Quick ? 1 : 7;
        var table = new MarkdownTable(
            $"one member, {s_latency.TotalMilliseconds} ms added to each request", "median ms", "blob requests", "in sequence",
            "with the task hub's");
        foreach (var statement in Statements)
        {
            var samples = await MeasureAsync(statement, rounds);
            string[] keys = ["ms", "requests", "in_sequence", "in_sequence_with_hub"];
            table.Row([statement.Title, .. keys.Select(key => Figures.Readable(samples[key]))]);
            foreach (var key in keys)
                figures.Add($"{statement.Key}_{key}", samples[key]);
        }
        table.WriteTo(run.Output);
    }

    private async Task CreateTablesAsync()
    {
        await app.QueryAsync("create table items as select range::int as id, 0 as v from range(1000)", ct);
        await app.QueryAsync("create materialized view totals as select v, count(*) as n from items group by v", ct);
    }

    private async Task<Samples> MeasureAsync(Statement statement, int rounds)
    {
        proxy.Latency = TimeSpan.Zero;
        await statement.RunAsync(0);
        proxy.Latency = s_latency;
        var samples = new Samples();
        for (var round = 1; round <= rounds; round++)
        {
            await Task.Delay(s_pause, ct);
            var log = new BlobRequestLog();
            proxy.OnResponse = log.Add;
            var started = Stopwatch.GetTimestamp();
            await statement.RunAsync(round);
            samples.Add("ms", Stopwatch.GetElapsedTime(started).TotalMilliseconds);
            proxy.OnResponse = null;
            samples.Add("requests", log.Count);
            samples.Add("in_sequence", log.CountInSequence(withHub: false));
            samples.Add("in_sequence_with_hub", log.CountInSequence(withHub: true));
        }
        return samples;
    }

    private Statement Sql(string key, string title, Func<int, string> sql) => new(key, title, n => app.QueryAsync(sql(n), ct));

    /// <summary>A row of the table. It runs with a different number each time.</summary>
    private sealed record Statement(string Key, string Title, Func<int, Task> RunAsync);
}
