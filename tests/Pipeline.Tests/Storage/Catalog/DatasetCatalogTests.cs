using Pipeline.Storage;

namespace Pipeline.Tests.Storage;

public sealed class DatasetCatalogTests : IDisposable
{
    private static readonly CancellationToken s_ct = CancellationToken.None;

    private readonly TemporaryFolder _folder = new();
    private readonly DuckDb _duck = new();
    private readonly FooterReader _footers;
    private readonly DatasetCatalog _catalog;

    public DatasetCatalogTests()
    {
        var store = new DirectoryObjectStore(_folder.Path);
        _footers = new FooterReader(store);
        _catalog = new DatasetCatalog(store, new DatasetListing(store), _footers);
    }

    public void Dispose()
    {
        _footers.Dispose();
        _duck.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Open_PartitionedDataset_HasItsFilesColumnsAndPartitions()
    {
        Add("flights/month=2001-02/part-0.parquet", "SELECT 1 AS delay, 'SFO' AS origin FROM range(5)");
        Add("flights/month=2001-01/part-0.parquet", "SELECT 2 AS delay, 'JFK' AS origin FROM range(3)");

        var dataset = await _catalog.OpenAsync("flights", s_ct);

        Assert.Equal("flights", dataset.Name);
        Assert.Equal([new("delay", "INTEGER", true), new("origin", "VARCHAR", true), new("month", "VARCHAR", false)], dataset.Columns);
        Assert.Equal(["month"], dataset.PartitionColumns);
        Assert.Equal(["flights/month=2001-01/part-0.parquet", "flights/month=2001-02/part-0.parquet"], dataset.Files.Select(f => f.Object.Path));
        Assert.Equal(["2001-01", "2001-02"], dataset.Files.Select(f => f.Partition.Single()));
        Assert.Equal([3L, 5], dataset.Files.Select(f => f.Footer.Rows));
    }

    [Fact]
    public async Task Open_NestedPartitions_AreColumnsOutermostFirst()
    {
        Add("sales/year=2001/day=2001-03-04/a.parquet", "SELECT 1 AS x");
        Add("sales/year=2002/day=__HIVE_DEFAULT_PARTITION__/b.parquet", "SELECT 1 AS x");

        var dataset = await _catalog.OpenAsync("sales", s_ct);

        Assert.Equal([new("x", "INTEGER", true), new("year", "BIGINT", false), new("day", "DATE", true)], dataset.Columns);
        Assert.Equal(["2002", null], dataset.Files[1].Partition);
    }

    [Fact]
    public async Task Open_FilesBesideTheData_AreIgnored()
    {
        Add("d/a.parquet", "SELECT 1 AS x");
        Add("d/_temporary/b.parquet", "SELECT 'other' AS y");
        Add("d/.hidden.parquet", "SELECT 'other' AS y");
        Add("d/_metadata.parquet", "SELECT 'other' AS y");
        await File.WriteAllTextAsync(_folder["datasets", "d", "_SUCCESS"], "");
        await File.WriteAllTextAsync(_folder["datasets", "d", "notes.txt"], "");

        Assert.Single((await _catalog.OpenAsync("d", s_ct)).Files);
    }

    [Fact]
    public async Task Open_PartitionFolderWithAnUnderscore_IsNoHiddenFolder()
    {
        Add("d/_year=2001/a.parquet", "SELECT 1 AS x");

        Assert.Equal(["_year"], (await _catalog.OpenAsync("d", s_ct)).PartitionColumns);
    }

    [Fact]
    public async Task Open_ColumnsInAnotherOrderOrCase_AreTheSameColumns()
    {
        Add("d/a.parquet", "SELECT 1 AS x, 'a' AS y");
        Add("d/b.parquet", "SELECT 'b' AS Y, 2 AS x");

        Assert.Equal(["x", "y"], (await _catalog.OpenAsync("d", s_ct)).Columns.Select(c => c.Name));
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("1", "2::BIGINT", "BIGINT")]
    [InlineData("1::UTINYINT", "2::TINYINT", "SMALLINT")]
    [InlineData("1.5::DECIMAL(4,1)", "12.345::DECIMAL(5,3)", "DECIMAL(6,3)")]
    [InlineData("1", "1.5::DOUBLE", "DOUBLE")]
    [InlineData("9007199254740992", "1.5::DOUBLE", "DOUBLE")]
    [InlineData("DATE '2026-01-02'", "TIMESTAMP '2026-01-02 03:04:05'", "TIMESTAMP")]
    [InlineData("NULL::INTEGER", "'a text'", "VARCHAR")]
    [InlineData("[1]", "[2::BIGINT]", "BIGINT[]")]
    [InlineData("{'a': 1}", "{'a': 2::BIGINT, 'b': 'x'}", "STRUCT(\"a\" BIGINT, \"b\" VARCHAR)")]
    public async Task Open_FilesOfSeveralTypes_HaveTheOneThatHoldsAll(string first, string second, string type)
    {
        Add("d/a.parquet", $"SELECT {first} AS x");
        Add("d/b.parquet", $"SELECT {second} AS x");

        Assert.Equal(type, (await _catalog.OpenAsync("d", s_ct)).Columns.Single().Type);
        Assert.Equal(_duck.Rows($"SELECT to_json(CAST({first} AS {type}))::VARCHAR UNION ALL SELECT to_json(CAST({second} AS {type}))::VARCHAR"), await ValuesAsync("to_json(x)::VARCHAR"));
    }

    [Fact]
    public async Task Open_AFileWithAColumnMore_HasNullsInTheOthers()
    {
        Add("d/a.parquet", "SELECT 1 AS x");
        Add("d/b.parquet", "SELECT 'new' AS y, 2 AS x");

        Assert.Equal([new("x", "INTEGER", true), new("y", "VARCHAR", true)], (await _catalog.OpenAsync("d", s_ct)).Columns);
        Assert.Equal([["1:-"], ["2:new"]], await ValuesAsync("x || ':' || coalesce(y, '-')"));
    }

    [Theory]
    [InlineData("1", "'a text'", "INTEGER in 'd/a.parquet' and VARCHAR in 'd/b.parquet'")]
    [InlineData("9007199254740993", "1.5::DOUBLE", "BIGINT in 'd/a.parquet' and DOUBLE in 'd/b.parquet'")]
    public async Task Open_TypesThatDoNotGoTogether_NamesThemAndTheirFiles(string first, string second, string types)
    {
        Add("d/a.parquet", $"SELECT {first} AS x, 1 AS y");
        Add("d/b.parquet", $"SELECT {second} AS x, 1 AS y");

        var e = await Assert.ThrowsAsync<SchemaMismatchException>(() => _catalog.OpenAsync("d", s_ct));

        Assert.Equal(
            $"The files of dataset 'd' have incompatible types: column 'x' is {types}. " +
            "Write them with the same types, delete the incorrect file, or store them in separate datasets.",
            e.Message);
    }

    [Fact]
    public async Task Open_APartitionColumnThatIsAlsoInTheFiles_IsThatOfTheFolders()
    {
        Add("d/k=7/a.parquet", "SELECT 1 AS x, 'in the file' AS k");

        Assert.Equal([new("x", "INTEGER", true), new("k", "BIGINT", false)], (await _catalog.OpenAsync("d", s_ct)).Columns);
        Assert.Equal([["7"]], await ValuesAsync("k::VARCHAR"));
    }

    [Fact]
    public async Task Open_FilesWithOtherPartitionFolders_ShowsBoth()
    {
        Add("d/year=1/month=1/a.parquet", "SELECT 1 AS x");
        Add("d/year=2/b.parquet", "SELECT 1 AS x");

        var e = await Assert.ThrowsAsync<SchemaMismatchException>(() => _catalog.OpenAsync("d", s_ct));

        Assert.Contains("'d/year=1/month=1/a.parquet' has year=/month=, but 'd/year=2/b.parquet' has year=", e.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("d/a=1/A=2/f.parquet", "two folders for the partition column 'a'")]
    [InlineData("d/a=%FF/f.parquet", "its escape sequences are not valid UTF-8")]
    public async Task Open_PartitionFoldersThatMakeNoColumn_SaysWhy(string path, string message)
    {
        Add(path, "SELECT 1 AS x");

        var e = await Assert.ThrowsAsync<SchemaMismatchException>(() => _catalog.OpenAsync("d", s_ct));
        Assert.Contains(message, e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Open_CorruptFile_NamesIt()
    {
        Add("d/a.parquet", "SELECT 1 AS x");
        await File.WriteAllTextAsync(_folder["datasets", "d", "b.parquet"], "PAR1 is how it begins, but then");

        var e = await Assert.ThrowsAsync<CorruptParquetException>(() => _catalog.OpenAsync("d", s_ct));
        Assert.Equal("d/b.parquet", e.Path);
    }

    [Fact]
    public async Task Open_MisspeltName_OffersTheNearest()
    {
        Add("flights/a.parquet", "SELECT 1 AS x");
        Add("airports/a.parquet", "SELECT 1 AS x");

        var e = await Assert.ThrowsAsync<DatasetNotFoundException>(() => _catalog.OpenAsync("fligths", s_ct));
        Assert.Equal("There is no dataset 'fligths'. Did you mean 'flights'?", e.Message);
    }

    [Fact]
    public async Task Open_NoDatasetsAtAll_SaysSo()
    {
        var e = await Assert.ThrowsAsync<DatasetNotFoundException>(() => _catalog.OpenAsync("flights", s_ct));
        Assert.Contains("There are no datasets yet", e.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Open_OtherFilesOnly_SaysThatTheyAreNotParquet()
    {
        Directory.CreateDirectory(_folder["datasets", "d"]);
        await File.WriteAllTextAsync(_folder["datasets", "d", "a.csv"], "x,y");

        var e = await Assert.ThrowsAsync<DatasetNotFoundException>(() => _catalog.OpenAsync("d", s_ct));
        Assert.Contains("has no Parquet files; it has 1 other files, such as 'd/a.csv'", e.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("../jobs")]
    [InlineData("a/b")]
    [InlineData("")]
    public async Task Open_NoName_IsRefused(string name) =>
        await Assert.ThrowsAsync<InvalidObjectNameException>(() => _catalog.OpenAsync(name, s_ct));

    [Fact]
    public async Task Open_FileReplaced_SeesTheNewOne()
    {
        Add("d/a.parquet", "SELECT 1 AS x");
        await _catalog.OpenAsync("d", s_ct);
        Add("d/a.parquet", "SELECT 'now a text' AS x FROM range(7)");

        var dataset = await _catalog.OpenAsync("d", s_ct);
        Assert.Equal(("VARCHAR", 7L), (dataset.Columns[0].Type, dataset.Files[0].Footer.Rows));
    }

    [Fact]
    public async Task List_Datasets_CountsTheirFilesAndBytes()
    {
        Add("b/k=1/a.parquet", "SELECT 1 AS x");
        Add("b/k=2/a.parquet", "SELECT 1 AS x");
        Add("a-1/x.parquet", "SELECT 1 AS x");
        Add("a/x.parquet", "SELECT 1 AS x");
        await File.WriteAllTextAsync(_folder["datasets", "loose.parquet"], "belongs to no dataset");

        var listed = await _catalog.ListAsync(s_ct);

        Assert.Equal(["a", "a-1", "b"], listed.Select(d => d.Name));
        var b = listed[2];
        Assert.Equal((2, "k", null, null), (b.Files, b.PartitionColumns.Single(), b.Rows, b.Columns));
        Assert.Equal(Directory.GetFiles(_folder["datasets", "b"], "*", SearchOption.AllDirectories).Sum(f => new FileInfo(f).Length), b.Bytes);
    }

    [Fact]
    public async Task List_ADatasetWithTheMarker_IsClosed()
    {
        Add("done/k=1/a.parquet", "SELECT 1 AS x");
        Add("open/a.parquet", "SELECT 1 AS x");
        await File.WriteAllTextAsync(_folder["datasets", "done", "_SUCCESS"], "");

        Assert.Equal([("done", true), ("open", false)], (await _catalog.ListAsync(s_ct)).Select(d => (d.Name, d.Closed)));
        Assert.True((await _catalog.DescribeAsync("done", s_ct)).Closed);
        Assert.False((await _catalog.DescribeAsync("open", s_ct)).Closed);
    }

    [Fact]
    public async Task Describe_WhatAJobIsJustWriting_IsNoDatasetYet()
    {
        Add("d/job~0123456789ab-0.parquet", "SELECT 1 AS x");

        Assert.Contains("There is no dataset 'd'", (await Assert.ThrowsAsync<DatasetNotFoundException>(() => _catalog.DescribeAsync("d", s_ct))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Describe_Dataset_TellsRowsAndColumns()
    {
        Add("d/k=1/a.parquet", "SELECT 1 AS x FROM range(4)");
        Add("d/k=2/a.parquet", "SELECT 1 AS x FROM range(5)");

        var view = await _catalog.DescribeAsync("d", s_ct);

        Assert.Equal((2, 9L), (view.Files, view.Rows));
        Assert.Equal([new("x", "INTEGER", true), new("k", "BIGINT", false)], view.Columns!);
    }

    private async Task<List<object?[]>> ValuesAsync(string sql)
    {
        var dataset = await _catalog.OpenAsync("d", s_ct);
        using var fetcher = new DatasetFetcher(_folder.Path, _footers);
        return await fetcher.RowsAsync(dataset, sql);
    }

    private void Add(string path, string sql)
    {
        var file = _folder["datasets", path];
        Directory.CreateDirectory(Path.GetDirectoryName(file)!);
        _duck.Write(sql, file);
    }
}
