using Pipeline.Tests.Batch.Statements;
using Pipeline.Tests.Storage.TableFiles;

namespace Pipeline.Tests.Storage;

/// <summary>Delimited text, JSON and Avro behind a connection.</summary>
public sealed class RowFilesTests : IDisposable
{
    private readonly LakeBed _lake = new();

    public void Dispose() => _lake.Dispose();

    [Theory]
    [InlineData("id;v\n1;2,5\n", "id,v\n2,1.250\n", "", "1.25 2.5")]
    [InlineData("id,v\n1,2.5\n", "id;v\n2;1,250\n", "", "Choose one with ?decimal=point or ?decimal=comma.")]
    [InlineData("id;v\n1;2,5\n", "id;v\n2;1,250\n", "?decimal=comma", "1.25 2.5")]
    [InlineData("id,v\n1,13/02/2026\n", "id,v\n2,02/14/2026\n", "", "2026-02-13 2026-02-14")]
    [InlineData("id,v\n1,13/02/2026\n", "id,v\n2,02/03/2026\n", "", "'lake:in/b.csv' cannot be read: Column 'v': '02/03/2026' could be")]
    public async Task File_BesideOneWithOtherSpellings_DecidesForItself(string first, string second, string options, string expected)
    {
        _lake.Write("a.csv", first);
        _lake.Write("b.csv", second);

        Assert.Contains(expected, await _lake.SqlAsync($"select v from 'lake:in{options}'"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task RowOfUnits_ThatMakesNumbersStrings_IsRejected_UnlessTheyAreDeclared()
    {
        _lake.Write("a.csv", "name,weight\n,kg\na,1.5\nb,2\n");

        var rejection = $"{(await _lake.Bed.Activities.PlanBatch(await _lake.Bed.SubmitAsync("from 'lake:in'"), default)).Error}";

        Assert.Contains("Line 2 has text above the numbers or dates of weight", rejection, StringComparison.Ordinal);
        Assert.Contains("kg", await _lake.SqlAsync("select weight from 'lake:in?types=weight=VARCHAR'"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Txt_IsDelimitedText_ButNotBesideCsvFiles()
    {
        _lake.Write("dbo.Orders.txt", "id,name\r\n1,\"5\\\" pipe\"\r\n");
        Assert.Equal("1,5\" pipe", await _lake.SqlAsync("from 'lake:in'"));

        _lake.Write("a.csv", "id,name\n2,b\n");
        Assert.Contains("'lake:in/**/*.csv'", await _lake.Bed.RejectionAsync("from 'lake:in'"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Capture_WithEmptyFiles_HasItsEvents()
    {
        _lake.Write("hub/0/00.avro", AvroFiles.Write(AvroFiles.Capture));
        _lake.Write("hub/0/05.avro", AvroFiles.Write(AvroFiles.Capture, AvroFiles.Event(7, "north", """{"v":"é"}""")));

        Assert.Equal("7,north,é,2026-12-01 13:05:00", await _lake.SqlAsync("""
            select SequenceNumber, Properties['site'].string, decode(Body) ->> 'v', strptime(EnqueuedTimeUtc, '%m/%d/%Y %I:%M:%S %p')
            from 'lake:in'
            """));
    }

    [Fact]
    public async Task Avro_WhoseSchemaHasEvolved_HasAllColumns()
    {
        _lake.Write("a.avro", AvroFiles.Write(AvroFiles.Record(("id", "'int'")), [[1]]));
        _lake.Write("b.avro", AvroFiles.Write(AvroFiles.Record(("note", "'string'"), ("id", "'long'")), [["x", 1L << 40]]));

        Assert.Equal("1,- 1099511627776,x", await _lake.SqlAsync("from 'lake:in'"));
        Assert.Equal("- x", await _lake.SqlAsync("select note from 'lake:in'"));
    }

    [Fact]
    public async Task AzureMonitor_Folders_AreReadAndLoadedWithTheRecordsResourceId()
    {
        const string Day = "resourceId=/SUBSCRIPTIONS/1/VAULTS/A/y=2026/m=12/d=01";
        const string Query = "select resourceId, m, h + 1, minute, microsecond(time), properties.ms, properties.ip, level from";
        const string Rows = "/A,12,10,0,123456,1.0,-,- /A,12,11,0,-,2.5,x,4";
        _lake.Write($"{Day}/h=09/m=00/PT1H.json", """{"time":"2026-12-01T09:00:00.1234567Z","resourceId":"/A","properties":{"ms":1}}""");
        _lake.Write($"{Day}/h=10/m=00/PT1H.json", """{"records":[{"resourceId":"/A","level":4,"properties":{"ms":2.5,"ip":"x"}}]}""");
        _lake.Write($"{Day}/h=11/m=00/PT1H.json", "\uFEFF[]");

        Assert.Equal(Rows, await _lake.SqlAsync($"{Query} 'lake:in'"));
        await _lake.SqlAsync("create table t as from 'lake:in' with no data");
        Assert.Contains("Truncated 1 value in 'time'", await _lake.WarningsAsync("copy into t from 'lake:in'"), StringComparison.Ordinal);
        Assert.Equal(Rows, await _lake.SqlAsync($"{Query} t"));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Json_WithFieldsBeyondTheSample_NamesThemAndTheOptionThatReadsThem()
    {
        var row = $$"""{"p":{"a":1},"text":"{{new string('é', 50_000)}}"}""";
        _lake.Write("a.json", $$$"""[{{{string.Join(',', Enumerable.Repeat(row, 45))}}},{"late":7,"p":{"b":2}}]""");

        Assert.Contains("?types=late=VARCHAR", await _lake.SqlAsync("from 'lake:in?types=p=JSON'"), StringComparison.Ordinal);
        Assert.Equal("45", await _lake.SqlAsync("select count(text) from 'lake:in'"));
        Assert.Equal("46", await _lake.SqlAsync("select count(*) from 'lake:in'"));
        Assert.Contains("?types=p=JSON", await _lake.SqlAsync("select p from 'lake:in'"), StringComparison.Ordinal);
        Assert.Equal("7,2", await _lake.SqlAsync("select sum(late), max(p ->> 'b') from 'lake:in?types=late=INT,p=JSON'"));
    }

    [Fact]
    public async Task Csv_LargerThanTheSampleWithAnInchMark_IsSampledInWholeRows()
    {
        var rows = Enumerable.Repeat($"\"{new string('x', 50_000)}\n{new string('y', 50_000)}\",2\n", 45);
        _lake.Write("a.csv", $"what,n\nframe 7\" oak,1\n{string.Concat(rows)}");

        Assert.Equal("46,91", await _lake.SqlAsync("select count(what), sum(n) from 'lake:in/a.csv'"));
    }

    [Fact]
    public async Task Files_LargerThanTheSample_HaveAllRows()
    {
        var text = new string('x', 100_000);
        _lake.Write("a.avro", AvroFiles.Write("'string'", Enumerable.Repeat<object[]>([text], 45)));
        _lake.Write("a.json", $$"""{"rows":[{{string.Join(',', Enumerable.Repeat($$"""{"value":"{{text}}"}""", 45))}}]}""");

        Assert.Equal("45", await _lake.SqlAsync("select count(value) from 'lake:in/a.avro'"));
        Assert.Equal("45", await _lake.SqlAsync("select count(value) from 'lake:in/a.json'"));
    }
}
