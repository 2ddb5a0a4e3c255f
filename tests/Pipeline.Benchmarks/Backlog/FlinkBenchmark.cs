using DuckDB.NET.Data;
using Pipeline.Benchmarks.Measuring;

namespace Pipeline.Benchmarks.Backlog;

/// <summary>
/// Streams from hub to dataset, beside Apache Flink on the same events. Both engines stay up for all runs, and take turns.
/// </summary>
internal sealed class FlinkBenchmark : IBenchmark
{
    public string Name => "flink";

    public string Summary => "five stream queries from hub to dataset: backlog, over AMQP, over Kafka and live, beside Apache Flink";

    public async Task<Figures> RunAsync(Run run, CancellationToken cancellationToken)
    {
        using var folder = new TemporaryFolder();
        var events = AuctionEvents.Write(Path.Combine(folder.Path, "events"), run.Quick ? 500_000 : 5_000_000);
        var rounds = run.Quick ? 1 : 3;
        await using var flink = await FlinkPeer.StartAsync(folder.Path, cancellationToken);
        await using var app = await ServedApp.StartAsync(Path.Combine(folder.Path, "app"), null, cancellationToken);
        await app.SendAsync(events, "auctions", cancellationToken);
        await app.SendAsync(events, "bids", cancellationToken);
        var rates = new Samples();
        for (var round = 0; round < rounds; round++)
        {
            foreach (var query in AuctionQuery.All)
            {
                if (flink is not null)
                    Add("flink", query, await flink.RunAsync(query, events, FlinkOutput(query, round), cancellationToken));
                await MeasureAsync(app, "backlog", query, round);
            }
        }

        // Live runs come last, as they add to the backlog.
        var basic = AuctionQuery.All.Where(query => query.Name is "projection" or "tumble").ToList();
        await using (var remote = await ServedApp.StartAsync(Path.Combine(folder.Path, "remote"), app, cancellationToken))
        {
            foreach (var (round, query) in Enumerable.Range(0, rounds).SelectMany(round => basic.Select(query => (round, query))))
            {
                await MeasureAsync(remote, "amqp", query, round);
                await MeasureAsync(remote, "kafka", query, round);
            }
        }

        basic.AddRange(AuctionQuery.All.Where(query => query.ReadsAuctions));
        foreach (var (round, query) in Enumerable.Range(0, rounds).SelectMany(round => basic.Select(query => (round, query))))
            await MeasureAsync(app, "live", query, round);

        var figures = Report(run, rates.Medians, flink?.Version);
        run.Output.WriteLine();
        run.Output.WriteLine($"Medians of {rounds}, over {Figures.Readable(events.Bids)} bids. " + (flink is null
            ? $"Flink is left out: set {FlinkPeer.Variable} to a Python with apache-flink."
            : "Every run's rows equal Flink's."));
        return figures;

        string FlinkOutput(AuctionQuery query, int round) => Path.Combine(folder.Path, $"flink-{query.Name}-{round}");

        void Add(string path, AuctionQuery query, double seconds)
        {
            rates.Add($"{path}_{query.Name}_per_s", query.EventsOf(events) / seconds);
            Console.Error.WriteLine($"{path} {query.Name}: {Figures.Number(seconds)} s");
        }

        async Task MeasureAsync(ServedApp served, string path, AuctionQuery query, int round)
        {
            var name = $"{path}-{query.Name}-{round}";
            var before = served.ProcessorSeconds;
            Add(path, query, await served.RunAsync(query, events, name, path, cancellationToken));
            if (path is "amqp" or "kafka")
                Add($"{path}_cpu", query, served.ProcessorSeconds - before);
            if (flink is null)
                return;
            var file = Path.Combine(folder.Path, $"{name}.parquet");
            await served.SaveAsync(name, file, cancellationToken);
            EnsureEqual(name, query, file, Path.Combine(FlinkOutput(query, round), "rows"));
            File.Delete(file);
        }
    }

    private static Figures Report(Run run, IReadOnlyDictionary<string, double> rates, string? flinkVersion)
    {
        var table = new MarkdownTable("events/s", "backlog", $"Flink {flinkVersion}".Trim(), "ratio", "over AMQP", "per CPU second",
            "over Kafka", "per CPU second", "live, with send");
        foreach (var name in AuctionQuery.All.Select(query => query.Name))
        {
            var ratio = Rate("backlog") / Rate("flink");
            table.Row(name, Cell(Rate("backlog")), Cell(Rate("flink")), Cell(ratio), Cell(Rate("amqp")), Cell(Rate("amqp_cpu")),
                Cell(Rate("kafka")), Cell(Rate("kafka_cpu")), Cell(Rate("live")));

            double? Rate(string path) => rates.TryGetValue($"{path}_{name}_per_s", out var rate) ? rate : null;
        }

        table.WriteTo(run.Output);
        var figures = new Figures();
        foreach (var (key, rate) in rates)
            figures.Add(key, rate);
        return figures;

        static string Cell(double? value) => value is { } known ? Figures.Readable(known) : "";
    }

    private static void EnsureEqual(string name, AuctionQuery query, string parquet, string flinkFolder)
    {
        using var connection = new DuckDBConnection("DataSource=:memory:");
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = $"""
            CREATE TABLE flink ({query.Columns}); CREATE TABLE pipeline ({query.Columns});
            INSERT INTO flink FROM read_csv('{flinkFolder}/part-*', header = false, all_varchar = true, delim = ',', quote = '"');
            INSERT INTO pipeline FROM '{parquet}';
            SELECT (SELECT count(*) FROM flink), (SELECT count(*) FROM (FROM flink EXCEPT ALL FROM pipeline)),
                (SELECT count(*) FROM (FROM pipeline EXCEPT ALL FROM flink))
            """;
        using var reader = command.ExecuteReader();
        reader.Read();
        var (rows, missing, extra) = (reader.GetInt64(0), reader.GetInt64(1), reader.GetInt64(2));
        if (rows == 0 || missing + extra > 0)
            throw new BenchmarkException($"{name}: {missing} of Flink's {rows} rows are missing, and {extra} rows are not among Flink's.");
    }
}
