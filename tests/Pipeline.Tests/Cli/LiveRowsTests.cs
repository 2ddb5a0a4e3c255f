using System.Text.Json;
using Pipeline.Embedded.Cli;
using Pipeline.Embedded.Cli.Uploads;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Cli;

/// <summary>What <c>query</c> shows of events as they come.</summary>
public sealed class LiveRowsTests : IAsyncLifetime
{
    private const string Query = "select * from stream('trades') limit 3";
    private const string Columns = """ "columns":[{"name":"symbol","type":"VARCHAR"},{"name":"price","type":"DOUBLE"}] """;

    private readonly TemporaryFolder _folder = new();
    private FakeApp _app = null!;

    public async ValueTask InitializeAsync() => _app = (await FakeApp.StartAsync())
        .On("POST /api/streams/query?top=10000", """{"columns":[],"rows":[],"rowCount":0,"files":[],"continuationToken":"one"}""")
        .On("POST /api/streams/query?top=10000", $$"""{ {{Columns}},"rows":[["ABC",1.5]],"rowCount":1,"files":[],"continuationToken":"two"}""")
        .On("POST /api/streams/query?top=10000", $$"""{ {{Columns}},"rows":[["a, b",null],["C",123.25]],"rowCount":2,"files":[]}""");

    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();
        _folder.Dispose();
    }

    [Theory]
    [InlineData("table", "symbol  price\nABC       1.5\na, b     null\nC       123.25\n")]
    [InlineData("csv", "symbol,price\r\nABC,1.5\r\n\"a, b\",\r\nC,123.25\r\n")]
    [InlineData("jsonl", "{\"symbol\":\"ABC\",\"price\":1.5}\n{\"symbol\":\"a, b\",\"price\":null}\n{\"symbol\":\"C\",\"price\":123.25}\n")]
    public async Task Pages_OneAfterTheOther_AreOneResult(string format, string expected)
    {
        var run = await RunAsync("query", Query, "-o", format);

        Assert.Equal((0, expected), (run.ExitCode, run.Out));
        Assert.Equal("No rows in the last minute. Waiting for events; Ctrl-C stops.", Assert.Single(run.ErrorLines));
        Assert.Equal([null, "one", "two"], _app.Requests.Select(r => Read(r.Body).TryGetProperty("continuationToken", out var token) ? token.GetString() : null));
    }

    [Fact]
    public async Task Top_EndsTheQuery_AndSaveWritesAFile()
    {
        var run = await RunAsync("query", Query, "--top", "2", "--save", "live.json");

        Assert.Equal(0, run.ExitCode);
        Assert.Equal(2, Read(await File.ReadAllTextAsync(_folder["live.json"])).GetProperty("rowCount").GetInt64());
    }

    [Fact]
    public async Task Query_WithoutAnAppThatRuns_SaysHowToStartOne()
    {
        var run = await CliRun.OfAsync("query", Query, "--root", _folder["app"]);

        Assert.Equal(ExitCode.Conflict, run.ExitCode);
        Assert.EndsWith("Start one in another terminal: serve\n", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("explain select 1 as stream", false, true)]
    [InlineData("\uFEFFselect 1 as stream;", false, false)]
    [InlineData("from stream('trades');", true, false)]
    public async Task Queries_ThatSpeakOfStreams_AreLiveIfTheyReadOne(string sql, bool isLive, bool isExplained)
    {
        var spec = await QueryFile.ToSpecAsync(sql, "query", [], _folder.Path, CopyOwner.Local, CancellationToken.None);

        Assert.Equal((isLive, isExplained), (spec.IsLive, spec.IsExplained));
    }

    private static JsonElement Read(string json) => JsonElement.Parse(json);

    private Task<CliRun> RunAsync(params string[] args) => CliRun.OfAsync(environment => environment with { WorkingFolder = _folder.Path }, [.. args, "--url", _app.Url]);
}
