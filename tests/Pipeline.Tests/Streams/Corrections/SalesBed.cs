using System.Globalization;
using System.Text.Json.Nodes;
using Pipeline.Storage;
using Pipeline.Streams;
using Pipeline.Tests.Storage;
using Pipeline.Tests.Streams.Cost;

namespace Pipeline.Tests.Streams.Corrections;

/// <summary>Live views over a source <c>s</c> of sales, beside DuckDB over the same sales.</summary>
internal sealed class SalesBed(int partitions = 1) : IAsyncDisposable
{
    public const string Minutes = "select k, window_start, window_end, sum(v)::bigint as n from s group by k, tumble(time, '1 minute')";

    /// <summary>A row of windows, with its bounds in seconds since the first sale may be.</summary>
    public const string WindowRow = $"concat_ws(' ', k, {Start}, {End}, n)";

    private const string Start = "(epoch(window_start) - epoch(timestamp '2026-01-05'))::bigint";
    private const string End = "(epoch(window_end) - epoch(timestamp '2026-01-05'))::bigint";

    private static readonly DateTime s_start = new(2026, 1, 5);

    private readonly List<string> _rows = [];

    public LiveViewBed Live { get; } = new(partitions);

    public Task DefineSourceAsync(string more = "") => Live.DefineSourceAsync(JsonNode.Parse($$"""
        { "hub": "trades", "columns": { "id": "BIGINT", "k": "VARCHAR", "v": "BIGINT", "time": "TIMESTAMP" }, "eventTime": "time" {{more}} }
        """)!.AsObject());

    public Task DefineViewAsync(string name, string query, string options = "{}") =>
        Live.DefineViewAsync(name, query, JsonNode.Parse(options)!.AsObject());

    /// <summary>Sends a sale, and returns its event.</summary>
    public string Sell(int second, string key = "a", int amount = 1, int partition = 0)
    {
        var time = s_start.AddSeconds(second).ToString("s", CultureInfo.InvariantCulture);
        var sale = $$"""{"id":{{_rows.Count}},"k":"{{key}}","v":{{amount}},"time":"{{time}}"}""";
        _rows.Add($"({_rows.Count}, '{key}', {amount}, timestamp '{time}')");
        Send(sale, partition);
        return sale;
    }

    public void SellAt(params int[] seconds) => Array.ForEach(seconds, second => Sell(second));

    public void Send(string body, int partition = 0) => Live.Bed.Hubs.Append("trades", partition, body);

    /// <summary>Runs FLUSH, and returns why it has failed; null if it has not.</summary>
    public async Task<string?> FlushAsync()
    {
        try
        {
            Assert.Empty(await Live.Host.Get<StreamStatements>().FlushAsync(null, default));
            return null;
        }
        catch (StorageException e)
        {
            return e.Message;
        }
    }

    public async Task<string> WindowsAsync(string view = "v") => string.Join(", ", await Live.ReadAsync(view, WindowRow));

    /// <summary>What DuckDB makes of the sales that were sent.</summary>
    public List<string> Expected(string query, string row)
    {
        using var duck = new DuckDb();
        duck.Run($"create table s as from (values {string.Join(", ", _rows)}) t(id, k, v, time)");
        return [.. duck.Rows($"select {row} from ({query})").Select(one => (string)one[0]!).Order(StringComparer.Ordinal)];
    }

    public ValueTask DisposeAsync() => Live.DisposeAsync();
}
