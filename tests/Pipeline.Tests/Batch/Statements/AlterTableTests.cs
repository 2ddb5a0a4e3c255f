using Pipeline.Storage;
using Pipeline.Tests.Storage.Datasets;
using Pipeline.Tests.Storage.Subjects;

namespace Pipeline.Tests.Batch.Statements;

/// <summary>The table <c>t</c> has two uploaded files, with one row each.</summary>
public sealed class AlterTableTests : IAsyncLifetime
{
    private static readonly object s_incremental = new
    {
        tables = new { fresh = new { dataset = "t", incremental = true } },
        output = new { dataset = "seen", mode = "append" },
    };

    private readonly GrowingDataset _t = new();

    private BatchBed Bed => _t.Bed;

    public async ValueTask InitializeAsync()
    {
        await _t.UploadAsync("a.parquet", "select 1 as id, 'ida@example.org' as email");
        await _t.UploadAsync("b.parquet", "select 2 as id, 'bob@example.org' as email");
    }

    public ValueTask DisposeAsync()
    {
        _t.Dispose();
        return ValueTask.CompletedTask;
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("alter table t add column n decimal(8, 2)", "select id, n, typeof(n) from t", "1,-,DECIMAL(8,2) 2,-,DECIMAL(8,2)")]
    [LongData("alter table t add if not exists id text", "select id + 1 from t", "2 3")]
    [LongData("alter table t drop column EMAIL", "from t", "1 2")]
    [InlineData("alter table t drop column if exists other", "select id from t", "1 2")]
    [LongData("alter table t rename id to \"Order Id\"", "select email from t where \"Order Id\" = 2", "bob@example.org")]
    [LongData("alter table t alter id set data type decimal(12, 2)", "select id from t", "1.00 2.00")]
    [InlineData("alter table t rename to u", "select id, input_file_name() from u", "1,a.parquet 2,b.parquet")]
    [LongData("truncate table t", "select count(*), count(email) from t", "0,0")]
    public async Task Statement_CrashedAtAnyWriteAndRepeated_HasItsEffectOnce(string statement, string query, string expected)
    {
        for (var step = 1; step <= 4; step++)
        {
            using var t = new GrowingDataset();
            await t.UploadAsync(
                [("a.parquet", "select 1 as id, 'ida@example.org' as email"), ("b.parquet", "select 2 as id, 'bob@example.org' as email")]);

            Assert.Matches("^0,0,[02],", await t.Bed.EndDespiteCrashAsync(await t.Bed.BeginAsync(statement), t.Store, step));

            Assert.Equal(expected, await t.Bed.SqlAsync(query));
        }
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("alter table t drop column email", "t", "select 5 as id", "2 5")]
    [InlineData("alter table t rename id to n", "t", "select 5 as n, 'x' as email", "2 5")]
    [InlineData("alter table t rename to u", "u", "select 5 as id, 'x' as email", "2 5")]
    public async Task Upload_OfACorrectedFileAfterwards_ReplacesItsRows(string statement, string table, string row, string expected)
    {
        await _t.CompactAsync();
        await Bed.SqlAsync(statement);
        if (table != "t") await Bed.SqlAsync($"alter table {table} rename to t");

        await _t.UploadAsync("a.parquet", row);

        Assert.Equal(expected, await Bed.SqlAsync("select #1 from t"));
        await _t.AssertConformsAsync();
    }

    [Fact]
    public async Task DroppedColumn_AddedAgain_IsEmpty_AndEarlierVersionsKeepIt()
    {
        await Bed.SqlAsync("alter table t drop email");
        await Bed.SqlAsync("alter table t add email text");

        Assert.Equal("1,- 2,-", await Bed.SqlAsync("from t"));
        Assert.Equal("2", await Bed.SqlAsync("select count(email) from t at (version => 1)"));
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("alter table t drop email")]
    [InlineData("create or replace table t as select id from t")]
    public async Task Erasure_ByAColumnThatIsGone_ReachesTheEarlierVersions(string statement)
    {
        await Bed.SqlAsync(statement);

        await Bed.Get<TableEraser>().EraseAsync("t", new DataSubject([new("email", "ida@example.org")]), default);

        Assert.Empty(StoreSearch.Find(Bed.Folder["datasets"], "ida@example.org"));
        Assert.Equal("1 2", await Bed.SqlAsync("from t"));
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("insert into t values (3, 'x')")]
    [InlineData("update t set id = 3")]
    [InlineData("create or replace table t as from t")]
    public async Task Writer_PlannedBeforeARename_Conflicts(string statement)
    {
        var run = await Bed.BeginAsync(statement);
        await Bed.SqlAsync("alter table t rename id to n");

        Assert.Contains("Write conflict", await Bed.EndAsync(run), StringComparison.Ordinal);
        Assert.Equal("1 2", await Bed.SqlAsync("select n from t"));
    }

    [Fact]
    public async Task IncrementalReader_GoesOnAfterARename_UnlessRowsWereUnread()
    {
        await Bed.SqlAsync("select id from fresh", s_incremental);
        await Bed.SqlAsync("alter table t rename id to n");
        await Bed.SqlAsync("insert into t values (3, 'x')");
        Assert.Equal("3", await Bed.SqlAsync("select n as id from fresh", s_incremental));

        await Bed.SqlAsync("insert into t values (4, 'x')");
        await Bed.SqlAsync("alter table t rename n to id");

        Assert.Contains(
            "rows that had not been read", await Bed.RefusedAsync("select id from fresh", s_incremental), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task RenamedOutput_KeepsItsPosition()
    {
        await Bed.SqlAsync("select id from fresh", s_incremental);
        await Bed.SqlAsync("alter table seen rename to other");
        await Bed.SqlAsync("alter table other rename to seen");

        await Bed.SqlAsync("select id from fresh", s_incremental);

        Assert.Equal("1 2", await Bed.SqlAsync("from seen"));
    }

    [Fact]
    public async Task Rename_OfATableThatIsWrittenMeanwhile_LosesNoRow()
    {
        _t.Store.After = async call =>
        {
            if (call.Path != DeltaPath.Commit("u", 0)) return;
            _t.Store.After = _ => Task.CompletedTask;
            await Bed.SqlAsync("insert into t values (3, 'x')");
        };

        Assert.Contains("keeps its name", await Bed.SqlAsync("alter table t rename to u"), StringComparison.Ordinal);

        Assert.Equal("1 2 3", await Bed.SqlAsync("select id from t"));
        Assert.False(await Bed.Get<DatasetCatalog>().ExistsAsync("u", default));
    }

    [Fact]
    public async Task Drop_ThatComesLate_LeavesANewTableOfThatName()
    {
        var late = await Bed.BeginAsync("drop table t");
        await Bed.SqlAsync("drop table t");
        Assert.Equal("0,0,0,-", await Bed.SqlAsync("drop table if exists t"));
        await Bed.SqlAsync("create table t as select 7");

        await Bed.EndAsync(late);

        Assert.Equal("7", await Bed.SqlAsync("from t"));
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("alter table t add id text", "already has a column 'id'")]
    [InlineData("alter table t rename id to Email", "already has a column 'Email'")]
    [InlineData("alter table t drop emial", "Did you mean 'email'?")]
    [InlineData("alter table t alter id type decimal(8, 2)", "DECIMAL(8,2) cannot hold every INTEGER. Use DECIMAL(12,2)")]
    [InlineData("alter table t alter email type int", "and cast it there")]
    [InlineData("alter table t add n serial", "ADD COLUMN with an identity is not supported")]
    [InlineData("alter table t add n nonsense", "nonsense")]
    [InlineData("alter table t set tblproperties (a = 1)", "The table option 'a' is not supported")]
    [InlineData("alter table t rename to p", "'p' already exists")]
    [InlineData("alter table t rename to \"a/b\"", "a/b")]
    [InlineData("alter table p rename day to d", "the table is partitioned by it")]
    [InlineData("alter table p drop id", "no column would be left")]
    [InlineData("alter table nothing add n int", "There is no dataset 'nothing'")]
    [InlineData("truncate m", "'m' is a materialized view, not a table")]
    [InlineData("drop materialized view t", "write DROP TABLE")]
    public async Task Statement_ThatDoesNotFit_IsRejected(string sql, string expected)
    {
        await Bed.SqlAsync("create table p partitioned by (day) as select 1 as id, 2 as day");
        await Bed.SqlAsync("create materialized view m as from p");

        Assert.Contains(expected, await Bed.RefusedAsync(sql), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Column_ThatIsPseudonymised_KeepsItsName()
    {
        await Bed.Get<DatasetPseudonyms>().KeepAsync("t", new PseudonymColumns(["email"]), default);

        Assert.Contains("it is pseudonymised", await Bed.RefusedAsync("alter table t rename email to mail"), StringComparison.Ordinal);
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("update set * when not matched then insert *", "1.0,ida@example.org,- 2.0,bob@example.org,new 2.5,-,more")]
    [InlineData("update set note = upper(s.note)", "1,ida@example.org,- 2,bob@example.org,NEW")]
    [InlineData("delete", "1,ida@example.org")]
    public async Task Merge_WithSchemaEvolution_AddsAndWidensWhatItAssigns(string clauses, string expected)
    {
        await Bed.SqlAsync("merge with schema evolution into t using (values (2.0, 'new'), (2.5, 'more')) s(id, note) on t.id = s.id "
            + $"when matched then {clauses}");

        Assert.Equal(expected, await Bed.SqlAsync("from t"));
        Assert.Equal(2, (await _t.TableAsync()).Version);
        await _t.AssertConformsAsync();
    }
}
