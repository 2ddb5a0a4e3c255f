using System.Diagnostics;
using System.Globalization;
using DuckDB.NET.Data;
using Pipeline.Benchmarks.Measuring;

namespace Pipeline.Benchmarks.Queries;

/// <summary>The queries of BI tools against a running <c>serve</c>, beside a warm DuckDB in this process on the same files.</summary>
internal sealed class SmallQueryBenchmark : IBenchmark
{
    private const int Clients = 8;
    private const int QueriesPerClient = 12;

    private static readonly string[] s_ways = ["duckdb", "http", "postgres"];
    private static readonly string[] s_codes = ["ORD", "DFW", "ATL", "LAX", "PHX", "STL", "DTW"];

    private static readonly (string Name, Func<int, FormattableString> Sql)[] s_queries =
    [
        ("select", n => $"select {n}"),
        ("airport", n => $"select name, city, {n} as n from airports where iata = '{s_codes[n % s_codes.Length]}'"),
        ("month", n => $"select origin, count(*) + {n} as n, avg(delay) from flights where month = '2001-0{1 + (n % 6)}' group by origin"),
        ("join", n =>
            $"select state, count(*) + {n} as n from flights join airports on iata = origin where delay > {n % 60} group by state"),
    ];

    private int _constant;

    public string Name => "small";

    public string Summary => "small and repeated queries over HTTP and the PostgreSQL endpoint, beside DuckDB";

    public async Task<Figures> RunAsync(Run run, CancellationToken cancellationToken)
    {
        using var duckDb = OpenPeer();
        var samples = new Samples();
        var count = run.Quick ? 50 : 200;
        await using (var app = await QueriedApp.StartAsync(cache: "0", cancellationToken))
        {
            var ways = WaysOf(duckDb, app);
            // The first round lets the runtime compile the hot code.
            foreach (var round in (Samples[])[new(), samples])
            {
                foreach (var (name, sql) in s_queries[..^1]) await MeasureAsync(ways, name, () => Next(sql), count, round);
                foreach (var (way, query) in ways) round.Add($"mix_{way}_per_s", await ThroughputAsync(query));
            }
        }

        await using (var app = await QueriedApp.StartAsync(cache: "64MB", cancellationToken))
        {
            var sql = Next(s_queries[2].Sql);
            foreach (var round in (Samples[])[new(), samples]) await MeasureAsync(WaysOf(duckDb, app), "repeated", () => sql, count, round);
        }

        var table = new MarkdownTable("query", "DuckDB", "HTTP", "PostgreSQL endpoint");
        foreach (var name in (string[])["select", "airport", "month", "repeated"])
            table.Row([$"{name}, median ms", .. s_ways.Select(way => Figures.Readable(samples[$"{name}_{way}_ms"]))]);
        table.Row([$"mix from {Clients} clients, per second", .. s_ways.Select(way => Figures.Readable(samples[$"mix_{way}_per_s"]))]);
        table.WriteTo(run.Output);
        var figures = new Figures();
        foreach (var (key, value) in samples.Medians) figures.Add(key, value);
        return figures;
    }

    // Each returns the number of rows.
    private static Dictionary<string, Func<string, Task<int>>> WaysOf(DuckDBConnection duckDb, QueriedApp app) => new()
    {
        ["duckdb"] = sql => Task.FromResult(Query(duckDb, sql)),
        ["http"] = app.OverHttpAsync,
        ["postgres"] = app.OverEndpointAsync,
    };

    private static DuckDBConnection OpenPeer()
    {
        var connection = new DuckDBConnection("DataSource=:memory:");
        connection.Open();
        foreach (var table in QueriedApp.Tables)
            Query(connection, $"CREATE VIEW {table} AS FROM {DuckDbPeer.Literal(SamplesFolder.Find("data", table) + "/**/*.parquet")}");
        return connection;
    }

    private static int Query(DuckDBConnection database, string sql)
    {
        using var connection = database.Duplicate();
        connection.Open();
        using var command = connection.CreateCommand();
#pragma warning disable CA2100 // The queries are the benchmark's own.
        command.CommandText = sql;
#pragma warning restore CA2100
        using var reader = command.ExecuteReader();
        var rows = 0;
        while (reader.Read()) rows++;
        return rows;
    }

    private static async Task MeasureAsync(
        Dictionary<string, Func<string, Task<int>>> ways, string name, Func<string> next, int count, Samples samples)
    {
        for (var i = 0; i < count; i++)
        {
            var sql = next();
            var rows = new HashSet<int>();
            foreach (var (way, query) in ways)
            {
                var start = Stopwatch.GetTimestamp();
                rows.Add(await query(sql));
                samples.Add($"{name}_{way}_ms", Stopwatch.GetElapsedTime(start).TotalMilliseconds);
            }

            if (rows.Count > 1) throw new BenchmarkException($"The numbers of rows differ for: {sql}");
        }
    }

    private async Task<double> ThroughputAsync(Func<string, Task<int>> query)
    {
        var start = Stopwatch.GetTimestamp();
        // DuckDB blocks its client's thread.
        await Task.WhenAll(Enumerable.Range(0, Clients).Select(client => Task.Factory.StartNew(async () =>
        {
            for (var i = 0; i < QueriesPerClient; i++) await query(Next(s_queries[(client + i) % s_queries.Length].Sql));
        }, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default).Unwrap()));
        return Clients * QueriesPerClient / Stopwatch.GetElapsedTime(start).TotalSeconds;
    }

    private string Next(Func<int, FormattableString> sql) =>
        sql(Interlocked.Increment(ref _constant)).ToString(CultureInfo.InvariantCulture);
}
