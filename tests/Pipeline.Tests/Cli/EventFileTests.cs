using System.Text;
using System.Text.Json;
using Pipeline.Embedded.Cli;
using Pipeline.Embedded.Cli.Sending;
using Pipeline.Streams;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Cli;

/// <summary>The events that <c>send</c> makes of a file, given who reads the hub.</summary>
public sealed class EventFileTests : IDisposable
{
    private const string Columns = """ "columns": { "payer": "VARCHAR", "payee": "VARCHAR", "amount": "DOUBLE" } """;
    private const string Csv = $""" "format": "csv", {Columns} """;
    private const string Deep = """ "columns": { "n": { "type": "BIGINT", "path": "$.a.n" } } """;
    private const string Timed = """ "format": "csv", "columns": { "n": "BIGINT", "at": "TIMESTAMP" } """;

    private static readonly DateTimeOffset s_ten = new(2026, 1, 31, 10, 0, 0, TimeSpan.Zero);

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("f.csv", "payer,payee,amount\r\na,shop,5.5\r\nb,shop,7.5\r\n")]
    [InlineData("f.csv", "payee,Payer,amount\nshop,a,5.5\nshop,b,7.5\n")]
    [InlineData("f.csv", "Payments\n\npayer;payee;amount;note\na;shop;5,5;x\n\nb;shop;7,5;y")]
    [InlineData("f.csv", "payer, payee, amount\na, shop, 5.5\nb, shop, 7.5\n")]
    [InlineData("f.csv", "a,shop,5.5\nb,shop,7.5\n")]
    [InlineData("f.txt", "payer\tpayee\tamount\na\tshop\t5.5\nb\tshop\t7.5\n")]
    [InlineData("f.log", """{"amount": 5.5, "payee": "shop", "payer": "a"} {"payer": "b", "payee": "shop", "amount": 7.5}""")]
    public async Task File_ForACsvSource_IsWrittenInItsOrder(string name, string text) =>
        Assert.Equal(["a,shop,5.5", "b,shop,7.5"], await BodiesAsync(name, text, Csv));

    [Theory]
    [InlineData("f.jsonl", "{\"n\": 1, \"x\": [\"}\\\"\"]}\r\n\r\n{\"n\": \"2\"}")]
    [InlineData("f.json", "[\n{\"n\": 1, \"x\": [\"}\\\"\"]},\n{\"n\": \"2\"}\n]\n")]
    [InlineData("f.json", "{\"data\": [{\"n\": 1, \"x\": [\"}\\\"\"]}, {\"n\": \"2\"}]}")]
    public async Task Json_ForAJsonSource_StaysAsWritten(string name, string text) => Assert.Equal(
        ["""{"n": 1, "x": ["}\""]}""", """{"n": "2"}"""], await BodiesAsync(name, text, """ "columns": { "n": "BIGINT" } """));

    [Fact]
    public async Task Json_ThatOnlyAnUploadReads_IsWrittenAnew() => Assert.Equal(
        ["""{"day":"2026-01-31"}""", """{"day":"2026-02-01"}"""],
        await BodiesAsync("f.jsonl", """{"day": "2026-01-31"} {"day": "01.02.2026",}""", """ "columns": { "day": "DATE" } """));

    [Theory]
    [InlineData(Columns, "amount,payer,payee\n5.5,007,\n", """{"amount":5.5,"payer":"007","payee":null}""")]
    [InlineData(Csv, "amount,payer,payee\n1.5,\"a, \"\"b\"\"\n\",\"\"\n", "\"a, \"\"b\"\"\n\",\"\",1.5")]
    [InlineData(Csv, "payer,amount\na,1.5\n", "a,,1.5")]
    [InlineData($$""" "format": { "csv": { "header": true, "delimiter": "|" } }, {{Columns}} """,
        "amount,payer,payee\n1.5,a,b\n", "amount|payer|payee\n1.5|a|b")]
    [InlineData($$""" "format": { "csv": { "header": true } }, {{Columns}} """, "payer,payee,amount\na,b,1\n", "payer,payee,amount\na,b,1")]
    [InlineData(Csv, "amount,payer,payee\n-inf,a,b\n", "a,b,-Infinity")]
    [InlineData(Timed, "at,n\n31.01.2026 10:00,1\n", "1,2026-01-31 10:00:00")]
    [InlineData(Timed, "at,n\n1769853600000,1\n", "1,1769853600000")]
    [InlineData(Timed, "n,at\n1,46053\n", "1,2026-01-31 00:00:00")]
    [InlineData(""" "format": "csv", "columns": { "n": "BIGINT", "d": "DECIMAL(38,2)" } """,
        "d,n\n12345678901234567890123.45,1\n", "1,12345678901234567890123.45")]
    public async Task Row_OfCsv_MeansWhatAnUploadReads(string source, string text, string expected) =>
        Assert.Equal([expected], await BodiesAsync("f.csv", text, source));

    [Theory]
    [InlineData("f.csv", "payer,payee,amount\nMüller,x,1.5\nMöller,x,2.5\n", Csv)]
    [InlineData("f.jsonl", "{\"payer\": \"Müller\"}\n{\"payer\": \"Möller\"}\n", Columns)]
    public async Task File_InWindows1252_KeepsItsNames(string name, string text, string source)
    {
        await File.WriteAllBytesAsync(_folder[name], Encoding.Latin1.GetBytes(text));

        Assert.Equal(["Müller", "Möller"], (await ReadAsync(Options(name) with { Key = "payer" }, source)).Select(one => one.Key));
    }

    [Theory]
    [InlineData("f.csv", "payer,payee,amount\na,b,1\na,b,much\n", Csv, "line 3 has 'much' in column 'amount'")]
    [InlineData("f.csv", "payer,payee,sum\na,b,1\n", Csv, "lacks 'amount' of the source 's', and has 'sum'")]
    [InlineData("f.csv", "payer,payee,amount\na,b\na,b,1\n", Csv, "--keep incomplete")]
    [InlineData("f.csv", "n,at\n1,1769853600000\n2,1769853600\n", Timed, "earlier ones are milliseconds")]
    [InlineData("f.csv", "n,at\n1,01/02/2026\n", Timed, "--date-order")]
    [InlineData("f.jsonl", "{\"amount\": 1}\n{\"amount\": \"much\"}", Columns, "line 2 has 'much' in column 'amount'")]
    [InlineData("f.jsonl", "{\"a\": {\"n\": 1}}\n{\"a\": {\"n\": true}}", Deep, "line 2 of f.jsonl: the source 's' cannot read it")]
    [InlineData("f.jsonl", "{\"amount\": 1}\n{\"amount\": 1 2}", Columns, "Malformed JSON in line 2")]
    [InlineData("f.jsonl", "{\"amount\": 1}\n{\"amount\":", Columns, "It ends in line 2")]
    [InlineData("f.jsonl", "{\"payer\": \"a\", \"payee\": \"b\", \"amout\": 1}", Columns, "lacks 'amount'")]
    [InlineData("f.jsonl", "{\"x\": 1}", Columns, "lacks 'payer', 'payee', 'amount'")]
    [InlineData("f.jsonl", "{\"amount\": 1}", $"""{Columns}, "primaryKey": ["payer"]""", "no value for 'payer'")]
    public async Task File_ThatTheSourceWouldNotRead_IsRefused(string name, string text, string source, string message)
    {
        var e = await Assert.ThrowsAsync<CliException>(() => BodiesAsync(name, text, source));

        Assert.Contains(message, e.Message, StringComparison.Ordinal);
        Assert.Equal(ExitCode.InvalidInput, e.Fault.ExitCode);
    }

    [Fact]
    public async Task Sources_InTwoFormats_AreRefused() => Assert.Contains(
        "reads JSON, but the source 's' reads CSV as 'payer,payee,amount'",
        (await Assert.ThrowsAsync<CliException>(() => BodiesAsync("f.jsonl", "{}", Columns, Csv))).Message);

    [Fact]
    public async Task Csv_ThatStopsBeingPlainAfterItsSample_HasEachRowOnce()
    {
        var rows = string.Concat(Enumerable.Repeat("anna,shop,1.5\n", 90_000));

        var bodies = await BodiesAsync("f.csv", $"payer,payee,amount\n{rows} ben ,shop,2.5\n{rows}", Csv);

        Assert.Equal((180_001, "ben,shop,2.5"), (bodies.Count, bodies[90_000]));
    }

    [Theory]
    [InlineData("partitionKey", "f.jsonl", """{"a": "x\u0079", "b": 7.0} {"b": "8"}""", "")]
    [InlineData("primaryKey", "f.jsonl", """{"a": "xy", "b": 7} {"a": "", "b": 8}""", "")]
    [InlineData("partitionKey", "f.csv", "a,b\nxy,7\n,8\n", """ "format": "csv", """)]
    [InlineData("primaryKey", "f.jsonl", """{"op": "c", "after": {"a": "xy", "b": 7}} {"op": "d", "before": {"a": "", "b": 8}}""",
        """ "format": "debezium", """)]
    public async Task DeclaredKey_IsThatOfAPost(string kind, string name, string text, string format)
    {
        await File.WriteAllTextAsync(_folder[name], text);

        var events = await ReadAsync(
            Options(name), $$"""{{format}} "columns": { "a": "VARCHAR", "b": "BIGINT" }, "{{kind}}": ["b", "a"]""");

        Assert.Equal(["xy|7", "|8"], events.Select(one => one.Key));
    }

    [Fact]
    public void Keys_ThatWouldSplitADeclaredOne_AreRefused()
    {
        string[] sources = [$"""{Columns}, "primaryKey": ["payer"]""", $"""{Columns}, "partitionKey": ["payee"]"""];

        Assert.Equal("b", Readers(sources[0]).ChooseKey("payee")!.Of(JsonElement.Parse("""{"payer": "a", "payee": "b"}"""), 1));
        Assert.Contains("Remove --partition-key", Assert.Throws<CliException>(() => Readers(sources[1]).ChooseKey("payer")).Message);
        Assert.Contains("could lose their order", Assert.Throws<CliException>(() => Readers(sources).ChooseKey(null)).Message);
        var common = Readers(sources[0], $"""{Columns}, "primaryKey": ["payee"]""").ChooseKey(null);
        Assert.Equal("", common!.Of(JsonElement.Parse("""{"payer": "a", "payee": "b"}"""), 1));
    }

    [Fact]
    public async Task Json_WithoutASource_IsSentAsItIsWithKeyAndTime()
    {
        string[] lines = ["""{"a": 1, "user": {"id": 5}, "at": "2026-01-31T10:00:00Z"}""", """{"at":1769853600000}"""];
        await File.WriteAllTextAsync(_folder["f.jsonl"], string.Join("\n\n", lines));

        var events = await ReadAsync(Options("f.jsonl") with { Key = "user.id", Time = "at" });

        Assert.Equal(lines, events.Select(Text));
        Assert.Equal([("5", s_ten), (null, s_ten)], events.Select(one => (one.Key, one.Time!.Value)));
    }

    [Fact]
    public async Task Csv_WithoutASource_IsRecordsBelowAHeader()
    {
        await File.WriteAllTextAsync(_folder["f.csv"], "id,name,at\n1,\"a, \"\"b\"\"\",2026-01-31\n2,\"two\nlines\",2026-02-01\n");

        var events = await ReadAsync(Options("f.csv") with { Key = "name", Time = "at" });

        Assert.Equal(["1,\"a, \"\"b\"\"\",2026-01-31", "2,\"two\nlines\",2026-02-01"], events.Select(Text));
        Assert.Equal([("a, \"b\"", 31), ("two\nlines", 1)], events.Select(one => (one.Key, one.Time!.Value.Day)));
    }

    [Theory]
    [InlineData(',')]
    [InlineData(';')]
    public async Task Csv_WithInchMarks_HasARecordEach(char separator)
    {
        var text = "name,id\nframe 7\" oak,1\nlamp,2\npipe 12\",3\n5\",\"4\n5\"\n".Replace(',', separator);
        await File.WriteAllTextAsync(_folder["f.csv"], text);

        Assert.Equal(["1", "2", "3", "4\n5"], (await ReadAsync(Options("f.csv") with { Key = "id" })).Select(one => one.Key));
    }

    [Theory]
    [InlineData("f.jsonl", "{\"a\":1}", "Event 1 of f.jsonl has no 'at'")]
    [InlineData("f.jsonl", "{\"at\":1} {\"at\":\"yesterday\"}", "Event 2 of f.jsonl has 'yesterday' as its 'at', which is not a time")]
    [InlineData("f.csv", "x,b\n1,2", "no column 'at'. Known: b, x.")]
    public async Task Replay_OfAFileThatLacksATime_IsRefusedAtOnce(string name, string text, string message)
    {
        await File.WriteAllTextAsync(_folder[name], text);
        using var file = new EventFile(Options(name) with { Time = "at" }, Readers());

        Assert.Contains(message, (await Assert.ThrowsAsync<CliException>(() => file.ReadAsync(default))).Message);
    }

    [Fact]
    public async Task Count_LeavesTheRestOfAFileUnread()
    {
        await File.WriteAllTextAsync(_folder["f.jsonl"], "{\"amount\": 1}\n{\"amount\": \"much\"}");

        Assert.Single(await ReadAsync(Options("f.jsonl") with { Count = 1 }, Columns));
    }

    [Fact]
    public async Task Query_OverParquet_GivesAnObjectARow()
    {
        const string Rows = "SELECT 'JFK' AS origin, i AS delay, TIMESTAMP '2026-01-31 10:00:00' AS date FROM range(3) t(i)";
        const string Query = "SELECT origin, delay, date + to_minutes(delay) AS arrived FROM input WHERE delay > 0 ORDER BY delay DESC";
        using (var duck = new DuckDb()) duck.Write(Rows, _folder["f.parquet"]);

        var events = await ReadAsync(Options("f.parquet") with { Query = Query, Key = "origin", Time = "arrived" });

        Assert.Equal(
            [
                """{"origin":"JFK","delay":2,"arrived":"2026-01-31 10:02:00"}""",
                """{"origin":"JFK","delay":1,"arrived":"2026-01-31 10:01:00"}""",
            ],
            events.Select(Text));
        Assert.Equal(("JFK", s_ten.AddMinutes(2)), (events[0].Key, events[0].Time));
    }

    [Fact]
    public async Task Query_ThatIsWrongOrOverTooDeepAFile_SaysWhy()
    {
        await File.WriteAllTextAsync(_folder["a.csv"], "x\n1\n");
        await File.WriteAllTextAsync(_folder["a.json"], Nested.Objects(30_000));

        Assert.Contains("Cannot read a.csv: Binder Error", await ErrorAsync("a.csv"));
        Assert.Contains(Nested.Error, await ErrorAsync("a.json"));

        async Task<string> ErrorAsync(string name) =>
            (await Assert.ThrowsAsync<CliException>(() => ReadAsync(Options(name) with { Query = "SELECT y FROM input" }))).Message;
    }

    [Fact]
    public async Task Pipe_GivesEachRecordItsKey_AndRefusesAHeaderOrAnotherEncoding()
    {
        var events = await PipeAsync("[{\"payer\":\"a\"},{\"payer\":\"b\"}]\nnot json\n", $"""{Columns}, "partitionKey": ["payer"]""");

        Assert.Equal(["a", "b", null], events.Select(one => one.Key));
        Assert.Contains("is a header", (await Assert.ThrowsAsync<CliException>(() => PipeAsync("payee,payer,amount\n", Csv))).Message);
        Assert.Contains("not UTF-8", (await Assert.ThrowsAsync<CliException>(() => PipeAsync("Müller,a,1\n", Csv))).Message);

        static async Task<List<EventToSend>> PipeAsync(string text, string source)
        {
            var readers = Readers(source);
            var fields = new EventFields(readers.ChooseKey(null), null, readers.Format!, readers.Fields);
            return await RawEvents.ReadAsync(new MemoryStream(Encoding.Latin1.GetBytes(text)), "f", readers, fields, default).ToListAsync();
        }
    }

    private static string Text(EventToSend one) => Encoding.UTF8.GetString(one.Body.Span);

    private static HubReaders Readers(params string[] sources) =>
        new(sources.Select(fields => new HubSourceView("source", "s", JsonElement.Parse($$"""{ "hub": "h", {{fields}} }"""))));

    private static async Task<List<EventToSend>> ReadAsync(EventFileOptions options, params string[] sources)
    {
        using var file = new EventFile(options, Readers(sources));
        await file.ReadAsync(default);
        return [.. file.Events];
    }

    private EventFileOptions Options(string name) => new(name, [_folder[name]]);

    private async Task<List<string>> BodiesAsync(string name, string text, params string[] sources)
    {
        await File.WriteAllTextAsync(_folder[name], text);
        return (await ReadAsync(Options(name), sources)).ConvertAll(Text);
    }
}
