using System.Text.Json;
using Pipeline.Storage;
using Pipeline.Streams;
using Pipeline.Tests.Storage;
using Pipeline.Tests.Streams.Changing;

namespace Pipeline.Tests.Streams.Sinks;

public sealed class UpsertSinkTests : IDisposable
{
    private readonly DatasetBed _bed = new();
    private readonly Outputs _outputs = new();
    private readonly List<SpecFault> _faults = [];

    public void Dispose()
    {
        _outputs.Dispose();
        _bed.Dispose();
    }

    [Fact]
    public async Task Publish_RowsOfKnownKeys_ReplacesThemOnce()
    {
        await using var sink = Sink("""{ "dataset": "bars", "key": ["symbol"] }""")!;
        var (first, second, third) = (_outputs.Rows(10, 3), _outputs.Rows(20, 4), _outputs.Rows(30, 1));

        await sink.PublishAsync([first], null, new OpenFence(), default);
        await sink.PublishAsync([first, second, third], null, new OpenFence(), default);
        await sink.PublishAsync([first, second], null, new OpenFence(), default);

        Assert.Equal(["S0 30.0", "S1 21.0", "S2 22.0", "S3 23.0"], await RowsAsync());
    }

    [Fact]
    public async Task Publish_WhileAnotherHostInsertsTheSameKey_LeavesOneRow()
    {
        using var other = new DatasetBed(shared: _bed.Folder);
        await using var mine = Sink("""{ "dataset": "bars", "key": ["symbol"] }""")!;
        await using var theirs = Sink("""{ "dataset": "bars", "key": ["symbol"] }""", other)!;
        var output = _outputs.Rows(20, 2);
        _bed.Store.Before = call => call.Path.EndsWith(".parquet", StringComparison.Ordinal) && call.IsChange
            ? theirs.PublishAsync(output with { Origin = output.Origin with { Partition = 7 } }, new OpenFence(), default)
            : Task.CompletedTask;

        await mine.PublishAsync(_outputs.Rows(10, 1), new OpenFence(), default);

        Assert.Equal(["S0 10.0", "S1 21.0"], await RowsAsync());
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Stream_OfAChangingTable_KeepsTheDatasetEqualToIt()
    {
        await using var table = new TableBed();
        var random = new Random(37);
        await table.PutAsync(TableBed.Debezium + """, "primaryKey": ["id"] """, "select id, shop, qty from events",
            """{ "dataset": "copy", "key": ["id"] }""");

        for (var round = 0; round < 4; round++)
        {
            for (var i = 0; i < 30; i++) table.Change(random, isDebezium: true);
            await table.DeliverAsync();
        }

        await table.FlushAsync();
        const string Row = "concat_ws(' ', id, shop, qty)";
        Assert.Equal(table.Batch($"select {Row} from events").Select(row => row.Trim('[', '"', ']')).Order(StringComparer.Ordinal),
            (await DatasetFetcher.ReadAsync(table.Bed.Store, "copy", Row)).Order(StringComparer.Ordinal));
    }

    [Theory]
    [InlineData("""{ "dataset": "bars" }""", 11, ErrorCodes.UniqueViolation)]
    [InlineData("""{ "dataset": "bars", "key": ["symbol"] }""", 20, ErrorCodes.CheckViolation)]
    public async Task Publish_ToATableWithRules_WritesItsDefaultsAndKeepsToThem(string spec, int commit, string code)
    {
        var definition = new TableDefinition(
            [new("source", "VARCHAR", IsNotNull: true, Default: "'hub'")],
            new([new("one_each", ["symbol"], IsPrimary: false)], [new("cheap", ["vwap"], "vwap < 20")]));
        var create = new TableChange("CREATE TABLE") { Columns = [.. Outputs.Columns, new("source", "VARCHAR")], Definition = definition };
        await _bed.Tables.CommitAsync("bars", _ => create, default);
        await using var sink = Sink(spec)!;
        await sink.PublishAsync(_outputs.Rows(10, 2), new OpenFence(), default);

        var error = await Record.ExceptionAsync(() => sink.PublishAsync(_outputs.Rows(commit, 1), new OpenFence(), default));

        Assert.Equal(code, ErrorCodes.Of(error));
        Assert.Equal(["hub10.0", "hub11.0"], (await _bed.RowsAsync("bars", "source || vwap")).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Read_AnUnknownKey_IsRefused()
    {
        Assert.Null(Sink("""{ "dataset": "bars", "key": ["symbl"] }"""));
        Assert.Contains("no column 'symbl'", Assert.Single(_faults).Detail, StringComparison.Ordinal);
    }

    private IStreamSink? Sink(string json, DatasetBed? bed = null) => new DatasetSinkKind((bed ?? _bed).Sinks()).Read(
        SpecReader.Open(JsonElement.Parse(json), _faults), new StreamSinkContext("vwap", "trades", 0, false, Outputs.Columns));

    private async Task<IEnumerable<string>> RowsAsync() =>
        (await _bed.RowsAsync("bars", "symbol || ' ' || vwap")).Order(StringComparer.Ordinal);
}
