using Pipeline.Storage;
using Pipeline.Tests.Batch.Statements;

namespace Pipeline.Tests.Storage.Datasets;

/// <summary>A table keeps its columns, types and partitions through every load, also while it has no rows.</summary>
public sealed class DeclaredTypesTests : IDisposable
{
    private const string Schema = "id INTEGER, amount DECIMAL(10,2), phone VARCHAR, note VARCHAR";

    private readonly GrowingDataset _t = new();

    public void Dispose() => _t.Dispose();

    [Theory]
    [InlineData("a.csv", "id,amount,phone\n1,12.50,+4930123\n", false)]
    [InlineData("a.csv", "id,amount,phone\n1,12.50,+4930123\n", true)]
    [InlineData("a.jsonl", """{"id":1,"amount":12.5,"phone":"+4930123"}""", false)]
    [InlineData("a.parquet", "select 1::BIGINT as id, 12.5::DOUBLE as amount, '+4930123' as phone", false)]
    public async Task Upload_ToADeclaredTable_HasItsTypes(string path, string content, bool replace)
    {
        await RunAsync($"create table t ({Schema})");

        await _t.UploadAsync(path, content, replace);
        await _t.UploadAsync(path, content, replace);

        Assert.Equal((Schema, "1 12.50 +4930123"), (await SchemaAsync(), await _t.ReadAsync("concat_ws(' ', id, amount, phone, note)")));
        await _t.AssertConformsAsync();
    }

    [Theory]
    [InlineData("a.csv", "id,amount\nabc,1\n", "line 2 has 'abc' in column 'id'")]
    [InlineData("a.csv", "id,amount\n1,1\n5000000000,1\n", "line 3 has '5000000000' in column 'id'")]
    [InlineData("a.jsonl", """{"amount":0.125}""", "line 1 has '0.125' in column 'amount'")]
    [InlineData("a.parquet", "select 0.125::DOUBLE as amount", "has '0.125' in column 'amount'")]
    [InlineData("a.parquet", "select DATE '2026-01-02' as phone", "column 'phone' is VARCHAR in the dataset but DATE")]
    public async Task Upload_OfAValueThatDoesNotFit_IsRefused(string path, string content, string error)
    {
        await RunAsync($"create table t ({Schema})");

        var refused = await Assert.ThrowsAnyAsync<StorageException>(() => _t.UploadAsync(path, content));

        Assert.Contains(error, refused.Message, StringComparison.Ordinal);
        Assert.Equal((Schema, ""), (await SchemaAsync(), await _t.ReadAsync("id")));
    }

    [Theory]
    [InlineData("truncate t")]
    [InlineData("delete from t where id > 0")]
    public async Task Load_OfAnEmptiedTable_KeepsItsSchema(string statement)
    {
        await RunAsync("create table t as select 1 as id, 1.5::DECIMAL(10,2) as amount, 'x' as phone, 'y' as note");
        await RunAsync(statement);
        await Assert.ThrowsAnyAsync<StorageException>(() => _t.UploadAsync("bad.csv", "id,amount\nabc,1\n"));
        await _t.UploadAsync("a.csv", "id,amount,phone\n2,12.50,030123\n");
        Assert.Equal((Schema, "12.50 030123"), (await SchemaAsync(), await _t.ReadAsync("amount || ' ' || phone")));

        await RunAsync(statement);
        Assert.Null(await _t.EndJobAsync(await _t.BeginJobAsync("select 3 as id", "append")));

        Assert.Equal((Schema, "3"), (await SchemaAsync(), await _t.ReadAsync("id")));
    }

    [Theory]
    [InlineData("append")]
    [InlineData("fail")]
    public async Task Job_ThatAddsToADeclaredTable_MustFitItsTypes(string mode)
    {
        await RunAsync($"create table t ({Schema})");

        var error = await _t.EndJobAsync(await _t.BeginJobAsync("select 1::BIGINT as id, 0.125::DOUBLE as amount", mode));
        Assert.Null(await _t.EndJobAsync(await _t.BeginJobAsync("select 2::BIGINT as id, 0.5::DOUBLE as amount", mode)));

        Assert.Contains("'0.125' in column 'amount'", error, StringComparison.Ordinal);
        Assert.Equal((Schema, "0.50"), (await SchemaAsync(), await _t.ReadAsync("amount")));
        await _t.AssertConformsAsync();
    }

    [Fact]
    public async Task Statements_ThatChangeTheTable_DecideWhetherItIsDeclared()
    {
        await RunAsync("create table old (id integer)");
        await RunAsync("alter table old rename to t");
        await Assert.ThrowsAnyAsync<StorageException>(() => _t.UploadAsync("a.csv", "id\n5000000000\n"));

        await RunAsync("alter table t alter column id type bigint");
        await _t.UploadAsync("a.csv", "id\n5000000000\n");
        await Assert.ThrowsAnyAsync<StorageException>(() => _t.UploadAsync("b.csv", "id\n0.5\n"));

        await RunAsync("create or replace table t as select 1 as id");
        await _t.UploadAsync("b.csv", "id\n0.5\n");
        Assert.Equal("0.5 1.0", await _t.ReadAsync("id"));
    }

    [Fact]
    public async Task Upload_WithThePartitionColumnInTheFile_IsSplitAndCanBeReplaced()
    {
        await RunAsync("create table t (id integer, day date) partitioned by (day)");
        await _t.UploadAsync("a.csv", "id,day\n1,2026-01-01\n2,2026-01-02\n3,\n");
        await _t.UploadAsync("day=2026-01-03/b.csv", "id\n4\n");
        Assert.Equal("1 2026-01-01 2 2026-01-02 3 4 2026-01-03", await _t.ReadAsync("concat_ws(' ', id, day)"));

        var summary = await UploadAsync("a.csv", "id,day\n5,2026-01-02\n");

        Assert.Equal((1L, 3L), (summary.RowsAdded, summary.RowsRemoved));
        Assert.Equal(("id INTEGER, day DATE", "4 5"), (await SchemaAsync(), await _t.ReadAsync("id")));
        Assert.Equal(["day"], (await _t.TableAsync()).Metadata.PartitionColumns);
        Assert.Empty(await _t.LeftoversAsync());
    }

    [Fact]
    public async Task Upload_Summary_HasTheRowsAndTheChangedColumns()
    {
        await _t.UploadAsync([("a.csv", "id\n1\n2\n"), ("b.csv", "id\n3\n")]);
        await _t.CompactAsync();

        var summary = await UploadAsync("a.csv", "id,note\n4.5,x\n");

        Assert.Equal((1L, 2L), (summary.RowsAdded, summary.RowsRemoved));
        Assert.Equal(["Column 'id' has changed from BIGINT to DOUBLE.", "New in the dataset: 'note'."], summary.Warnings);
    }

    private async Task<UploadSummary> UploadAsync(string path, string content)
    {
        var id = _t.NextId();
        await _t.PutAsync(path, content, id);
        return (await _t.Writer.CompleteAsync("t", id, replace: false, default))!.Summary;
    }

    private async Task RunAsync(string sql)
    {
        var id = _t.NextId();
        await _t.Bed.RunAsync(await StatementRuns.SpecAsync(sql), $"job-{id}", id);
    }

    private async Task<string> SchemaAsync() =>
        string.Join(", ", (await _t.TableAsync()).Columns.Select(column => $"{column.Name} {column.SqlType}"));
}
