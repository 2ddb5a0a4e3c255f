using Pipeline.Storage;

namespace Pipeline.Tests.Storage.Datasets;

/// <summary>A dataset that grows by a file a day, whose types drift.</summary>
public sealed class DailyUploadTests : IDisposable
{
    private readonly GrowingDataset _t = new();

    public void Dispose() => _t.Dispose();

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("A7|123|B9", "123 A7 B9", "VARCHAR")]
    [InlineData("A7|1.10", "1.10 A7", "VARCHAR")]
    [InlineData("01067|80331", "01067 80331", "VARCHAR")]
    [InlineData("80331|01067", "01067 80331", "VARCHAR")]
    [InlineData("10|10.5|11", "10.0 10.5 11.0", "DOUBLE")]
    [InlineData("10||11", "- 10 11", "BIGINT")]
    [InlineData("|10", "- 10", "BIGINT")]
    [InlineData("2026-12-01|2026-12-02 10:00:00", "2026-12-01 00:00:00 2026-12-02 10:00:00", "TIMESTAMP")]
    public async Task Upload_CsvWhoseTypeDrifts_KeepsEveryValue(string days, string expected, string type)
    {
        foreach (var (day, value) in days.Split('|').Index())
            await _t.UploadAsync($"day{day}.csv", $"id,v\n{day},{value}\n");

        Assert.Equal(expected, await _t.ReadAsync("v"));
        Assert.Equal(type, (await _t.TableAsync()).Columns[1].SqlType);
        Assert.Equal(days.Count('|'.Equals), (await _t.TableAsync()).Version);
        await _t.AssertConformsAsync();
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("10.25::DECIMAL(10,2)", "3.5", "10.25 3.50", "DECIMAL(10,2)")]
    [InlineData("10.25::DECIMAL(10,2)", "3.125", "10.250 3.125", "DECIMAL(11,3)")]
    [InlineData("1::INTEGER", "2", "1 2", "INTEGER")]
    [InlineData("1::INTEGER", "5000000000", "1 5000000000", "BIGINT")]
    [InlineData("TIME '10:00:00'", "11:30", "10:00:00 11:30:00", "TIME")]
    public async Task Upload_CsvToATypedDataset_TakesItsTypeIfTheValuesFit(string first, string second, string expected, string type)
    {
        await _t.UploadAsync("a.parquet", $"select 1 as id, {first} as v");

        await _t.UploadAsync("b.csv", $"id,v\n2,{second}\n");

        Assert.Equal((expected, type), (await _t.ReadAsync("v"), (await _t.TableAsync()).Columns[1].SqlType));
        await _t.AssertConformsAsync();
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("TIMESTAMP '2026-12-01 10:00:00.123456'", "TIMESTAMP")]
    [InlineData("'2026-12-01 10:00:00.123456'::TIMESTAMP_NS", "TIMESTAMP")]
    [InlineData("'2026-12-01 10:00:00.123456789'::TIMESTAMP_NS", "TIMESTAMP_NS")]
    [InlineData("'2026-12-01 10:00:00.123'::TIMESTAMP_MS", "TIMESTAMP")]
    [InlineData("18446744073709551615::UBIGINT", "UBIGINT")]
    [InlineData("'5f0c7b9e-1c1e-4b8e-9a55-0d6f3f1c2a10'::UUID", "UUID")]
    [InlineData("[{ 'at': TIME '10:00:00' }]", "STRUCT(\"at\" TIME)[]")]
    public async Task Upload_ParquetWithATypeThatDeltaLacks_IsConvertedAndReadsTheSame(string value, string type)
    {
        await _t.UploadAsync("a.parquet", $"select {value} as v");

        Assert.Equal(
            (_t.Bed.Duck.Value($"select ({value})::VARCHAR"), type), (await _t.ReadAsync("v"), (await _t.TableAsync()).Columns[0].SqlType));
        await _t.AssertConformsAsync();
        Assert.Single(Directory.GetFiles(_t.Bed.Folder["datasets", "t"], "*.parquet"));
    }

    [Fact]
    public async Task Upload_NanosecondsAfterMicroseconds_RewritesTheEarlierFiles()
    {
        await _t.UploadAsync("a.parquet", "select '2026-12-01 10:00:00'::TIMESTAMP_NS as v");

        await _t.UploadAsync("b.parquet", "select '2026-12-02 10:00:00.000000001'::TIMESTAMP_NS as v");

        Assert.Equal("2026-12-01 10:00:00 2026-12-02 10:00:00.000000001", await _t.ReadAsync("v"));
        await _t.AssertConformsAsync();
    }

    [Fact]
    public async Task Upload_ColumnInAnotherCase_IsStoredUnderTheDatasetsName()
    {
        await _t.UploadAsync("a.csv", "id,Amount\n1,5\n");

        await _t.UploadAsync("b.csv", "id,amount\n2,6\n");

        Assert.Equal("5 6", await _t.ReadAsync("amount"));
        await _t.AssertConformsAsync();
    }

    [Fact]
    public async Task Upload_FolderOfCodes_ReadsThemAsStrings()
    {
        await _t.UploadAsync([("a.csv", "id,v\n1,123\n"), ("b.csv", "id,v\n2,A7\n")]);

        Assert.Equal("123 A7", await _t.ReadAsync("v"));
    }

    [Fact]
    public async Task Upload_PartitionValueThatIsNoNumber_MakesTheColumnAString()
    {
        await _t.UploadAsync("zip=80331/a.csv", "id\n1\n");

        await _t.UploadAsync("zip=01067/a.csv", "id\n2\n");

        Assert.Equal("01067 80331", await _t.ReadAsync("zip"));
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("bad.csv", "id,v\n2,unknown\n", "column 'v' is BIGINT in the dataset but VARCHAR in 'bad.csv'")]
    [InlineData("bad.parquet", "select 2 as id, DATE '2026-12-01' as v", "column 'v' is BIGINT in the dataset but DATE in 'bad.parquet'")]
    [InlineData("day=1/bad.csv", "id,v\n2,2\n", "which is not partitioned")]
    public async Task Upload_ThatIsRejected_LeavesNothingAndBlocksNoOther(string path, string content, string error)
    {
        await _t.UploadAsync("a.csv", "id,v\n1,1\n");
        var other = _t.NextId();
        await _t.PutAsync("b.csv", "id,v\n3,3\n", other);

        var rejected = await Assert.ThrowsAnyAsync<StorageException>(() => _t.UploadAsync(path, content));
        await Assert.ThrowsAnyAsync<StorageException>(() => _t.PutAsync(path, content));
        await _t.Writer.CompleteAsync("t", other, replace: false, default);

        Assert.Contains(error, rejected.Message, StringComparison.Ordinal);
        Assert.Equal("1 3", await _t.ReadAsync("v"));
        Assert.Empty(await _t.LeftoversAsync());
    }

    [Fact]
    public async Task Put_WithoutComplete_IsVisibleAtOnceBeforeAndAfterTheFolderBecomesATable()
    {
        await _t.PutAsync("a.csv", "id,v\n1,A7\n");
        await Assert.ThrowsAsync<SchemaMismatchException>(() => _t.PutAsync("bad.parquet", "select 3 as id, DATE '2026-12-01' as v"));
        await Assert.ThrowsAsync<IncompatibleColumnsException>(() => _t.PutAsync("copy.csv", "id,v\n1,A7\n"));
        await _t.PutAsync("b.csv", "id,v\n2,1.10\n");
        Assert.Equal("1.10 A7", await _t.ReadAsync("v"));

        await _t.LoadCopiesAsync();
        await _t.PutAsync("a.csv", "id,v\n1,B9\n");

        Assert.Equal(("1.10 B9", 2), (await _t.ReadAsync("v"), (await _t.TableAsync()).Version));
    }

    [Theory]
    [InlineData("2026-03-29 02:30:00.123456")]
    [InlineData("1500-01-01 00:00:00")]
    [InlineData("infinity")]
    [InlineData("-infinity")]
    public async Task Upload_OfATimestamp_ReadsBackUnchanged(string value)
    {
        await _t.UploadAsync("a.parquet", $"select TIMESTAMP '{value}' as v");

        Assert.Equal(value, await _t.ReadAsync("v"));
    }

    [Fact]
    public async Task CopiedBlob_WithADeepVariant_IsRejected()
    {
        await _t.UploadAsync("a.csv", "id\n1\n");
        // Most values are numbers, so DuckDB does not shred the deep one into the schema.
        var values = $"['1', '2', '3', '{Nested.Text("[", "1", "]", 65)}']";
        _t.Bed.Add("t/deep.parquet", $"select 2::BIGINT as id, unnest({values})::JSON::VARIANT as v");

        var error = Assert.Single(await _t.LoadCopiesAsync()).Reason;

        Assert.Contains(Nested.Error, error, StringComparison.Ordinal);
        Assert.Equal("1", await _t.ReadAsync("id"));
    }

    [Fact]
    public async Task Put_AfterAJobHasWritten_WaitsForCompleteSoThatItCanReplace()
    {
        await _t.UploadAsync("a.csv", "id\n1\n");
        Assert.Null(await _t.EndJobAsync(await _t.BeginJobAsync("select 2::BIGINT as id", "append")));

        await _t.PutAsync("b.csv", "id\n3\n");
        Assert.Equal("1 2", await _t.ReadAsync("id"));
        await _t.Writer.CompleteAsync("t", default, replace: true);

        Assert.Equal("3", await _t.ReadAsync("id"));
    }

    [Fact]
    public async Task CopiedBlobs_OneOfThemBad_TheOthersAreAddedAndHeldFilesAreNot()
    {
        await _t.UploadAsync("a.csv", "id\n1\n");
        _t.Bed.Add("t/b.parquet", "select 2::BIGINT as id");
        _t.Bed.Add("t/bad.parquet", "select DATE '2026-12-01' as id");
        await _t.Writer.WriteAsync("t", "held.csv", new MemoryStream("id\n9\n"u8.ToArray()), default, waits: true);

        var bad = Assert.Single(await _t.LoadCopiesAsync());
        Assert.Contains("'bad.parquet'", bad.Reason, StringComparison.Ordinal);
        Assert.Equal([bad], await _t.LoadCopiesAsync());
        Assert.Equal("1 2", await _t.ReadAsync("id"));
        Assert.True(File.Exists(_t.Bed.Folder["datasets", "t", "bad.parquet"]));

        _t.Bed.Add("t/bad.parquet", "select 3::BIGINT as id");
        File.SetLastWriteTimeUtc(_t.Bed.Folder["datasets", "t", "bad.parquet"], DateTime.UtcNow.AddSeconds(1));
        await _t.LoadCopiesAsync();
        Assert.Equal("1 2 3", await _t.ReadAsync("id"));
    }

    [Fact]
    public async Task CopyOfTheStore_WithNewFileTimes_DoesNotBringReplacedFilesBack()
    {
        _t.Bed.Add("t/a.parquet", "select 1::BIGINT as id");
        await _t.UploadAsync("b.csv", "id\n2\n", replace: true);
        foreach (var file in Directory.GetFiles(_t.Bed.Folder["datasets"], "*", SearchOption.AllDirectories))
            File.SetLastWriteTimeUtc(file, DateTime.UtcNow.AddHours(file.EndsWith(".json", StringComparison.Ordinal) ? 1 : 2));

        await _t.LoadCopiesAsync();

        Assert.Equal("2", await _t.ReadAsync("id"));
    }

    [Fact]
    public async Task Replace_OfAPlainFolder_KeepsItAsAVersion()
    {
        _t.Bed.Add("t/a.parquet", "select 1 as id");

        Assert.Null(await _t.EndJobAsync(await _t.BeginJobAsync("select id + 1 as id from t", "replace")));

        var first = await _t.Bed.Get<DatasetCatalog>().FindAsync(new DatasetVersion("t", 0), default);
        Assert.Equal(("t/a.parquet", "2"), (Assert.Single(first.Files).Object.Path, await _t.ReadAsync("id")));
    }

    [Fact]
    public async Task UploadAndDelete_OfACompactedFile_AffectOnlyItsRows()
    {
        await _t.UploadAsync([("a.csv", "id\n1\n2\n"), ("b.csv", "id\n3\n4\n"), ("c.csv", "id\n5\n")]);
        await _t.CompactAsync();
        Assert.Single((await _t.TableAsync()).Files);

        await _t.UploadAsync("b.csv", "id\n6.5\n");
        Assert.Equal("1.0 2.0 5.0 6.5", await _t.ReadAsync("id"));
        await _t.CompactAsync();
        await _t.DeleteFileAsync("a.csv");

        Assert.Equal("5.0 6.5", await _t.ReadAsync("id"));
        await _t.AssertConformsAsync();
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Upload_AgainAfterAnErasure_ReplacesTheRestOfTheFile(bool compacts)
    {
        await _t.UploadAsync([("a.csv", "id,who\n1,anna\n2,bob\n"), ("b.csv", "id,who\n3,carl\n4,dora\n")]);
        if (compacts)
            await _t.CompactAsync();
        await _t.Bed.Get<TableEraser>().EraseAsync("t", new DataSubject([new SubjectKey("who", "anna")]), default);

        await _t.UploadAsync("a.csv", "id,who\n5,bob\n");

        Assert.Equal("3 4 5", await _t.ReadAsync("id"));
    }
}
