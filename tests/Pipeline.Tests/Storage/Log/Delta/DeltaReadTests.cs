using System.Globalization;
using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage.Delta;

/// <summary>Logs written by hand, as other programs write them.</summary>
public sealed class DeltaReadTests : IDisposable
{
    private const string Protocol = """{"protocol":{"minReaderVersion":1,"minWriterVersion":2}}""";

    private readonly TemporaryFolder _folder = new();
    private readonly DuckDb _duck = new();
    private readonly DirectoryObjectStore _store;
    private readonly FooterReader _footers;
    private readonly DatasetCatalog _catalog;

    public DeltaReadTests()
    {
        _store = new DirectoryObjectStore(_folder.Path);
        _footers = new FooterReader(_store);
        _catalog = new DatasetCatalog(_store, new DatasetListing(_store), _footers);
    }

    public void Dispose()
    {
        _footers.Dispose();
        _duck.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Open_ATableThatWasOverwritten_HasTheRowsOfItsLogAlone()
    {
        Write("a.parquet", "SELECT 1 AS x");
        Write("b.parquet", "SELECT 2 AS x");
        Commit(0, Protocol, Schema("x", "integer"), Add("a.parquet"));
        Assert.Equal([1], await ValuesAsync("x"));
        Commit(1, Add("b.parquet"), """{"remove":{"path":"a.parquet","dataChange":true}}""");

        Assert.Equal([2], await ValuesAsync("x"));
        Assert.Equal((1, 1L), ((await _catalog.DescribeAsync("t", default)).Files, (await _catalog.DescribeAsync("t", default)).Rows));
        Assert.Equal(1, Assert.Single(await _catalog.ListAsync(default)).Files);
    }

    // The rows are those that the protocol deletes in its example.
    [Theory]
    [InlineData("^Bg9^0rr910000000000iXQKl0rr91000f55c8Xg0@@D72lkbi5=-{L", 44, 6, "3,4,7,11,18,29")]
    public async Task Open_RowsDeletedByAVector_AreLeftOut(string vector, int bytes, int cardinality, string rows)
    {
        var deleted = rows.Split(',').Select(r => int.Parse(r, CultureInfo.InvariantCulture)).ToList();
        Write("a.parquet", "SELECT range::INTEGER AS x FROM range(40)");
        Commit(0, """{"protocol":{"minReaderVersion":3,"minWriterVersion":7,"readerFeatures":["deletionVectors"],"writerFeatures":["deletionVectors"]}}""", Schema("x", "integer"),
            Add("a.parquet", ""","stats":"{\"numRecords\":40}","deletionVector":""" + JsonSerializer.Serialize(new { storageType = "i", pathOrInlineDv = vector, sizeInBytes = bytes, cardinality })));

        Assert.Equal(Enumerable.Range(0, 40).Except(deleted), (await ValuesAsync("x")).Cast<int>());
        Assert.Equal(34, (await _catalog.DescribeAsync("t", default)).Rows);
    }

    [Fact]
    public async Task Open_ColumnsWithOtherNamesInTheFiles_AreReadByTheirOwn()
    {
        Write("a.parquet", "SELECT 7 AS c1, {'c3': 'x', 'c4': [{'c5': 1.5::DOUBLE}]} AS c2");
        const string Inner = """{"type":"array","containsNull":true,"elementType":{"type":"struct","fields":[{"name":"price","type":"double","nullable":true,"metadata":{"delta.columnMapping.physicalName":"c5"}}]}}""";
        const string Outer = """{"type":"struct","fields":[{"name":"kind","type":"string","nullable":true,"metadata":{"delta.columnMapping.physicalName":"c3"}},{"name":"prices","type":""" + Inner + ""","nullable":true,"metadata":{"delta.columnMapping.physicalName":"c4"}}]}""";
        Commit(0, """{"protocol":{"minReaderVersion":2,"minWriterVersion":5}}""",
            Metadata("""{"type":"struct","fields":[{"name":"the id","type":"integer","nullable":true,"metadata":{"delta.columnMapping.physicalName":"c1"}},{"name":"item","type":""" + Outer + ""","nullable":true,"metadata":{"delta.columnMapping.physicalName":"c2"}}]}"""),
            Add("a.parquet"));

        Assert.Equal(["""{"the id":7,"item":{"kind":"x","prices":[{"price":1.5}]}}"""], await ValuesAsync("to_json(t)::VARCHAR"));
    }

    [Fact]
    public async Task Open_PathsWithEscapesAndPatterns_AreTheFilesThatTheyName()
    {
        Write("p=a%2Fb/x[1] +.parquet", "SELECT 1 AS x");
        Write("p=a%2Fb/x1 +.parquet", "SELECT 2 AS x");
        Commit(0, Protocol, Metadata("""{"type":"struct","fields":[{"name":"x","type":"integer","nullable":true,"metadata":{}},{"name":"p","type":"string","nullable":true,"metadata":{}}]}""", "p"),
            Add("p=a%252Fb/x%5B1%5D%20+.parquet", partition: """{"p":"a/b"}"""));

        Assert.Equal(["1 a/b"], await ValuesAsync("x || ' ' || p"));
    }

    [Theory]
    [InlineData("""{"protocol":{"minReaderVersion":3,"minWriterVersion":7,"readerFeatures":["deletionVectors","catalogManaged"],"writerFeatures":[]}}""", "the table feature 'catalogManaged', which is not supported")]
    [InlineData("""{"protocol":{"minReaderVersion":4,"minWriterVersion":7}}""", "requires reader protocol version 4")]
    public async Task Open_WhatIsNotSupported_IsRefusedByName(string protocol, string reason)
    {
        Commit(0, protocol, Schema("x", "integer"));

        Assert.Contains(reason, (await Assert.ThrowsAnyAsync<StorageException>(() => _catalog.OpenAsync("t", default))).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("void", "INTEGER")]
    [InlineData("varchar(20)", "VARCHAR")]
    [InlineData("decimal(12,2)", "DECIMAL(12,2)")]
    [InlineData("timestamp", "TIMESTAMP WITH TIME ZONE")]
    public async Task Open_ATypeOfTheLog_HasItsSqlType(string type, string sql)
    {
        Commit(0, Protocol, Schema("x", type));

        Assert.Equal(sql, (await _catalog.OpenAsync("t", default)).Columns.Single().Type);
    }

    [Fact]
    public async Task Open_ALogWithAGapOrADamagedLine_SaysWhere()
    {
        Commit(0, Protocol, Schema("x", "integer"));
        Commit(2, Add("a.parquet"));
        Assert.Contains("its log has version 2, but not version 1", (await Assert.ThrowsAnyAsync<StorageException>(() => _catalog.OpenAsync("t", default))).Message, StringComparison.Ordinal);
        Commit(1, "", "{\"add\":");

        var e = await Assert.ThrowsAnyAsync<StorageException>(() => _catalog.OpenAsync("t", default));

        Assert.Contains("'t/_delta_log/00000000000000000001.json' is corrupt: line 2 is not a valid action",
            e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Open_AFileElsewhere_IsRefused()
    {
        Commit(0, Protocol, Schema("x", "integer"), Add("file:///etc/a.parquet"));

        Assert.Contains("a file outside its folder", (await Assert.ThrowsAnyAsync<StorageException>(() => _catalog.OpenAsync("t", default))).Message, StringComparison.Ordinal);
    }

    // Some programs write such logs, and lengths that are guessed.
    [Fact]
    public async Task Open_ALogWithoutASchema_TakesThatOfTheFilesThatCount()
    {
        Write("a.parquet", "SELECT 1 AS x");
        Write("b.parquet", "SELECT 2 AS x");
        Commit(0, Protocol, """{"add":{"path":"a.parquet","partitionValues":{},"size":5,"modificationTime":1,"dataChange":true}}""");
        Commit(1, """{"remove":{"path":"a.parquet","dataChange":true}}""", """{"add":{"path":"b.parquet","partitionValues":{},"size":5,"modificationTime":1,"dataChange":true}}""");

        Assert.Equal([2], await ValuesAsync("x"));
        Assert.Equal(1, Assert.Single(await _catalog.ListAsync(default)).Files);
    }

    [Fact]
    public async Task List_ATableThatCannotBeRead_SaysWhyAndShowsTheOthers()
    {
        Commit(0, """{"protocol":{"minReaderVersion":4,"minWriterVersion":7}}""", Schema("x", "integer"));
        Directory.CreateDirectory(_folder["datasets", "other"]);
        _duck.Write("SELECT 1 AS x", _folder["datasets", "other", "a.parquet"]);

        var listed = await _catalog.ListAsync(default);

        Assert.Equal(["other"], listed.Where(d => d.Fault is null).Select(d => d.Name));
        Assert.Contains("requires reader protocol version 4", Assert.Single(listed, d => d.Name == "t").Fault, StringComparison.Ordinal);
        var tables = new TableCommitter(
            _store, new DatasetListing(_store), _catalog, TimeProvider.System, TestPseudonyms.Of(_store));
        Assert.True(await tables.DeleteAsync("t", default));
        Assert.Equal(["other"], (await _catalog.ListAsync(default)).Select(d => d.Name));
    }

    private static string Add(string path, string more = "", string partition = "{}") =>
        $"{{\"add\":{{\"path\":\"{path}\",\"partitionValues\":{partition},\"size\":%SIZE%,\"modificationTime\":1766000000000,\"dataChange\":true{more}}}}}";

    private static string Schema(string column, string type) =>
        Metadata($"{{\"type\":\"struct\",\"fields\":[{{\"name\":\"{column}\",\"type\":\"{type}\",\"nullable\":true,\"metadata\":{{}}}}]}}");

    private static string Metadata(string schema, params string[] partitions) =>
        JsonSerializer.Serialize(new { metaData = new { id = "1", format = new { provider = "parquet" }, schemaString = schema, partitionColumns = partitions } });

    private void Commit(int version, params string[] lines)
    {
        var path = _folder["datasets", "t", "_delta_log", $"{version:D20}.json"];
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllLines(path, lines.Select(line => line.Contains("%SIZE%", StringComparison.Ordinal) ? line.Replace("%SIZE%", SizeOf(line), StringComparison.Ordinal) : line));
    }

    private string SizeOf(string line)
    {
        var path = Uri.UnescapeDataString(line.Split("\"path\":\"")[1].Split('"')[0]);
        var file = new FileInfo(Path.Combine(_folder["datasets", "t"], path));
        return (file.Exists ? file.Length : 1).ToString(CultureInfo.InvariantCulture);
    }

    private void Write(string path, string sql)
    {
        var file = Path.Combine(_folder["datasets", "t"], path);
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        _duck.Write(sql, file);
    }

    private async Task<List<object?>> ValuesAsync(string sql)
    {
        using var fetcher = new DatasetFetcher(_store, _footers);
        return [.. (await fetcher.RowsAsync(await _catalog.OpenAsync("t", default), sql)).Select(r => r[0])];
    }
}
