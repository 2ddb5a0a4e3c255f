using System.Text;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Simulation.Programs;
using Pipeline.Storage;
using Pipeline.Uploads;

namespace Pipeline.Tests.Storage;

public sealed class DatasetWriterTests : IDisposable
{
    private static readonly CancellationToken s_ct = CancellationToken.None;

    private readonly FakeTimeProvider _time = new(new DateTimeOffset(2026, 12, 1, 8, 0, 0, TimeSpan.Zero)) { AutoAdvanceAmount = TimeSpan.FromMilliseconds(1) };
    private readonly DatasetBed _bed;
    private readonly DuckDb _duck = new();
    private readonly DatasetWriter _writer;

    public DatasetWriterTests()
    {
        _bed = new DatasetBed(_time);
        _writer = Writer();
    }

    public void Dispose()
    {
        _duck.Dispose();
        _bed.Dispose();
    }

    [Fact]
    public async Task Write_FilesInPartitionFolders_MakeADataset()
    {
        await WriteAsync("month=2001-01/a.parquet", Parquet("SELECT 1 AS x FROM range(3)"));
        await WriteAsync("month=2001-02/a.parquet", Parquet("SELECT 2 AS x FROM range(4)"));
        await _writer.CompleteAsync("d", s_ct);

        var view = await _bed.Catalog.DescribeAsync("d", s_ct);
        Assert.Equal((2, 7L, true), (view.Files, view.Rows, view.Closed));
        Assert.Equal(["x", "month"], view.Columns!.Select(c => c.Name));
    }

    [Fact]
    public async Task Write_StreamFromANetwork_IsStoredByteForByte()
    {
        var bytes = Parquet("SELECT range AS x, md5(range::VARCHAR) AS y FROM range(50_000)");

        await _writer.WriteAsync("d", "a.parquet", new OneWayStream(bytes), s_ct);

        Assert.Equal(bytes, await File.ReadAllBytesAsync(_bed.Store.LocalPath("datasets", "d/a.parquet")!));
    }

    [Theory]
    [InlineData("lambda.fasta")]
    [InlineData("sky/night.WAV")]
    public async Task Write_AFileThatApplicationsReadByName_LiesBesideTheData(string path)
    {
        await WriteAsync("a.parquet", Parquet("SELECT 1 AS x"));
        await _writer.WriteAsync("d", path, new OneWayStream(">a\nACGT\n"u8.ToArray()), s_ct);

        Assert.Equal(">a\nACGT\n"u8.ToArray(), await File.ReadAllBytesAsync(_bed.Store.LocalPath("datasets", $"d/{path}")!));
        Assert.Equal("d/a.parquet", Assert.Single((await _bed.Catalog.OpenAsync("d", s_ct)).Files).Object.Path);
    }

    [Fact]
    public async Task Write_AMatrix_IsLookedAtBeforeItTakesTheOldOnesPlace()
    {
        var writer = Writer(new MatrixMarketFile());
        var matrix = "%%MatrixMarket matrix coordinate real symmetric\n% a plate\n2 2 2\n1 1 2\n2 2 4\n"u8.ToArray();
        await writer.WriteAsync("matrices", "plate.mtx", new OneWayStream(matrix), s_ct);

        var e = await Assert.ThrowsAsync<DamagedFileException>(() => writer.WriteAsync("matrices", "plate.mtx", new OneWayStream(matrix[..^6]), s_ct));

        Assert.Equal("'matrices/plate.mtx' cannot be read: Line 5: unexpected end of file; the size line declares more data. Nothing was written.", e.Message);
        Assert.Equal(matrix, await File.ReadAllBytesAsync(_bed.Store.LocalPath("datasets", "matrices/plate.mtx")!));
    }

    [Fact]
    public async Task Write_SamePathAgain_Replaces()
    {
        await WriteAsync("a.parquet", Parquet("SELECT 1 AS x"));
        await WriteAsync("a.parquet", Parquet("SELECT 1 AS x FROM range(9)"));

        Assert.Equal(9, (await _bed.Catalog.OpenAsync("d", s_ct)).Files.Single().Footer.Rows);
    }

    [Fact]
    public async Task Write_CutOffFile_NamesItAndLeavesTheOldOne()
    {
        var old = await WriteAsync("a.parquet", Parquet("SELECT 1 AS x"));
        var cut = Parquet("SELECT range AS x FROM range(1000)")[..^10];

        var e = await Assert.ThrowsAsync<CorruptParquetException>(() => WriteAsync("a.parquet", cut));

        Assert.StartsWith("'d/a.parquet' cannot be read as Parquet: it does not end with the Parquet magic bytes",
            e.Message, StringComparison.Ordinal);
        Assert.Equal(old, await _bed.Store.FindAsync("datasets", "d/a.parquet", s_ct));
    }

    [Fact]
    public async Task Write_SenderGoesAway_LeavesNothing()
    {
        var bytes = Parquet("SELECT range AS x FROM range(1000)");

        await Assert.ThrowsAsync<InvalidDataException>(() => _writer.WriteAsync("d", "a.parquet", new OneWayStream(bytes) { FailAtEnd = true }, s_ct));

        Assert.Empty(await _bed.Store.ListAsync("datasets", "", s_ct).ToListAsync());
    }

    [Theory]
    [InlineData("_a.parquet", "names that start with '_' or '.' are ignored")]
    [InlineData(".tmp/a.parquet", "names that start with '_' or '.' are ignored")]
    [InlineData("../other/a.parquet", "contains the relative segment '..'")]
    [InlineData("/etc/a.parquet", "it begins with '/'")]
    public async Task Write_NameThatIsNoDataFile_IsRefusedWithAdvice(string path, string advice)
    {
        var e = await Assert.ThrowsAsync<InvalidObjectNameException>(() => WriteAsync(path, Parquet("SELECT 1 AS x")));

        Assert.Contains(advice, e.Message, StringComparison.Ordinal);
        Assert.Empty(await _bed.Store.ListAsync("datasets", "", s_ct).ToListAsync());
    }

    [Fact]
    public async Task Write_WhatIsNoTable_IsRefusedWithAdvice() =>
        Assert.Contains("neither Parquet nor delimited text", (await Assert.ThrowsAsync<InvalidObjectNameException>(() => WriteAsync("data.docx", "a,b\n1,2\n"u8.ToArray()))).Message, StringComparison.Ordinal);

    [Fact]
    public async Task Write_TextAndParquet_MakeOneTable()
    {
        await WriteAsync("a.parquet", Parquet("SELECT 1::BIGINT AS x, 'Köln' AS city"));
        await WriteAsync("b.csv", "x;city\r\n2;Bonn\r\n"u8.ToArray());
        await WriteAsync("b.csv", "x;city\r\n3;Bonn\r\n"u8.ToArray());

        Assert.Equal(["1 Köln", "3 Bonn"], await _bed.RowsAsync("d", "x || ' ' || city"));
    }

    [Fact]
    public async Task Write_PartitionFoldersThatMakeNoColumn_AreRefused() =>
        await Assert.ThrowsAsync<SchemaMismatchException>(() => WriteAsync("a=1/a=2/x.parquet", Parquet("SELECT 1 AS x")));

    [Theory]
    [InlineData("a/b")]
    [InlineData("..")]
    public async Task Write_DatasetThatIsNoName_IsRefused(string dataset) =>
        await Assert.ThrowsAsync<InvalidObjectNameException>(
            () => _writer.WriteAsync(dataset, "a.parquet", new MemoryStream(Parquet("SELECT 1 AS x")), s_ct));

    [Fact]
    public async Task Complete_FilesThatDisagree_SaysSoAndWritesNoMarker()
    {
        await WriteAsync("a.parquet", Parquet("SELECT 1 AS x"));
        await _bed.Store.WriteAsync("datasets", "d/b.parquet", new MemoryStream(Parquet("SELECT 'text' AS x")), WriteCondition.None, s_ct);

        await Assert.ThrowsAsync<SchemaMismatchException>(() => _writer.CompleteAsync("d", s_ct));

        Assert.Null(await _bed.Store.FindAsync("datasets", "d/_SUCCESS", s_ct));
    }

    [Fact]
    public async Task Complete_NoFiles_SaysThatThereIsNoDataset() =>
        await Assert.ThrowsAsync<DatasetNotFoundException>(() => _writer.CompleteAsync("d", s_ct));

    [Theory]
    [InlineData("feb.parq", "d/feb.parquet")]
    [InlineData("day=1/000000_0", "d/day=1/000000_0.parquet")]
    public async Task Write_ParquetWithoutItsExtension_IsTakenByItsFirstBytes(string path, string stored)
    {
        Assert.Equal(stored, (await WriteAsync(path, Parquet("SELECT 1 AS x"))).Path);
        Assert.Equal(["1"], await _bed.RowsAsync("d", "x"));
    }

    // Once a dataset has been replaced, it takes files when their upload is closed.
    [Fact]
    public async Task Write_ToADatasetWithALog_CountsWhenTheUploadIsClosed()
    {
        await _writer.WriteAsync("d", "a.parquet", new MemoryStream(Parquet("SELECT 1 AS x")), s_ct, waits: true);
        await _writer.CompleteAsync("d", s_ct, replace: true);
        await WriteAsync("b.parquet", Parquet("SELECT 2 AS x, 'new' AS y"));
        await WriteAsync("a.parquet", Parquet("SELECT 3 AS x"));
        Assert.Equal(["1"], await _bed.RowsAsync("d", "x"));

        await _writer.CompleteAsync("d", s_ct);

        Assert.Equal(["2 new", "3 -"], (await _bed.RowsAsync("d", "x || ' ' || coalesce(y, '-')")).Order(StringComparer.Ordinal));
        await _writer.CompleteAsync("d", s_ct);
        Assert.Equal(2, (await _bed.Catalog.HistoryAsync("d", 10, s_ct)).Count);
    }

    [Fact]
    public async Task Write_ABlobThatWasOverwrittenWhereItLies_JoinsAnew()
    {
        await WriteAsync("a.parquet", Parquet("SELECT 1 AS x"));
        await _bed.Tables.FindAsync("d", s_ct);
        await _bed.Store.WriteAsync("datasets", "d/a.parquet", new MemoryStream(Parquet("SELECT 2 AS x FROM range(50)")), WriteCondition.None, s_ct);

        var summary = (await _writer.Completer.CompleteAsync("d", null, replace: false, s_ct))?.Summary;

        Assert.Equal(50, (await _bed.RowsAsync("d", "x")).Count);
        Assert.Equal((50L, 1L), (summary!.RowsAdded, summary.RowsRemoved));
        Assert.Null(await _writer.Completer.CompleteAsync("d", null, replace: false, s_ct));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Complete_ToReplace_PutsTheNewFilesInThePlaceOfAll(bool hasLog)
    {
        await WriteAsync("a.parquet", Parquet("SELECT 'old' AS x"));
        await WriteAsync("b.parquet", Parquet("SELECT 'old' AS x"));
        if (hasLog) await _bed.Tables.FindAsync("d", s_ct);
        await _writer.WriteAsync("d", "b.parquet", new MemoryStream(Parquet("SELECT 7 AS x")), s_ct, waits: true);
        Assert.Equal(["old", "old"], await _bed.RowsAsync("d", "x"));

        await _writer.CompleteAsync("d", s_ct, replace: true);

        Assert.Equal(["7"], await _bed.RowsAsync("d", "x"));
    }

    [Theory]
    [InlineData("c.parquet", "SELECT 'text' AS x", "column 'x' is INTEGER in the dataset but VARCHAR in 'c.parquet'")]
    [InlineData("day=1/c.parquet", "SELECT 1 AS x", "which is not partitioned: 'day=1/c.parquet' has folders for day")]
    public async Task Complete_FilesThatDoNotFit_LeaveTheDatasetAsItWas(string path, string sql, string reason)
    {
        await _writer.WriteAsync("d", "a.parquet", new MemoryStream(Parquet("SELECT 1 AS x")), s_ct, waits: true);
        await _writer.CompleteAsync("d", s_ct, replace: true);
        await WriteAsync(path, Parquet(sql));

        Assert.Contains(reason, (await Assert.ThrowsAsync<IncompatibleColumnsException>(() => _writer.CompleteAsync("d", s_ct))).Message, StringComparison.Ordinal);

        Assert.Equal(["1"], await _bed.RowsAsync("d", "x"));
        await _writer.CompleteAsync("d", s_ct);
    }

    [Fact]
    public async Task Write_ADeltaTableWithItsLog_IsReadByThat()
    {
        var (old, live) = (Parquet("SELECT 1 AS x"), Parquet("SELECT 2 AS x"));
        await WriteAsync("old.parquet", old);
        await WriteAsync("live.parquet", live);
        const string Schema = """{\"type\":\"struct\",\"fields\":[{\"name\":\"x\",\"type\":\"integer\",\"nullable\":true,\"metadata\":{}}]}""";
        var log = $$$"""
            {"protocol":{"minReaderVersion":1,"minWriterVersion":2}}
            {"metaData":{"id":"1","format":{"provider":"parquet"},"schemaString":"{{{Schema}}}","partitionColumns":[]}}
            {"add":{"path":"live.parquet","partitionValues":{},"size":{{{live.Length}}},"modificationTime":0,"dataChange":true}}
            """;
        await WriteAsync("_delta_log/00000000000000000000.json", Encoding.UTF8.GetBytes(log));
        await _writer.CompleteAsync("d", s_ct);

        Assert.Equal(["2"], await _bed.RowsAsync("d", "x"));
        await WriteAsync("_delta_log/00000000000000000000.json", Encoding.UTF8.GetBytes(log));
        await Assert.ThrowsAsync<IncompatibleColumnsException>(() => WriteAsync("_delta_log/00000000000000000000.json", Encoding.UTF8.GetBytes(log + "\n")));
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Delete_KilledAtAnyStep_NobodySeesAnyOfItAndTheNameIsFree(bool hasLog)
    {
        var remover = new DatasetRemover(_bed.Store, _bed.Listing, _bed.Tables);
        for (var step = 1; ; step++)
        {
            await WriteAsync("a.parquet", Parquet("SELECT 1 AS x"));
            await WriteAsync("b.parquet", Parquet("SELECT 2 AS x"));
            if (hasLog) await _bed.Tables.FindAsync("d", s_ct);
            _bed.Store.KillAt(step);
            var killed = false;
            try
            {
                await remover.RemoveAsync("d", s_ct);
            }
            catch (StorageClient.KilledException)
            {
                killed = true;
            }

            _bed.Store.KillAt(0);
            // Before its first step, it is as if nobody had asked.
            Assert.Equal(step == 1 ? ["1", "2"] : [], await _bed.RowsAsync("d", "x"));
            if (step == 1) await remover.RemoveAsync("d", s_ct);
            Assert.Empty(await _bed.Catalog.ListAsync(s_ct));

            // Who deletes may still be alive. Its last step, which deletes an earlier start marker, comes when the name is free.
            if (killed && step > 2 && (await StoredData.PathsAsync(_bed.Store)).Count > 0)
                Assert.True((await Assert.ThrowsAnyAsync<StorageException>(
                    () => _bed.Tables.CommitAsync("d", _ => (TableChange?)null, s_ct))).IsTransient);
            _time.Advance(TimeSpan.FromMinutes(1));
            await _bed.Tables.CommitAsync("d", _ => new TableChange("WRITE") { Columns = [new("y", "BIGINT")], IsWhole = true }, s_ct);
            Assert.Equal("y", Assert.Single((await _bed.Catalog.FindAsync("d", s_ct)).Columns).Name);
            await remover.RemoveAsync("d", s_ct);
            Assert.Empty(await StoredData.PathsAsync(_bed.Store));
            await Assert.ThrowsAsync<NotFoundException>(() => remover.RemoveAsync("d", s_ct));
            if (!killed)
            {
                Assert.True(step > 3, $"There were only {step} steps.");
                return;
            }
        }
    }

    private DatasetWriter Writer(params INamedFileFormat[] formats) =>
        new(_bed.Store, _bed.Listing, _bed.Catalog, _bed.Tables, formats, TestPseudonyms.Of(_bed.Store));

    private byte[] Parquet(string sql)
    {
        var file = _bed.Folder[$"{Guid.NewGuid():N}.parquet"];
        _duck.Write(sql, file);
        return File.ReadAllBytes(file);
    }

    private Task<ObjectInfo> WriteAsync(string path, byte[] content) => _writer.WriteAsync("d", path, new MemoryStream(content), s_ct);
}
