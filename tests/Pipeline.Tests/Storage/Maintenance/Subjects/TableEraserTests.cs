using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage.Subjects;

/// <summary>Erasure takes exactly one person's rows out of a dataset, and leaves no trace of the value in its folder.</summary>
[Trait("Tier", "Full")]
public sealed class TableEraserTests
{
    private const string Row = "coalesce(who::VARCHAR, '-') || '|' || n || '|' || coalesce(note, '-')";

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, TestTier.Count(gate: 3, inLongRun: 12))];

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Erase_SomebodyOfARandomTable_TakesTheirRowsAndNoOthers(int seed)
    {
        using var table = new SubjectTable(seed);
        await table.FillAsync();
        var eraser = Eraser(table.Bed);
        var copied = new StringWriter();
        Assert.Equal(table.Found, await eraser.FindAsync(SubjectTable.Dataset, table.Subject, copied, default));
        Assert.Equal(table.Found, copied.ToString().Count(c => c == '\n'));

        Assert.Empty(await eraser.EraseAsync(SubjectTable.Dataset, table.Subject, default));

        Assert.Equal(table.Others, (await table.Bed.RowsAsync(SubjectTable.Dataset, Row)).Order(StringComparer.Ordinal));
        Assert.Equal(0, await eraser.FindAsync(SubjectTable.Dataset, table.Subject, null, default));
        Assert.Empty(StoreSearch.Find(table.Bed.Folder["datasets"], table.Value.Replace("+00", "", StringComparison.Ordinal)));
        // It goes on as a table.
        await table.FillAsync();
        Assert.NotEmpty(await table.Bed.RowsAsync(SubjectTable.Dataset, Row));
    }

    [Fact]
    public async Task Erase_KilledAtEveryStep_TheNextOneEnds()
    {
        using var duck = new DuckDb();
        for (var step = 1; ; step++)
        {
            using var bed = new DatasetBed();
            Directory.CreateDirectory(bed.Folder["datasets", "d"]);
            duck.Write("SELECT 'anna@example.org' AS email, 1 AS n UNION ALL SELECT 'ben', 2", bed.Folder["datasets", "d", "a.parquet"]);
            var subject = new DataSubject([new SubjectKey("email", "anna@example.org")]);
            bed.Store.KillAt(step);
            var killed = false;
            try
            {
                await Eraser(bed).EraseAsync("d", subject, default);
            }
            catch (StorageClient.KilledException)
            {
                killed = true;
            }

            using var next = new DatasetBed(shared: bed.Folder);
            await Eraser(next).EraseAsync("d", subject, default);

            Assert.Equal(["ben"], await next.RowsAsync("d", "email"));
            Assert.Empty(StoreSearch.Find(bed.Folder["datasets"], "anna@example.org"));
            if (killed) continue;
            Assert.True(step > 5, $"There were only {step} steps.");
            return;
        }
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Erase_OvertakenByAnotherErasureAtEveryRead_Completes()
    {
        using var duck = new DuckDb();
        var subject = new DataSubject([new SubjectKey("email", "anna@example.org")]);
        for (var step = 1; ; step++)
        {
            using var bed = new DatasetBed();
            using var other = new DatasetBed(shared: bed.Folder);
            Directory.CreateDirectory(bed.Folder["datasets", "d"]);
            duck.Write("SELECT 'anna@example.org' AS email UNION ALL SELECT 'ben'", bed.Folder["datasets", "d", "a.parquet"]);
            var reads = 0;
            bed.Store.Before = call => !call.IsChange && Interlocked.Increment(ref reads) == step
                ? Eraser(other).EraseAsync("d", subject, default) : Task.CompletedTask;

            await Eraser(bed).EraseAsync("d", subject, default);

            Assert.Equal(["ben"], await other.RowsAsync("d", "email"));
            Assert.Empty(StoreSearch.Find(bed.Folder["datasets"], "anna@example.org"));
            if (reads >= step) continue;
            Assert.True(step > 5, $"There were only {step} reads.");
            return;
        }
    }

    [Fact]
    public async Task Erase_OfSomebodyWhoIsNotThere_ChangesNothing()
    {
        using var table = new SubjectTable(4);
        await table.FillAsync();
        table.Bed.Store.After = call => throw new InvalidOperationException($"Something was written: {call}.");

        Assert.Empty(await Eraser(table.Bed).EraseAsync(SubjectTable.Dataset, new DataSubject([new SubjectKey("who", "7"), new SubjectKey("other", table.Value)]), default));
    }

    [Fact]
    public async Task Erase_FromAPlainFolder_MakesATableOfItOnlyWhereItHasSomebody()
    {
        using var bed = new DatasetBed();
        using var duck = new DuckDb();
        foreach (var name in new[] { "one", "two" })
        {
            Directory.CreateDirectory(bed.Folder["datasets", name]);
            duck.Write($"SELECT '{name}@example.org' AS email, 1 AS n UNION ALL SELECT 'else', 2", bed.Folder["datasets", name, "a.parquet"]);
        }

        var subject = new DataSubject([new SubjectKey("email", "one@example.org")]);
        await Eraser(bed).EraseAsync("one", subject, default);
        await Eraser(bed).EraseAsync("two", subject, default);

        Assert.Equal(["else"], await bed.RowsAsync("one", "email"));
        Assert.Equal(["two@example.org", "else"], await bed.RowsAsync("two", "email"));
        Assert.False(Directory.Exists(bed.Folder["datasets", "two", "_delta_log"]));
        Assert.Empty(StoreSearch.Find(bed.Folder["datasets"], "one@example.org"));
    }

    // Row 3 is deleted already, and still in the file.
    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public async Task Erase_ARowOfAFileWithADeletionVector_LeavesNoneOfIt(int row)
    {
        using var bed = new DatasetBed();
        using var duck = new DuckDb();
        Directory.CreateDirectory(bed.Folder["datasets", "t", "_delta_log"]);
        duck.Write("SELECT 'person-' || range AS who, range::INTEGER AS x FROM range(40)", bed.Folder["datasets", "t", "a.parquet"]);
        const string Schema = """{"type":"struct","fields":[{"name":"who","type":"string","nullable":true,"metadata":{}},{"name":"x","type":"integer","nullable":true,"metadata":{}}]}""";
        await File.WriteAllLinesAsync(bed.Folder["datasets", "t", "_delta_log", "00000000000000000000.json"],
        [
            """{"protocol":{"minReaderVersion":3,"minWriterVersion":7,"readerFeatures":["deletionVectors"],"writerFeatures":["deletionVectors"]}}""",
            """{"metaData":{"id":"1","format":{"provider":"parquet","options":{}},"schemaString":SCHEMA,"partitionColumns":[],"configuration":{}}}""".Replace("SCHEMA", JsonSerializer.Serialize(Schema), StringComparison.Ordinal),
            """{"add":{"path":"a.parquet","partitionValues":{},"size":SIZE,"modificationTime":0,"dataChange":true,"deletionVector":{"storageType":"i","pathOrInlineDv":"^Bg9^0rr910000000000iXQKl0rr91000f55c8Xg0@@D72lkbi5=-{L","sizeInBytes":44,"cardinality":6}}}"""
                .Replace("SIZE", $"{new FileInfo(bed.Folder["datasets", "t", "a.parquet"]).Length}", StringComparison.Ordinal),
        ]);

        await Eraser(bed).EraseAsync("t", new DataSubject([new SubjectKey("who", $"person-{row}")]), default);

        Assert.Equal(Enumerable.Range(0, 40).Except([3, 4, 7, 11, 18, 29, row]).Select(x => $"{x}"), await bed.RowsAsync("t", "x"));
        Assert.DoesNotContain(duck.Rows($"SELECT who FROM read_parquet('{bed.Folder["datasets", "t"]}/*.parquet')"), r => (string)r[0]! == $"person-{row}");
    }

    private static TableEraser Eraser(DatasetBed bed) =>
        new(bed.Store, bed.Tables, bed.Listing, bed.Catalog, bed.Footers, new ParquetFetcher(bed.Store, bed.Footers), TimeProvider.System);
}
