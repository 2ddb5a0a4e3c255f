using System.Globalization;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Streams.Runtime;

/// <summary>What a test of streams needs: a store, hubs, a sink, a clock, trades, and the answer that a batch query gives over them.</summary>
internal sealed class StreamBed : IDisposable
{
    public const string Columns = """ "columns": { "id": "BIGINT", "symbol": "VARCHAR", "price": "DECIMAL(10,2)", "time": "TIMESTAMP" }, "eventTime": "time" """;

    /// <summary>Trades of each symbol by the minute, and the batch query for the same.</summary>
    public const string Bars = "select symbol, window_start, count(*) as n from trades group by symbol, tumble(time, interval '1 minute')";
    public const string BatchBars = "select symbol, time_bucket(interval '1 minute', time) as w, count(*) as n from trades where symbol <> 'flush' group by all";

    /// <summary>Each symbol's trades come through one partition.</summary>
    public const string Local = """ "partitionKey": ["symbol"] """;

    private static readonly DateTimeOffset s_start = new(2026, 1, 31, 12, 0, 0, TimeSpan.Zero);

    private readonly TemporaryFolder _folder = new();
    private readonly List<string> _rows = [];
    private readonly ExpiringLeases? _leases;

    /// <param name="partitions">How many partitions each hub has.</param>
    /// <param name="hasLeases">Whether hosts own partitions by leases, as on Azure.</param>
    public StreamBed(int partitions = 1, bool hasLeases = false)
    {
        Time = new FakeTimeProvider(s_start);
        Store = new StorageClient(new DirectoryObjectStore(_folder.Path, Time));
        Hubs = new FakeHubs(Time, partitions);
        _leases = hasLeases ? new ExpiringLeases(Time) : null;
    }

    /// <summary>Where the store keeps its objects.</summary>
    public string Folder => _folder.Path;

    public FakeTimeProvider Time { get; }

    public StorageClient Store { get; }

    public FakeHubs Hubs { get; }

    public RecordingSinkKind Sink { get; } = new();

    public FakeScorers Models { get; } = new();

    /// <summary>A host.</summary>
    /// <param name="gathers">Whether datasets are committed every ten seconds, and not with each output.</param>
    /// <param name="heldResults">How many bytes of results its states hold themselves; null for as many as usual.</param>
    /// <param name="configure">Adds or replaces services.</param>
    public StreamHost Host(bool gathers = false, int? heldResults = null, Action<IServiceCollection>? configure = null) =>
        new(Store, Hubs, Sink, Models, Time, gathers, heldResults, services =>
        {
            _leases?.AddInstance(services);
            configure?.Invoke(services);
        });

    public static string Spec(string query, string more = "") =>
        $$"""{ "hub": "trades", {{Columns}}, "from": "earliest", "query": {{JsonSerializer.Serialize(query)}}, "sinks": [ { "record": "all" } ] {{(more.Length > 0 ? "," + more : "")}} }""";

    /// <summary>Appends a trade to the log, and to the rows that the batch query sees.</summary>
    public void Trade(int partition, long id, string symbol, decimal price, double second, string hub = "trades")
    {
        var time = s_start.AddSeconds(second).ToString("yyyy-MM-dd HH:mm:ss.ffffff", CultureInfo.InvariantCulture);
        Hubs.Append(hub, partition, string.Create(CultureInfo.InvariantCulture, $$"""{"id":{{id}},"symbol":"{{symbol}}","price":{{price}},"time":"{{time}}Z"}"""));
        _rows.Add(string.Create(CultureInfo.InvariantCulture, $"({id}, '{symbol}', {price}::DECIMAL(10,2), TIMESTAMP '{time}', {partition})"));
    }

    /// <summary>Random trades, a little out of order, of a few symbols; each symbol in one partition.</summary>
    public void Trades(Random random, int count, double seconds = 600)
    {
        for (var i = 0; i < count; i++)
        {
            var symbol = random.Next(7);
            Trade(symbol % Hubs.Partitions, i, $"S{symbol}", random.Next(1, 10_000) / 100m, Math.Max(0, seconds * i / count - random.NextDouble() * 4));
        }
    }

    /// <summary>Trades that close all windows before them.</summary>
    public void Flush(double second = 50_000)
    {
        for (var partition = 0; partition < Hubs.Partitions; partition++)
            Trade(partition, -1, "flush", 1, second);
    }

    /// <summary>What a batch query gives over the table <c>trades</c> (with its <c>partition</c>), as the sink shows rows.</summary>
    public IReadOnlyList<string> Batch(string query)
    {
        using var duck = new DuckDb();
        duck.Run($"CREATE TABLE trades AS SELECT * FROM (VALUES {string.Join(", ", _rows)}) t(id, symbol, price, \"time\", \"partition\")");
        return Rows(duck, query);
    }

    /// <summary>The rows of a query, as the sink shows them.</summary>
    public static IReadOnlyList<string> Rows(DuckDb duck, string query)
    {
        var columns = duck.Rows($"DESCRIBE {query}").Count;
        var names = string.Join(", ", Enumerable.Range(0, columns).Select(i => $"c{i}"));
        return [.. duck.Rows($"SELECT CAST(json_array({names}) AS VARCHAR) FROM ({query}) r({names})").Select(r => (string)r[0]!).Order(StringComparer.Ordinal)];
    }

    /// <summary>Lets time pass until totals that have changed last are given, though no event comes: that takes a second or two.</summary>
    public async Task GiveTotalsAsync(StreamHost host, int[] shuffled)
    {
        for (var second = 0; second < 3; second++)
        {
            Time.Advance(TimeSpan.FromSeconds(1));
            await host.TickAsync();
            await host.ShuffleAsync(shuffled);
        }
    }

    /// <summary>Writes or replaces a dataset with the rows of a query.</summary>
    public async Task WriteDatasetAsync(string name, string query)
    {
        using var folder = new TemporaryFolder();
        using var duck = new DuckDb();
        duck.Write(query, folder["rows.parquet"]);
        await using var content = File.OpenRead(folder["rows.parquet"]);
        await Store.WriteAsync("datasets", $"{name}/{name}.parquet", content, WriteCondition.None, default);
    }

    public async Task<List<string>> ListAsync(string container) => await Store.ListAsync(container, "", default).Select(f => f.Path).ToListAsync();

    public async Task<string> ReadAsync(string container, string path) => Encoding.UTF8.GetString(await Store.ReadAllAsync(container, path, default));

    public void Dispose()
    {
        _leases?.Dispose();
        _folder.Dispose();
    }
}
