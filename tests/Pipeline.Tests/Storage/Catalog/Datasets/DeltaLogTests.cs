using Pipeline.Storage;

namespace Pipeline.Tests.Storage.Datasets;

/// <summary>Logs that are long, incomplete, or from version 1.0.</summary>
public sealed class DeltaLogTests : IDisposable
{
    private readonly GrowingDataset _t = new();

    public void Dispose() => _t.Dispose();

    [Fact]
    public async Task Version_WhoseCommitIsMissing_IsAnError()
    {
        await CommitUpToAsync(101);
        File.Delete(_t.Bed.Folder["datasets", DeltaPath.Commit("t", 5)]);

        var error = await Assert.ThrowsAnyAsync<StorageException>(
            () => _t.Bed.Get<DatasetCatalog>().FindAsync(new DatasetVersion("t", 5), default));

        Assert.Contains("version 5 is missing from its log", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData(null, 0)]
    [InlineData("""{"version":100}""", 100)]
    [InlineData("""{"version":77}""", 0)]
    [InlineData("""{"version":""", 0)]
    public async Task Listing_StartsAtTheLastCheckpoint_IfThatIsValid(string? hint, long first)
    {
        await CommitUpToAsync(101);
        var path = _t.Bed.Folder["datasets", DeltaPath.LastCheckpoint("t")];
        File.Delete(path);
        if (hint is not null)
            await File.WriteAllTextAsync(path, hint);

        var log = (await DeltaLogListing.FromLastCheckpointAsync(_t.Store, "t", default)).Entries;

        Assert.Equal((first, 101, 101), (log[0].File.Version, log[^1].File.Version, (await _t.TableAsync()).Version));
    }

    [Fact]
    public async Task Listing_AcrossAThousand_FindsTheLatestCommit()
    {
        Directory.CreateDirectory(_t.Bed.Folder["datasets", "t", DeltaPath.Log]);
        foreach (var path in new[] { DeltaPath.Commit("t", 5), DeltaPath.Checkpoint("t", 1_999), DeltaPath.Commit("t", 2_000) })
            await File.WriteAllTextAsync(_t.Bed.Folder["datasets", path], "");
        await File.WriteAllTextAsync(_t.Bed.Folder["datasets", DeltaPath.LastCheckpoint("t")], """{"version":1999}""");

        Assert.Equal(
            [1_999, 2_000],
            (await DeltaLogListing.FromLastCheckpointAsync(_t.Store, "t", default)).Entries.Select(entry => entry.File.Version));
    }

    [Theory]
    [InlineData(5, true)] // EIO
    [InlineData(28, true)] // ENOSPC
    [InlineData(22, false)] // EINVAL: the file system cannot flush folders.
    public void Flush_OfAFolderThatFails_IsNoDurableCommit(int error, bool throws) =>
        Assert.Equal(throws, Record.Exception(() => DurableFolder.ThrowIfFlushFailed("folder", error)) is IOException { HResult: var code }
            && code == error);

    [Fact]
    public async Task Repair_OfATableFromVersionOne_DropsColumnMappingAndConvertsFiles()
    {
        await WriteAsVersionOneAsync(own: true);

        await _t.Bed.Get<TableCommitter>().RepairAsync("t", default);
        await _t.Bed.Get<TableCommitter>().RepairAsync("t", default);

        var table = await _t.TableAsync();
        Assert.Equal((1, new DeltaProtocol()), (table.Version, table.Protocol));
        Assert.DoesNotContain(
            "columnMapping", table.Metadata.SchemaString + string.Concat(table.Metadata.Configuration.Keys), StringComparison.Ordinal);
        Assert.Equal("10.0", await _t.ReadAsync("\"Order ID\""));
        await _t.AssertConformsAsync();
    }

    [Fact]
    public async Task Append_ToAMappedTableOfAnotherEngine_NumbersNestedFields()
    {
        await WriteAsVersionOneAsync(own: false);

        await _t.UploadAsync("b.parquet", "select 1 as \"Order ID\", [{ 'a': 1 }] as s");

        var field = (await _t.TableAsync()).Columns[1].Type["elementType"]!["fields"]![0]!["metadata"]!;
        Assert.Equal((3, "a"), ((int)field["delta.columnMapping.id"]!, (string?)field["delta.columnMapping.physicalName"]));
    }

    [Fact]
    public async Task Upload_OfAFileThatVersionOneCompacted_IsRejected()
    {
        _t.Bed.Add("t/a.parquet", "select 1 as id");
        await _t.Writer.CompleteAsync("t", default);
        _t.Bed.Add("t/compacted~0123456789ab-0.parquet", "select 1 as id");
        var compacted = DeltaFiles.Describe(
            "t", (await _t.Store.FindAsync(DatasetFolders.Container, "t/compacted~0123456789ab-0.parquet", default))!);
        await _t.Bed.Get<TableCommitter>().CommitAsync(
            "t", table =>
                new TableChange("OPTIMIZE") { Added = [compacted], Removed = [.. table!.Files.Values], DataChange = false }, default);

        var error = await Assert.ThrowsAsync<IncompatibleColumnsException>(() => _t.UploadAsync("a.parquet", "select 1 as id"));

        Assert.StartsWith("Pipeline 1.0 merged 'a.parquet'", error.Message, StringComparison.Ordinal);
        Assert.Equal("1", await _t.ReadAsync("id"));
    }

    private async Task CommitUpToAsync(int version)
    {
        await _t.UploadAsync("a.csv", "id\n1\n");
        for (var i = 1; i <= version; i++)
            await _t.Bed.Get<TableCommitter>().CommitAsync("t", _ => new TableChange("WRITE"), default);
    }

    // Column mapping for a name with a space, and a column that was widened without its file.
    private async Task WriteAsVersionOneAsync(bool own)
    {
        _t.Bed.Add("t/a.parquet", "select 10 as \"Order ID\"");
        var settings = new Dictionary<string, string?> { ["delta.columnMapping.mode"] = "name" };
        settings[own ? DeltaMetadata.OfPipeline : "owner"] = "true";
        var schema = DeltaSchema.Write(ColumnMapping.AssignIds([DeltaColumn.Of("Order ID", "DOUBLE")], settings));
        var file = await _t.Store.FindAsync(DatasetFolders.Container, "t/a.parquet", default);
        await _t.Bed.Get<DatasetListing>().Log.Committer.TryCommitAsync("t", null, "WRITE",
        [
            new DeltaAction { Protocol = new DeltaProtocol { MinReaderVersion = 2, MinWriterVersion = 5 } },
            new DeltaAction { MetaData = new DeltaMetadata { Id = "1", SchemaString = schema, Configuration = settings } },
            new DeltaAction { Add = DeltaFiles.Describe("t", file!) },
        ], default);
    }
}
