using System.Text.Json.Nodes;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Storage;
using Pipeline.Tests.Storage.Datasets;

namespace Pipeline.Tests.Storage.Delta;

/// <summary>Rules that another engine has set for a table.</summary>
public sealed class TableRulesTests : IDisposable
{
    private static readonly DeltaColumn s_sku = DeltaColumn.Of("sku", "INTEGER", nullable: false);

    private readonly GrowingDataset _t = new();

    public void Dispose() => _t.Dispose();

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("upload", "null::int as sku, 1 as n")]
    [InlineData("upload --replace", "null::int as sku")]
    [InlineData("append", "null::int as sku")]
    [InlineData("append", "1 as n")]
    [InlineData("replace", "null::int as sku")]
    public async Task Writer_WithoutAValueForANotNullColumn_IsRejected(string writer, string select)
    {
        await CreateAsync([s_sku], "select 7 as sku");

        Assert.Contains("column 'sku', a row has no value", await WriteAsync(writer, select), StringComparison.Ordinal);

        Assert.Equal("7", await _t.ReadAsync("sku"));
        Assert.Empty(await _t.LeftoversAsync());
        Assert.Null(await WriteAsync(writer, "8 as sku"));
        Assert.False((await _t.TableAsync()).Columns[0].Nullable);
    }

    [Theory]
    [InlineData("null::int as sku", "NOT NULL")]
    [InlineData("1 as n", "it lacks 'sku'")]
    public async Task FirstRows_OfAnEmptyTable_DoNotDropItsRules(string select, string error)
    {
        await CreateAsync([s_sku], rows: null);

        Assert.Contains(error, await WriteAsync("upload", select), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Upload_ThatLacksANotNullColumn_IsRejected()
    {
        await CreateAsync([s_sku], "select 7 as sku");
        Assert.Null(await WriteAsync("upload", "8 as sku, 1 as n"));

        Assert.Contains("column 'sku', a row has no value", await WriteAsync("upload", "1 as n"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Widening_KeepsNotNullAndTheComment()
    {
        await CreateAsync([s_sku with { Metadata = new JsonObject { ["comment"] = "the article" } }], "select 7 as sku");

        Assert.Null(await WriteAsync("upload", "5000000000 as sku"));

        var column = (await _t.TableAsync()).Columns[0];
        Assert.Equal(("BIGINT", false, "the article"), (column.SqlType, column.Nullable, (string?)column.Metadata["comment"]));
    }

    [Theory]
    [InlineData("\"varchar(3)\"", "{}", "'äöü'", "'abcd'")]
    [InlineData("\"string\"", """{"__CHAR_VARCHAR_TYPE_STRING":"char(2)"}""", "'ab'", "'abc'")]
    [InlineData("""{"type":"array","elementType":"integer","containsNull":false}""", "{}", "[1]", "[1, null]")]
    [InlineData("""{"type":"map","keyType":"string","valueType":"integer","valueContainsNull":false}""", "{}",
        "map {'a': 1}", "map {'a': null::int}")]
    [InlineData("""{"type":"struct","fields":[{"name":"a","type":"integer","nullable":false}]}""", "{}",
        "null::struct(a int)", "{'a': null::int}")]
    public async Task Value_ThatItsTypeForbids_IsRejected(string type, string metadata, string valid, string invalid)
    {
        await CreateAsync([new DeltaColumn("v", JsonNode.Parse(type)!, true, JsonNode.Parse(metadata)!.AsObject())], rows: null);

        Assert.Null(await WriteAsync("upload", $"{valid} as v"));
        Assert.Contains("in column 'v', a row has", await WriteAsync("upload", $"{invalid} as v"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Upload_ToTheNullPartitionOfANotNullColumn_IsRejected()
    {
        await CreateAsync([DeltaColumn.Of("n", "INTEGER"), DeltaColumn.Of("p", "VARCHAR", nullable: false)], rows: null);
        await CommitAsync(new DeltaAction { MetaData = (await _t.TableAsync()).Metadata with { PartitionColumns = ["p"] } });
        await _t.UploadAsync("p=a/1.parquet", "select 1 as n");

        await Assert.ThrowsAsync<IncompatibleColumnsException>(
            () => _t.UploadAsync("p=__HIVE_DEFAULT_PARTITION__/2.parquet", "select 2 as n"));
    }

    [Theory]
    [InlineData("owner")]
    [InlineData(DeltaMetadata.OfPipeline)]
    public async Task Column_ThatWasDroppedUnderMapping_CannotBeAddedAgain(string creator)
    {
        var settings = new Dictionary<string, string?> { ["delta.columnMapping.mode"] = "name", [creator] = "true" };
        var mapped = ColumnMapping.AssignIds([s_sku, DeltaColumn.Of("salary", "INTEGER")], settings);
        await CreateAsync([mapped[0]], "select 7 as sku, 90000 as salary", settings, new() { MinReaderVersion = 2, MinWriterVersion = 5 });

        Assert.Null(await WriteAsync("append", "8 as sku, 1 as bonus"));
        Assert.Contains("dropped values", await WriteAsync("append", "9 as sku, 1 as salary"), StringComparison.Ordinal);

        Assert.Equal(["sku", "bonus"], (await _t.TableAsync()).Columns.Select(column => column.Name));
    }

    [Fact]
    public async Task Restore_OfRowsFromBeforeAConstraint_IsRejected()
    {
        await CreateAsync([s_sku], "select -1 as sku");
        await _t.DeleteFileAsync("first.parquet");
        await SetAsync("delta.constraints.positive", "sku > 0");

        var error = await Assert.ThrowsAsync<StorageException>(() => RestoreAsync(0));

        Assert.Contains("delta.constraints.positive", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Restore_OfRowsThatWereUnderTheSameConstraint_Succeeds()
    {
        await CreateAsync([s_sku], "select 1 as sku", new() { ["delta.constraints.positive"] = "sku > 0" });
        await _t.DeleteFileAsync("first.parquet");

        await RestoreAsync(0);

        Assert.Equal("1", await _t.ReadAsync("sku"));
    }

    [Fact]
    public async Task Delete_FromATableThatIsAppendOnlyInUpperCase_IsRejected()
    {
        await CreateAsync([s_sku], "select 1 as sku", new() { ["delta.appendOnly"] = "TRUE" });

        var error = await Assert.ThrowsAsync<StorageException>(() => _t.DeleteFileAsync("first.parquet"));

        Assert.Contains("append-only", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("appendOnly", 1)]
    [InlineData("domainMetadata", 0)]
    public async Task Vacuum_OfAnOwnTable_RunsOnlyIfAllItsFeaturesAreKnown(string feature, int deleted)
    {
        await CreateAsync([s_sku], "select 1 as sku", new() { [DeltaMetadata.OfPipeline] = "true" });
        await _t.DeleteFileAsync("first.parquet");
        await CommitAsync(new DeltaAction { Protocol = new DeltaProtocol { MinWriterVersion = 7, WriterFeatures = [feature] } });
        var later = new DatasetListing(_t.Store, new FakeTimeProvider(DateTimeOffset.UtcNow.AddDays(30)));

        Assert.Equal(deleted, await later.Upkeep.VacuumAsync(await _t.TableAsync(), default));

        Assert.Equal(deleted, Directory.GetFiles(_t.Bed.Folder["datasets", "t", "_delta_log"], "*.checkpoint.parquet").Length);
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("delta.logRetentionDuration", "interval 60 days", true)]
    [InlineData("delta.enableExpiredLogCleanup", "False", true)]
    [InlineData("delta.logRetentionDuration", "interval 20 days", false)]
    public async Task LogCleanup_AfterAMonth_FollowsTheTablesSettings(string setting, string value, bool isRetained)
    {
        await CreateAsync([s_sku], rows: null, new() { [DeltaMetadata.OfPipeline] = "true", [setting] = value });
        await CommitAsync(new DeltaAction { Txn = new DeltaTransaction { AppId = "other" } });
        var table = await _t.TableAsync();
        var large = new DeltaSnapshot("t", table.Version, table.CommittedAt, new DeltaState(table)) { LogBytes = long.MaxValue };
        var later = new DatasetListing(_t.Store, new FakeTimeProvider(DateTimeOffset.UtcNow.AddDays(30)));

        await later.Upkeep.CheckpointAsync(large, default);

        Assert.Equal(isRetained, await _t.Store.FindAsync(DatasetFolders.Container, DeltaPath.Commit("t", 0), default) is not null);
    }

    private async Task CreateAsync(
        DeltaColumn[] columns, string? rows, Dictionary<string, string?>? settings = null, DeltaProtocol? protocol = null)
    {
        var metadata = new DeltaMetadata { Id = "1", SchemaString = DeltaSchema.Write(columns), Configuration = settings ?? [] };
        List<DeltaAction> actions = [new() { Protocol = protocol ?? new DeltaProtocol() }, new() { MetaData = metadata }];
        if (rows is not null)
        {
            _t.Bed.Add("t/first.parquet", rows);
            var file = await _t.Store.FindAsync(DatasetFolders.Container, "t/first.parquet", default);
            actions.Add(new DeltaAction { Add = DeltaFiles.Describe("t", file!) });
        }
        await _t.Bed.Get<DatasetListing>().Log.Committer.TryCommitAsync("t", null, "CREATE TABLE", actions, default);
    }

    private async Task SetAsync(string setting, string value) => await CommitAsync(new DeltaAction
    {
        MetaData = (await _t.TableAsync()).Metadata with { Configuration = new Dictionary<string, string?> { [setting] = value } },
    });

    private async Task CommitAsync(DeltaAction action) =>
        await _t.Bed.Get<DatasetListing>().Log.Committer.TryCommitAsync("t", await _t.TableAsync(), "ALTER TABLE", [action], default);

    private Task RestoreAsync(long version) => new TableRestore(_t.Store, _t.Bed.Get<DatasetCatalog>(), _t.Bed.Get<TableCommitter>())
        .RestoreAsync(new DatasetVersion("t", version), default);

    // The writer's error; null if it has committed.
    private async Task<string?> WriteAsync(string writer, string select)
    {
        if (!writer.StartsWith("upload", StringComparison.Ordinal))
            return await _t.EndJobAsync(await _t.BeginJobAsync($"select {select} from t", writer));
        var error = await Record.ExceptionAsync(() => _t.UploadAsync($"{_t.NextId()}.parquet", $"select {select}", writer != "upload"));
        return error is null ? null : Assert.IsType<IncompatibleColumnsException>(error).Message;
    }
}
