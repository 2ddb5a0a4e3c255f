using System.Diagnostics;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Pipeline.Benchmarks.Measuring;
using Pipeline.Client;
using Pipeline.Embedded.EventHubs;
using Pipeline.EndToEnd.Faults;

namespace Pipeline.Benchmarks.Backlog;

/// <summary><c>pipeline serve</c> in its own process, with the hubs <c>bids</c> and <c>auctions</c>.</summary>
internal sealed partial class ServedApp(string root, HostProcess process, Uri address, string key) : IAsyncDisposable
{
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>The connection string of its hubs.</summary>
    public string ConnectionString => EventHubsKey.ConnectionString(
        int.Parse(AmqpPort().Match(process.Said).Groups[1].ValueSpan, provider: null), EventHubsKey.LoadOrCreate(root));

    /// <summary>The processor time that it has used.</summary>
    public double ProcessorSeconds
    {
        get
        {
            using var own = Process.GetProcessById(process.Id);
            return own.TotalProcessorTime.TotalSeconds;
        }
    }

    public int ProcessId => process.Id;

    public PipelineClient Client { get; } = new(address, key);

    private string KafkaAddress => KafkaPort().Match(process.Said).Groups[1].Value;

    /// <summary>Starts an app with hubs of its own, or one that reads those of another app over AMQP, as on Azure.</summary>
    public static async Task<ServedApp> StartAsync(
        string root, ServedApp? hubs, CancellationToken cancellationToken, Dictionary<string, string>? more = null)
    {
        var settings = new Dictionary<string, string>(more ?? []) { ["PipelineHub1"] = "bids", ["PipelineHub2"] = "auctions" };
        if (hubs is null)
        {
            foreach (var hub in (string[])["bids", "auctions", "flights", "pipeline-shuffle"])
                settings[$"Pipeline__EventHubs__Hubs__{hub}__ConsumerGroups"] = "remote";
            settings["Pipeline__EventHubs__Hubs__bids__Partitions"] =
                settings["Pipeline__EventHubs__Hubs__auctions__Partitions"] = Figures.Whole(AuctionEvents.Partitions);
        }
        else
        {
            settings["EventHubsConnection"] = hubs.ConnectionString;
            settings["PipelineKafka__hubs__bootstrapServers"] = hubs.KafkaAddress;
            settings["PipelineKafka__hubs__securityProtocol"] = "SASL_PLAINTEXT";
            settings["PipelineKafka__hubs__saslMechanism"] = "PLAIN";
            settings["PipelineKafka__hubs__saslUsername"] = "$ConnectionString";
            settings["PipelineKafka__hubs__saslPassword"] = hubs.ConnectionString;
            settings["PipelineConsumerGroup"] = "remote";
            settings["AzureFunctionsJobHost__extensions__eventHubs__initialOffsetOptions__type"] = "fromEnd";
        }

        Directory.CreateDirectory(root);
        var process = HostProcess.Start(HostProcess.Command("Pipeline.Embedded", "serve", "--port", "0", "--root", root), root, settings);
        var address = new Uri((await process.HearAsync("Serving ", cancellationToken)).Split(" at ")[^1].Split(' ')[0]);
        using var keys = JsonDocument.Parse(await File.ReadAllTextAsync(Path.Combine(root, "keys.json"), cancellationToken));
        return new ServedApp(root, process, address, keys.RootElement.GetProperty("function").GetString()!);
    }

    /// <summary>A new HTTP client that carries the function key.</summary>
    public HttpClient Connect() => new() { BaseAddress = address, DefaultRequestHeaders = { { "x-functions-key", key } } };

    /// <summary>Sends a table of events to its hub with <c>pipeline send</c>.</summary>
    public Task SendAsync(AuctionEvents events, string table, CancellationToken cancellationToken) =>
        SendAsync(table, Path.Combine(events.Folder, $"{table}.jsonl"), table == "bids" ? "auction" : "id", cancellationToken);

    /// <summary>Sends a file to a hub, partitioned by a field.</summary>
    public Task SendAsync(string hub, string file, string key, CancellationToken cancellationToken) =>
        RunAsync(["send", hub, file, "--partition-key", key], cancellationToken);

    /// <summary>Runs a stream until its dataset has the rows of all events.</summary>
    /// <param name="query">The stream's query.</param>
    /// <param name="events">The events.</param>
    /// <param name="name">The name of the stream and of its dataset.</param>
    /// <param name="path"><c>live</c> to send the events now, <c>kafka</c> to read the hub as a topic.</param>
    /// <param name="cancellationToken">Cancels the run.</param>
    /// <returns>The seconds from applying the spec.</returns>
    public async Task<double> RunAsync(
        AuctionQuery query, AuctionEvents events, string name, string path, CancellationToken cancellationToken)
    {
        var (began, isLive) = (Stopwatch.GetTimestamp(), path == "live");
        var spec = Encoding.UTF8.GetBytes(query.Spec(name, isLive ? "now" : "earliest", readsKafka: path == "kafka"));
        await Client.PutStreamAsync(name, spec, cancellationToken: cancellationToken);
        if (isLive && query.ReadsAuctions)
            await SendAsync(events, "auctions", cancellationToken);
        if (isLive)
            await SendAsync(events, "bids", cancellationToken);
        await FinishAsync(name, query.EventsOf(events), cancellationToken);
        var seconds = Stopwatch.GetElapsedTime(began).TotalSeconds;
        await Client.DeleteStreamAsync(name, cancellationToken);
        return seconds;
    }

    /// <summary>Waits until a stream has read a number of events, and its sinks have their rows.</summary>
    public async Task FinishAsync(string name, long events, CancellationToken cancellationToken)
    {
        while (await Client.GetStreamStateAsync(name, cancellationToken) is var state && state.Counters.Events < events)
        {
            if (state.Alarms is [var alarm, ..])
                throw new BenchmarkException($"Stream {name}: {alarm.Message}");
            await Task.Delay(s_pollInterval, cancellationToken);
        }

        // The end of the input, which Flink sees at the end of its files.
        await Client.FlushStreamAsync(name, cancellationToken);
    }

    /// <summary>Runs a script of SQL statements.</summary>
    public Task SqlAsync(string sql, CancellationToken cancellationToken) => RunAsync(["query", sql], cancellationToken);

    /// <summary>Saves a dataset's rows as a Parquet file.</summary>
    public Task SaveAsync(string dataset, string file, CancellationToken cancellationToken) =>
        RunAsync(["query", $"select * from \"{dataset}\"", "--save", file], cancellationToken);

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await process.DisposeAsync();
    }

    private async Task RunAsync(string[] arguments, CancellationToken cancellationToken)
    {
        await using var command = HostProcess.Start(HostProcess.Command("Pipeline.Embedded", [.. arguments, "--root", root]), root);
        if (await command.Ended.WaitAsync(cancellationToken) != 0)
            throw new BenchmarkException($"pipeline {arguments[0]} failed: {command.Said}");
    }

    [GeneratedRegex(@"sb://localhost:(\d+)")]
    private static partial Regex AmqpPort();

    [GeneratedRegex(@"Kafka clients at (localhost:\d+)")]
    private static partial Regex KafkaPort();
}
