using Pipeline.Storage;
using Pipeline.Tests.Batch;
using static Pipeline.Tests.Batch.BedQueries;

namespace Pipeline.Tests.Storage;

/// <summary>The store of one app is the directory connection of another.</summary>
public sealed class ConnectedTablesTests : IDisposable
{
    private readonly BatchBed _lake = new();
    private readonly BatchBed _app;

    public ConnectedTablesTests()
    {
        _lake.Add("open/plain/day=1/a.parquet", "select 1 as n");
        _lake.Add("open/plain/day=2/a.parquet", "select 2 as n");
        _lake.Add("secret/a.parquet", "select 3 as n");
        _app = new BatchBed(settings: new()
        {
            ["PipelineConnections:lake:directory"] = _lake.Folder.Path,
            ["PipelineConnections:open:directory"] = _lake.Folder.Path,
            ["PipelineConnections:open:path"] = "datasets/open",
            ["PipelineConnections:half:accountName"] = "account",
            ["PipelineConnections:wrong"] = "hunter2",
            ["PipelineConnections:wrong:container"] = "data",
        });
    }

    public void Dispose()
    {
        _app.Dispose();
        _lake.Dispose();
    }

    [Theory]
    [InlineData("lake:datasets/open/plain")]
    [InlineData("open:plain")]
    public async Task Folder_OfParquetFiles_IsReadWithItsPartitions(string table) =>
        Assert.Equal(["2|2"], await _app.RowsAsync(Spec(table, "select day, n from t where day = 2")));

    [Fact]
    public async Task DeltaTable_IsReadByItsLogAtAnyVersion()
    {
        await WriteTableAsync();

        Assert.Equal(["30"], await _app.RowsAsync(Spec("lake:datasets/table", "select sum(n) from t")));
        Assert.Equal(["3"], await _app.RowsAsync("""
            { "kind": "batch", "name": "past", "tables": { "t": { "dataset": "lake:datasets/table", "version": 0 } },
              "query": "select n from t" }
            """));
        Assert.Contains(
            "is inside the table", (await _app.FaultAsync(Spec("lake:datasets/table/p=1", "from t"))).Detail, StringComparison.Ordinal);
        Assert.Contains("is a folder of tables", (await _app.FaultAsync(Spec("lake:datasets", "from t"))).Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task DeltaTable_WorksWithTimeTravelSourceFilesAndIncrementalReads()
    {
        const string Copy = """
            { "kind": "batch", "name": "copy", "tables": { "t": { "dataset": "lake:datasets/table", "incremental": true } },
              "query": "select n from t", "output": { "dataset": "copy", "mode": "append" } }
            """;
        await WriteTableAsync();
        await _app.RunAsync(Copy, "first");
        await _lake.RunAsync(Spec("secret", "select 4 as n, 2 as p from t", """, "output": { "dataset": "table", "mode": "append" } """));
        await _app.RunAsync(Copy, "second");

        Assert.Equal(["30", "4"], await _app.ValuesAsync("copy", "n"));
        Assert.Equal(["3"], await _app.RowsAsync(Spec("lake:datasets/table", "select n from t at (version => 0)")));
        Assert.Equal(["day=1/a.parquet"], await _app.RowsAsync(Spec("open:plain", "select input_file_name() from t where n = 1")));
        var plain = await _app.FaultAsync(Copy.Replace("lake:datasets/table", "open:plain", StringComparison.Ordinal));
        Assert.Contains("has no versions", plain.Detail, StringComparison.Ordinal);
        Assert.Equal("/query", (await _app.FaultAsync(Spec("lake:datasets/table", "delete from t"))).Pointer);
    }

    [Theory]
    [InlineData("../secret/a.parquet")]
    [InlineData("%2E%2E/secret/a.parquet")]
    [InlineData("/secret/a.parquet")]
    public async Task Log_ThatNamesAFileOutsideItsTable_IsRejected(string path)
    {
        await WriteTableAsync();
        await File.WriteAllTextAsync(_lake.Folder["datasets", DeltaPath.Commit("table", 2)],
            $$$"""{"add":{"path":"{{{path}}}","partitionValues":{"p":"1"},"size":1,"modificationTime":1,"dataChange":true}}""");

        Assert.Equal("/tables/t", (await _app.FaultAsync(Spec("lake:datasets/table", "from t"))).Pointer);
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("open:../secret", "relative segment")]
    [InlineData("open:..:secret", "it contains ':'")]
    [InlineData("open:/secret", "it begins with '/'")]
    [InlineData("open:plain/", "empty segment")]
    [InlineData("open:", "Name a table")]
    [InlineData("open:secret", "has no Delta table, Parquet, CSV, JSON, Avro or NetCDF files in 'secret'")]
    [InlineData("lak:plain", "There is no connection 'lak'. Did you mean 'lake'?")]
    [InlineData("half:plain", "Set PipelineConnections__half__container")]
    [InlineData("wrong:plain", "PipelineConnections__wrong is not a storage connection string")]
    public async Task Name_ThatIsNoTableOfAConnection_IsAFault(string table, string expected)
    {
        var fault = await _app.FaultAsync(Spec(table, "from t"));

        Assert.Contains(expected, fault.Detail, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", fault.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Connection_IsReadOnly()
    {
        var store = _app.Get<IObjectStore>();

        Assert.Equal(
            "/output/dataset", (await _app.FaultAsync(Spec("open:plain", "from t", """, "output": { "dataset": "open:new" } """))).Pointer);
        await Assert.ThrowsAsync<InvalidObjectNameException>(
            () => store.WriteAsync("datasets", "open:new/a", Stream.Null, WriteCondition.None, default));
        await Assert.ThrowsAsync<InvalidObjectNameException>(() => store.DeleteAsync("datasets", "open:plain/day=1/a.parquet", default));
    }

    private async Task WriteTableAsync()
    {
        const string Output = """, "output": { "dataset": "table", "mode": "replace", "partitionBy": ["p"] } """;
        await _lake.RunAsync(Spec("secret", "select n, 1 as p from t", Output), "first");
        await _lake.RunAsync(Spec("secret", "select 10 * n as n, 1 as p from t", Output), "second");
    }
}
