using Pipeline.Storage;
using Pipeline.Tests.Storage.Datasets;

namespace Pipeline.Tests.Batch.Statements;

public sealed class StatementTests : IAsyncLifetime
{
    private const string Upsert = "on t.id = s.id when matched then update set * when not matched then insert *";

    private readonly GrowingDataset _t = new();

    private BatchBed Bed => _t.Bed;

    public async ValueTask InitializeAsync() => await _t.UploadAsync([("a.csv", "id,v\n1,a\n2,b\n"), ("b.csv", "id,v\n3,c\n4,d\n")]);

    public ValueTask DisposeAsync()
    {
        _t.Dispose();
        return ValueTask.CompletedTask;
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("update t set v = upper(v) where id > 3", "0,1,0", "1a 2b 3c 4D")]
    [InlineData("UPDATE \"T\" AS x SET x.v = 'where, from' /* set */ WHERE v IS DISTINCT FROM 'a' AND id < 3; -- end", "0,1,0",
        "1a 2where, from 3c 4d")]
    [InlineData("update t set v = s.v from (values (1, 'x')) s(id, v) where s.id = t.id", "0,1,0", "1x 2b 3c 4d")]
    [InlineData("update t set v = (select max(v) from t), id = id + 10 where id = 1", "0,1,0", "11d 2b 3c 4d")]
    [InlineData("delete from t where id in (2, 3, 4)", "0,0,3", "1a")]
    [InlineData("delete from t", "0,0,4", "")]
    [InlineData("with s(id) as (values (1), (1)) delete from t using s where s.id = t.id", "0,0,1", "2b 3c 4d")]
    [InlineData("insert into t values (5, 'e'), ('6', $$f$$)", "2,0,0", "1a 2b 3c 4d 5e 6f")]
    [InlineData("insert into t (v) select 'x'", "1,0,0", "-x 1a 2b 3c 4d")]
    [InlineData("with s as (select 'e' as v, 5 as id) insert into t by name from s", "1,0,0", "1a 2b 3c 4d 5e")]
    [InlineData("create or replace table t as select * from t where id = 1", "1,0,0", "1a")]
    [InlineData("merge into t using (select 'x' as v, 2 as id union all select 'y', 9) s " + Upsert, "1,1,0", "1a 2x 3c 4d 9y")]
    [InlineData("merge into t using (values (2, 'x'), (9, 'y')) s(id, v) using (id) when not matched then insert values (id, v || '!')",
        "1,0,0", "1a 2b 3c 4d 9y!")]
    [InlineData("merge into t using (values (1), (2), (3)) s(k) on id = k when matched and case when k = 1 then true end then do nothing "
        + "when matched and k = 2 then delete when matched then update set v = 'm' when not matched by source then update set v = v || v",
        "0,2,1", "1a 3m 4dd")]
    public async Task Statement_OfEachKind_IsOneCommit(string sql, string counts, string rows)
    {
        var result = await Bed.SqlAsync(sql, new { tables = new { t = "t" } });

        Assert.Equal($"{counts},1", result);
        Assert.Equal(rows, await RowsAsync());
        Assert.Empty(await _t.LeftoversAsync());
        await _t.AssertConformsAsync();
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("update t set w = 1", "no column 'w'")]
    [InlineData("update t set v = 1, V = 2", "assigned twice")]
    [InlineData("update t set v = 1\nwhere idd = 1", "(line 2, column 7)")]
    [InlineData("update t set v = 'it''s", "never closed. (line 1, column 18)")]
    [InlineData("update t set id = max(id)", "into a subquery")]
    [InlineData("update t set v.x = 1", "struct_update")]
    [InlineData("update t set v = where id = 1", "expected a value, but found 'where'. (line 1")]
    [InlineData("delete from t where id = 1) or (true", "expected the end of the statement")]
    [InlineData("delete from t where id in (from read_csv('/etc/passwd'))", "read_csv is not allowed")]
    [InlineData("delete from t returning max(id)", "RETURNING takes expressions over one row")]
    [InlineData("delete from t; delete from t", "one statement")]
    [InlineData("delete from my-table", "double quotes")]
    [InlineData("delete from u", "no dataset 'u'")]
    [InlineData("insert into t values (1)", "has 2 columns, but 1 values")]
    [InlineData("insert into t select idd, v from t", "(line 1, column 22)")]
    [InlineData("insert into t values (1, 'a') on conflict (id) do nothing", "names no PRIMARY KEY")]
    [InlineData("create table t as select 1", "already exists")]
    [InlineData("create table u (id int references t (a, b))", "as many columns as it has")]
    [InlineData("create table u partitioned by (day) as select 1 as a, 2 as b", "no column 'day'")]
    [InlineData("create table \"../u\" as select 1", "/query: ")]
    [InlineData("merge into t using t s on true when matched then delete when matched and true then delete", "never applies")]
    [InlineData("merge into t using (select 1 as id) s " + Upsert, "column named \"v\"")]
    [InlineData("from t at (version => 7)", "version 7 does not exist")]
    [InlineData("from t at (version => id)", "constant version")]
    [InlineData("select input_file_name() from t a, t b", "input_file_name(a)")]
    public async Task Statement_ThatIsWrong_IsRefusedWithItsReason(string sql, string reason) =>
        Assert.Contains(reason, await Bed.RefusedAsync(sql), StringComparison.Ordinal);

    [Fact]
    public async Task Merge_WithTwoSourceRowsForOne_ChangesNothing()
    {
        var error = await Bed.SqlAsync($"merge into t using (values (1, 'x'), (3, 'y'), (3, 'z'), (9, 'n')) s(id, v) {Upsert}");

        Assert.Contains("Several source rows match one row of dataset 't' (id = 3, v = c)", error, StringComparison.Ordinal);
        Assert.Equal("1a 2b 3c 4d", await RowsAsync());
    }

    [Fact]
    public async Task Update_WithAParameter_RewritesOnlyTheFileThatItTouches()
    {
        var before = (await _t.TableAsync()).Files.Keys.Select(key => key.Path).Order(StringComparer.Ordinal).ToList();

        await Bed.SqlAsync("update t set v = $v where id = 3", new { parameters = new { v = "'; --" } });

        var after = await _t.TableAsync();
        Assert.Equal(before[1], Assert.Single(after.Removed.Keys).Path);
        Assert.Equal("1a 2b 3'; -- 4d", await RowsAsync());
        Assert.Equal("0,0,0,1", await Bed.SqlAsync("delete from t where id = 99"));
    }

    [Fact]
    public async Task Rows_AfterACompactionAndAnUpdate_StillBelongToTheirUploads()
    {
        await _t.CompactAsync();
        await Bed.SqlAsync("merge into t using (values (1, 'x'), (3, 'y')) s(id, v) on t.id = s.id "
            + "when matched and s.id = 1 then delete when matched then update set *");

        Assert.Equal("2,b,a.csv 3,y,b.csv 4,d,b.csv", await Bed.SqlAsync("select *, input_file_name() from t"));
        Assert.Equal("3 4", await Bed.SqlAsync("select id from t x join (select 1) on true where input_file_name(x) = 'b.csv'"));
        await _t.UploadAsync("b.csv", "id,v\n5,e\n");
        Assert.Equal("2b 5e", await RowsAsync());
    }

    [Fact]
    public async Task CreateTable_IfNotExists_CreatesItOnce()
    {
        const string Create = "create table if not exists u (id bigint, amount decimal(10, 2), day date) partitioned by (day)";

        Assert.Equal("0,0,0,0", await Bed.SqlAsync(Create));
        await Bed.SqlAsync("insert into u values (1, 2.5, '2026-12-01')");
        Assert.Equal("0,0,0,-", await Bed.SqlAsync(Create));
        Assert.Equal("0,1,0,2", await Bed.SqlAsync("update u set day = day + 1"));

        Assert.Equal("1,2.50", await Bed.SqlAsync("select id, amount from u where day = '2026-12-02'"));
        Assert.Equal(["day"], (await Bed.Get<DatasetCatalog>().FindAsync("u", default)).PartitionColumns);
    }

    [Fact]
    public async Task Update_OfAPlainFolder_MakesItATable()
    {
        Bed.Add("plain/day=1/a.parquet", "select range as id, TIMESTAMP '2026-12-01' as seen, uuid() as key from range(3)");

        Assert.Equal("0,1,0,1", await Bed.SqlAsync("update plain set seen = seen + interval 1 hour where id = 2"));
        Assert.Equal("2026-12-01 01:00:00,3", await Bed.SqlAsync("select max(seen), count(distinct key) from plain"));
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("update t set v = 'x' where id = 4", true)]
    [InlineData("insert into t values (1, 'again')", true)]
    [InlineData("compact", true)]
    [InlineData("create table u as from t", false)]
    public async Task Update_AfterAnotherWriterHasCommitted_Conflicts(string other, bool conflicts)
    {
        var run = await Bed.BeginAsync("update t set v = 'mine' where id = 1");
        await (other == "compact" ? _t.CompactAsync() : Bed.SqlAsync(other));

        var result = await Bed.EndAsync(run);

        Assert.Equal(conflicts, result.StartsWith("Write conflict", StringComparison.Ordinal));
        Assert.Equal(conflicts, !(await RowsAsync()).Contains("mine", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Updates_OfDifferentPartitions_BothCommit()
    {
        await Bed.SqlAsync("create or replace table t partitioned by (p) as select *, id % 2 as p from t");
        var (even, odd) =
            (await Bed.BeginAsync("update t set v = 'e' where p = 0"), await Bed.BeginAsync("update t set v = 'o' where p = 1"));

        Assert.Equal(("0,2,0,2", "0,2,0,3"), (await Bed.EndAsync(even), await Bed.EndAsync(odd)));
        Assert.Equal("1o 2e 3o 4e", await RowsAsync());
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Statement_ThatCrashesAtAnyWrite_IsAppliedOnce()
    {
        for (var step = 1; step <= 12; step++)
        {
            await Bed.EndDespiteCrashAsync(await Bed.BeginAsync("update t set id = id + 10 where v in ('a', 'c')"), _t.Store, step);
            Assert.Equal(step, (await _t.TableAsync()).Version);
        }

        Assert.Equal("121a 123c 2b 4d", await RowsAsync());
    }

    [Fact]
    public async Task Merge_IntoAPseudonymisedColumn_StoresPseudonymsAndRefusesRealKeys()
    {
        await Bed.Get<PseudonymRewriter>().SetAsync("t", ["v"], default);
        await Bed.Get<PseudonymRewriter>().RewriteAsync("t", TimeSpan.MaxValue, default);

        await Bed.SqlAsync($"merge into t using (values (1, 'b'), (9, 'b')) s(id, v) {Upsert}");
        var byValue = await Bed.SqlAsync("merge into t using (select 7 as id, 'b' as v) s on t.v = s.v when not matched then insert *");

        Assert.Equal("1,true", await Bed.SqlAsync("select count(distinct v), bool_and(v like 'psn1-%') from t where id in (1, 2, 9)"));
        Assert.Contains("pseudonymised in the target table but not in the source", byValue, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("delete from t where 'b' = v", true)]
    [InlineData("delete from t where t.v::text = lower('B')", true)]
    [InlineData("delete from t where v is not distinct from 'b'", true)]
    [InlineData("delete from t where v in ('psn1-0', 'b')", true)]
    [InlineData("delete from t where v = any (['b'])", true)]
    [InlineData("delete from t where id > 0 and (id < 0 or v not like '%b')", true)]
    [InlineData("delete from t where id in (select id from t where v = 'b')", true)]
    [InlineData("merge into t x using (select 1 id) s on x.id = s.id when matched and x.v = 'b' then delete", true)]
    [InlineData("delete from t where v like '%'", false)]
    [InlineData("delete from t where v in (select v from t where id::text = '1')", false)]
    [InlineData("merge into t using t s on coalesce(t.v, '-') = coalesce(s.v, '-') and t.id = s.id when matched then delete", false)]
    [InlineData("delete from t where length(v) > 3 and id::text = '1'", false)]
    [InlineData("delete from t where coalesce(v, 'none') = ''", false)]
    [InlineData("merge into t using (select 1 id, 'b' v) s on t.id = s.id and s.v = 'b' when matched then delete", false)]
    [InlineData("merge into t using (select 9 id, 'b' v) s on t.id = s.id when not matched and v = 'b' then insert *", false)]
    public async Task Condition_OnAPseudonymisedColumn_IsRejectedIfItHasARealValue(string sql, bool isRejected)
    {
        await Bed.Get<PseudonymRewriter>().SetAsync("t", ["v"], default);
        await Bed.Get<PseudonymRewriter>().RewriteAsync("t", TimeSpan.MaxValue, default);

        if (isRejected) Assert.Contains("is pseudonymised", await Bed.RefusedAsync(sql), StringComparison.Ordinal);
        else Assert.Matches("^[0-9,]+$", await Bed.SqlAsync(sql));
    }

    [Fact]
    public async Task EarlierVersion_AfterChanges_IsReadAndRestored()
    {
        await Bed.SqlAsync("delete from t where id < 3");
        await Bed.SqlAsync("create or replace table t as select 1.5 as other");

        Assert.Equal("1 2", await Bed.SqlAsync("select id from t at (version => 0) except select id from t x at (version => 2 - 1)"));
        Assert.Equal("1.5", await Bed.SqlAsync("from t at (timestamp => now() + interval 1 hour)"));
        await new TableRestore(_t.Store, Bed.Get<DatasetCatalog>(), Bed.Get<TableCommitter>()).RestoreAsync(new("t", 0), default);
        Assert.Equal((3, "1a 2b 3c 4d"), ((await _t.TableAsync()).Version, await RowsAsync()));
    }

    // The table is read twice, so the plan has all its files, and only DuckDB can rule some out.
    [Fact]
    public async Task Statement_WithAFilterOnAPartitionInOneOfTwoScans_FindsTheRightRows()
    {
        await Bed.SqlAsync("create table x partitioned by (p) as select n as id, 'p' || n % 3 as p, 0 as v from range(6) r(n)");

        await Bed.SqlAsync("merge into x using (from range(3)) s(id) on x.id = s.id and x.p = 'p2' "
            + "when matched then update set v = 1 when not matched by source and x.p = 'p1' then delete");

        Assert.Equal("0,0 2,1 3,0 5,0", await Bed.SqlAsync("select id, v from x"));
        Assert.Equal("true", await Bed.SqlAsync("select bool_and(contains(f, 'p=p2')) from ("
            + "select input_file_name() as f from x where p = 'p2' union all select input_file_name() from x where v > 1)"));
    }

    private Task<string> RowsAsync() => _t.ReadAsync("coalesce(id::VARCHAR, '-') || v");
}
