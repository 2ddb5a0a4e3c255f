using System.IO.Compression;
using System.Net;
using System.Text;
using System.Text.Json;
using Npgsql;
using Pipeline.Client;
using Pipeline.EndToEnd.Faults;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.EndToEnd.Gateway;
using Pipeline.Gateway;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Storage;

/// <summary>An app with the same directory as a writable connection <c>lake</c> and a read-only one, <c>shelf</c>.</summary>
public sealed class ConnectedApp : IAsyncLifetime
{
    internal TemporaryFolder Folder { get; } = new();

    public RunningApp App { get; private set; } = null!;

    public async ValueTask InitializeAsync() => App = await RunningApp.StartAsync(settings: new Dictionary<string, string?>
    {
        ["PipelineRegion"] = "westeurope",
        ["PipelineConnections:lake:directory"] = Folder.Path,
        ["PipelineConnections:lake:writable"] = "true",
        ["PipelineConnections:shelf:directory"] = Folder.Path,
    });

    public async ValueTask DisposeAsync()
    {
        await App.DisposeAsync();
        Folder.Dispose();
    }
}

/// <summary>Files behind a connection: what COPY writes is the query's rows, and a CSV file gives its rows or an error.</summary>
[Trait("Tier", "Quick")]
public sealed class ConnectionFileTests(ConnectedApp site, ITestOutputHelper output) : IClassFixture<ConnectedApp>
{
    private const string Policy = """{ "regions": ["westeurope"] }""";

    private RunningApp App => site.App;

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Export_OfRandomQueries_IsReadBackAsTheirRows()
    {
        var random = new Random(Seeds.Next(output));
        await App.ExecuteAsync("""
            create table source partitioned by (part) as select range % 3 as part, range as id, range / 8 as price,
              date '2026-01-01' + (range % 400)::int as day, ['a,b', e'two\nlines', 'say "é"', null][range % 4 + 1] as note
            from range(30000)
            """);
        for (var round = 0; round < 6; round++)
        {
            var file = $"lake:out/rows.{(round % 2 == 0 ? "csv" : "parquet")}";
            var query = $"select id, price, day, note from source where hash(id, {random.Next()}) % {random.Next(1, 50)} = 0 order by id";

            var copied = await App.QueryAsync($$"""
                { "kind": "batch", "name": "export", "query": "copy ({{query}}) to $file", "parameters": { "file": "{{file}}" },
                  "options": { "shufflePartitions": {{random.Next(2, 5)}} } }
                """);

            var rows = await App.QueryAsync($"select count(*) from ({query})");
            Assert.Equal($"{rows[..^1]},{new FileInfo(site.Folder[file[5..]]).Length}]", copied);
            Assert.Equal("[0]", await App.QueryAsync(
                $"with a as ({query}), b as (from '{file}') "
                + "select count(*) from ((from a except all from b) union all (from b except all from a))"));
        }
    }

    [Fact]
    public async Task Csv_WithWhatIsSkipped_WarnsEveryKindOfClient()
    {
        const string Warning = "gaps.csv: Skipped 1 empty row. To keep rows of nulls, use ?keep=empty-rows.";
        const string Sql = "select count(*) from 'lake:gaps.csv'";
        await File.WriteAllTextAsync(site.Folder["gaps.csv"], "n,s\n1,a\n,\n");
        var key = App.Http.DefaultRequestHeaders.GetValues("x-functions-key").Single();
        var query = JsonSerializer.SerializeToUtf8Bytes(new { query = Sql });
        using var client = new PipelineClient(PipelineClient.CreateHttp(App.Http.BaseAddress!, key));
        await using var endpoint = new GatewayServer(new GatewayOptions(new(IPAddress.Loopback, 0), App.Http.BaseAddress!));
        await using var connection = new NpgsqlConnection($"Host=127.0.0.1;Port={endpoint.Address.Port};Username=me;Password={key}");
        var warnings = new List<string>();
        connection.Notice += (_, notice) => warnings.Add(notice.Notice.MessageText);

        warnings.AddRange((await client.QueryAsync(query, top: 1)).Rows!.Warnings!);
        await client.SaveQueryAsync(query, ResultFormat.Csv, Stream.Null, forExcel: false, top: null, warnings.Add, default);
        await connection.OpenAsync();
        await connection.ExecuteAsync(Sql);
        await connection.ExecuteAsync($"create table gaps as {Sql}");

        Assert.Equal([Warning, Warning, Warning, Warning], warnings);
        Assert.Equal("[2]", await App.QueryAsync("select count(*) from 'lake:gaps.csv?keep=empty-rows'"));
    }

    [Fact]
    public async Task Parquet_WithZonedNanoseconds_WarnsWhereTheyAreRead()
    {
        var file = site.Folder["nanos.parquet"];
        using var duck = new DuckDb();
        duck.Write("select 1 as id, timestamp_ns '2026-05-06 07:08:09.123456789' as seen", file);
        // DuckDB writes nanoseconds only as local times.
        var footer = ParquetAnnotations.WithUtcTimestamps(await FooterReader.ReadAsync(file, file, default))!;
        await File.WriteAllBytesAsync(file, [.. (await File.ReadAllBytesAsync(file))[..^footer.Length], .. footer]);
        var key = App.Http.DefaultRequestHeaders.GetValues("x-functions-key").Single();
        using var client = new PipelineClient(PipelineClient.CreateHttp(App.Http.BaseAddress!, key));

        Assert.Contains("microseconds", Assert.Single(await WarningsAsync("seen")), StringComparison.Ordinal);
        Assert.Empty(await WarningsAsync("id"));

        async Task<IReadOnlyList<string>> WarningsAsync(string column)
        {
            var query = JsonSerializer.SerializeToUtf8Bytes(new { query = $"select {column} from 'lake:nanos.parquet'" });
            return (await client.QueryAsync(query, top: 1)).Rows!.Warnings ?? [];
        }
    }

    [Theory]
    [InlineData("copy (select 1) to 'shelf:a.csv'", "PipelineConnections__shelf__writable=true")]
    [InlineData("copy (select 1) to 'a.csv'", "only through a connection")]
    [InlineData("copy (select 1) to 'lake:../a.csv'", "not a valid object name")]
    [InlineData("copy (select 1) to 'lake:a.json'", "TSV or Parquet")]
    [InlineData("copy (select 1) to 'lake:a.csv' (delimiter ';')", "options of COPY")]
    [InlineData("copy (select 1) to 'lake:_policy.json' (format csv)", "Readers would not find")]
    [InlineData("copy (select 1) to 'lake:ruled/a.csv'", "has a policy")]
    [InlineData("copy (delete from t) to 'lake:a.csv'", "Only SELECT")]
    [InlineData("copy (\n  select nothing) to 'lake:a.csv'", "line 2, column 10")]
    [InlineData("copy 'lake:ruled' to 'lake:a.csv'", "the file lake:a.csv")]
    [InlineData("from 'lake:ruled?decimal=point'", "takes no options")]
    [InlineData("from 'lake:ruled/a.csv'", "is inside the table")]
    public async Task Statement_ThatWouldBypassARule_IsRejected(string sql, string reason)
    {
        Write("ruled/_policy.json", Policy);
        Write("ruled/a.csv", "n\n1\n");

        Assert.Contains(reason, await App.QueryAsync(sql));
        Assert.False(File.Exists(site.Folder["a.csv"]));
    }

    [Fact]
    public async Task CsvFolder_WithPartitionsAndDialects_IsOneTable()
    {
        Write("sales/year=2025/a.csv", "zip;amount\n01067;1,5\n");
        Write("sales/year=2025/_notes.csv", "other\n1\n");
        Write("sales/year=2026/empty.csv", "");
        await using (var zipped = new GZipStream(File.Create(site.Folder["sales/year=2026/b.csv.gz"]), CompressionLevel.Fastest))
            await zipped.WriteAsync(Encoding.UTF8.GetBytes("amount;zip\n2;10115\n"));

        Assert.Equal("""["01067",1.5,2025] ["10115",2.0,2026]""", await App.QueryAsync("from 'shelf:sales' order by zip"));
        Assert.Equal("[1]", await App.QueryAsync("select count(*) from 'shelf:sales' where year = 2026"));
    }

    [Fact]
    [Trait("Tier", "Full")]
    [Trait("Tier", "Long")]
    public async Task CsvFile_WhoseLaterRowsDoNotFit_FailsUntilItsTypeIsDeclared()
    {
        Write("late/a.csv", $"id,amount\n{string.Concat(Enumerable.Range(0, 600_000).Select(id => $"{id},1\n"))}600000,0.5\n");
        Write("mixed/a.csv", "a\n1\n");
        Write("mixed/b.csv", "b\n1\n");

        Assert.Equal("[600001]", await App.QueryAsync("select count(id) from 'shelf:late'"));
        Assert.Contains("?types=amount=DOUBLE", await App.QueryAsync("select sum(amount) from 'shelf:late'"));
        Assert.Equal("[600000.5]", await App.QueryAsync("select sum(amount) from 'shelf:late/a.csv?types=amount=DOUBLE'"));
        Assert.Contains("other columns than the first file", await App.QueryAsync("from 'shelf:mixed'"));
    }

    private void Write(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(site.Folder[path])!);
        File.WriteAllText(site.Folder[path], text);
    }
}
