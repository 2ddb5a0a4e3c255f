using System.Diagnostics;
using System.Text;
using Azure.Messaging.EventHubs;
using Azure.Messaging.EventHubs.Consumer;
using Azure.Messaging.EventHubs.Producer;
using DuckDB.NET.Data;
using Pipeline.Benchmarks.Measuring;

namespace Pipeline.Benchmarks.Backlog;

/// <summary>
/// An aggregate over a join of two changing tables: through their backlog beside Apache Flink, and then update by update.
/// </summary>
internal sealed class ChangesBenchmark : IBenchmark
{
    private const string Sql =
        "select c.region, count(*) as n, sum(o.amount) as amount from orders o join customers c on c.id = o.customer group by c.region";

    private const int Updates = 5;

    public string Name => "changes";

    public string Summary => "a join of two changing tables with an aggregate, beside Apache Flink; and the latency of one update";

    public async Task<Figures> RunAsync(Run run, CancellationToken cancellationToken)
    {
        using var folder = new TemporaryFolder();
        var changes = TableChanges.Write(Path.Combine(folder.Path, "events"), run.Quick ? 500_000 : 5_000_000);
        await using var flink = await FlinkPeer.StartAsync(folder.Path, cancellationToken);
        await using var app = await ServedApp.StartAsync(Path.Combine(folder.Path, "app"), null, cancellationToken);
        await app.SendAsync("bids", Path.Combine(changes.Folder, "orders.jsonl"), "id", cancellationToken);
        await app.SendAsync("auctions", Path.Combine(changes.Folder, "customers.jsonl"), "id", cancellationToken);
        var (samples, rounds) = (new Samples(), run.Quick ? 1 : 3);
        for (var round = 1; round <= rounds; round++)
        {
            if (flink is not null)
                Rate("flink_per_s", await flink.RunAsync(changes, Sql, Path.Combine(folder.Path, $"flink-{round}"), cancellationToken));
            var (name, began) = ($"totals-{round}", Stopwatch.GetTimestamp());
            await app.Client.PutStreamAsync(name, Spec(name), cancellationToken: cancellationToken);
            await app.FinishAsync(name, changes.Events, cancellationToken);
            Rate("backlog_per_s", Stopwatch.GetElapsedTime(began).TotalSeconds);
            var file = Path.Combine(folder.Path, $"{name}.parquet");
            await app.SaveAsync(name, file, cancellationToken);
            EnsureEqual(changes, file);
            if (round < rounds) await app.Client.DeleteStreamAsync(name, cancellationToken);
        }

        await MeasureUpdatesAsync(app, changes, samples, cancellationToken);
        var (figures, table) = (new Figures(), new MarkdownTable($"{Figures.Readable(changes.Orders)} orders", "median"));
        foreach (var (key, value) in samples.Medians)
        {
            figures.Add(key, value);
            table.Row(key, Figures.Readable(value));
        }

        table.WriteTo(run.Output);
        return figures;

        void Rate(string key, double seconds)
        {
            samples.Add(key, changes.Events / seconds);
            Console.Error.WriteLine($"{key}: {Figures.Number(seconds)} s");
        }
    }

    private static byte[] Spec(string dataset) => Encoding.UTF8.GetBytes($$"""
        { "hub": "bids", "format": "debezium", "primaryKey": ["id"], "from": "earliest",
          "columns": { "id": "BIGINT", "customer": "BIGINT", "amount": "BIGINT" },
          "join": { "customers": { "hub": "auctions", "format": "debezium", "primaryKey": ["id"],
                                   "columns": { "id": "BIGINT", "region": "BIGINT" } } },
          "query": "{{Sql.Replace("orders", "bids", StringComparison.Ordinal)}}",
          "sinks": [{ "dataset": "{{dataset}}", "key": ["region"] }, { "hub": "totals" }] }
        """);

    // From sending an update to receiving its result from the last of the sinks.
    private static async Task MeasureUpdatesAsync(ServedApp app, TableChanges changes, Samples samples, CancellationToken cancellationToken)
    {
        await using var producer = new EventHubProducerClient(app.ConnectionString, "bids");
        await using var consumer =
            new EventHubConsumerClient(EventHubConsumerClient.DefaultConsumerGroupName, app.ConnectionString, "totals");
        var partitions = await consumer.GetPartitionIdsAsync(cancellationToken);
        for (var update = 1; update <= Updates; update++)
        {
            // Results are emitted at most once a second.
            await Task.Delay(TimeSpan.FromSeconds(5), cancellationToken);
            var before = await SentAsync();
            var began = Stopwatch.GetTimestamp();
            var body = $$$"""{"op":"u","after":{"id":{{{changes.Orders / 2}}},"customer":1,"amount":{{{update}}}000}}""";
            await producer.SendAsync([new EventData(body)], cancellationToken);
            while (await SentAsync() == before) await Task.Delay(10, cancellationToken);
            samples.Add("update_ms", Stopwatch.GetElapsedTime(began).TotalMilliseconds);
            Console.Error.WriteLine($"update: {Figures.Number(Stopwatch.GetElapsedTime(began).TotalSeconds)} s");
        }

        async Task<long> SentAsync() =>
            (await Task.WhenAll(partitions.Select(id => consumer.GetPartitionPropertiesAsync(id, cancellationToken))))
            .Sum(partition => partition.LastEnqueuedSequenceNumber);
    }

    private static void EnsureEqual(TableChanges changes, string parquet)
    {
        using var connection = new DuckDBConnection("DataSource=:memory:");
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = $"SELECT region, n, amount::BIGINT FROM '{parquet}'";
        using var reader = command.ExecuteReader();
        var totals = new (long Count, long Amount)[changes.Totals.Length];
        while (reader.Read()) totals[reader.GetInt64(0)] = (reader.GetInt64(1), reader.GetInt64(2));
        if (!totals.SequenceEqual(changes.Totals))
            throw new BenchmarkException($"{parquet} does not have the totals of the final tables.");
    }
}
