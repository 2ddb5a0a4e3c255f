namespace Pipeline.Tests.Batch.Statements;

/// <summary>A statement stores a value as it is, or fails and changes nothing.</summary>
public sealed class AssignmentTests : IDisposable
{
    private static readonly object s_tables = new { tables = new { t = "t" } };

    private readonly BatchBed _bed = new();

    public void Dispose() => _bed.Dispose();

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("bigint", "12.49")]
    [InlineData("bigint", "12.5::double")]
    [InlineData("bigint", "'01067'")]
    [InlineData("bigint", "'+4930123'")]
    [InlineData("bigint", "'12.49'")]
    [InlineData("bigint", "'125e-1'")]
    [InlineData("bigint", "'9007199254740993.5'")]
    [InlineData("decimal(8,2)", "1.005")]
    [InlineData("decimal(8,2)", "1 / 3")]
    [InlineData("double", "9007199254740993")]
    [InlineData("double", "'9007199254740993'")]
    [InlineData("double", "'007'")]
    [InlineData("float", "0.123456789::double")]
    [InlineData("boolean", "2")]
    [InlineData("date", "timestamp '2026-12-01 08:00'")]
    [InlineData("date", "'2026-12-01 08:00'")]
    [InlineData("timestamp", "timestamp_ns '2026-12-01 08:00:00.123456789'")]
    [InlineData("timestamp", "'2026-12-01 08:00:00.123456789'")]
    [InlineData("bigint[]", "[1.5]")]
    [InlineData("struct(a bigint)", "{'a': 1, 'b': 2}")]
    public async Task Insert_AValueThatTheCastWouldChange_Fails(string type, string value)
    {
        _bed.Add("t/a.parquet", $"select 1 as id, null::{type} as v");

        var error = await _bed.SqlAsync($"insert into t values (2, {value})");

        Assert.Contains("column 'v' cannot store the", error, StringComparison.Ordinal);
        Assert.Equal("1,-", await _bed.SqlAsync("from t"));
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("bigint", "12.00", "12")]
    [LongData("bigint", "' -12.0 '", "-12")]
    [LongData("bigint", "'0'", "0")]
    [InlineData("bigint", "12.49::bigint", "12")]
    [LongData("bigint", "floor(random() * 1000) * 0 + floor(random())", "0")]
    [LongData("decimal(8,2)", "'12.5'", "12.50")]
    [InlineData("decimal(8,2)", "12.49::double", "12.49")]
    [LongData("decimal(8,2)", "round(10.00 / 3, 2)", "3.33")]
    [LongData("double", "0.1", "0.1")]
    [InlineData("double", "'0.1'", "0.1")]
    [LongData("float", "0.1::double", "0.1")]
    [LongData("float", "'nan'::double", "nan")]
    [InlineData("varchar", "12.50", "12.50")]
    [LongData("date", "timestamp '2026-12-01'", "2026-12-01")]
    [LongData("timestamp", "'2026-12-01T08:00:00Z'", "2026-12-01 08:00:00")]
    [InlineData("timestamp", "timestamptz '2026-12-01 08:00:00+02'", "2026-12-01 06:00:00")]
    [LongData("bigint[]", "[]", "[]")]
    [LongData("struct(a bigint, b bigint)", "{'a': 1}", "{'a': 1, 'b': NULL}")]
    [InlineData("struct(a bigint)", "null", "-")]
    public async Task Update_AValueThatFits_IsStored(string type, string value, string stored)
    {
        _bed.Add("t/a.parquet", $"select 1 as id, null::{type} as v");

        Assert.StartsWith("0,1,0,", await _bed.SqlAsync($"update t set v = {value}", s_tables), StringComparison.Ordinal);

        Assert.Equal(stored, await _bed.SqlAsync("select v from t"));
    }

    [Theory]
    [InlineData("update t set v = v / 4")]
    [InlineData("merge into t using (select 1 as id, 2.5 as v) s using (id) when matched then update set *")]
    [InlineData("merge into t using (select 2 as id, 2.5 as v) s using (id) when not matched then insert *")]
    [InlineData("merge into t using (select 2 as id) s using (id) when not matched by source then update set v = 2.5")]
    [InlineData("insert into t by name select 2.5 as v")]
    public async Task Statement_OfEachKind_ChecksItsValues(string sql)
    {
        _bed.Add("t/a.parquet", "select 1 as id, 10 as v");

        Assert.Matches(@"The INTEGER column 'v' cannot store the \S+ value 2\.5 ", await _bed.SqlAsync(sql, s_tables));
        Assert.Equal("1,10", await _bed.SqlAsync("from t"));
    }

    [Fact]
    public async Task Merge_AValueOfARowThatIsNotWritten_DoesNotCount()
    {
        _bed.Add("t/a.parquet", "select range::int as id, 10 as v from range(3)");

        await _bed.SqlAsync("""
            merge into t using (values (0, 2.5), (1, 3.0), (2, 4.5)) s(id, v) using (id)
            when matched and s.v > 4 then delete when matched and s.id > $least then update set *
            """, new { parameters = new { least = 0 } });

        Assert.Equal("0,10 1,3", await _bed.SqlAsync("from t"));
    }

    [Fact]
    public async Task Merge_AStarThatWouldDropAColumn_IsRefusedUnlessTheStatementUsesIt()
    {
        _bed.Add("t/a.parquet", "select 1 as id, 10 as v");
        const string Merge = "merge into t using (select 2 as id, 20 as v, 'u' as \"Op\") s using (id) when not matched ";

        Assert.Contains("lacks the source's column \"Op\"", await _bed.RefusedAsync($"{Merge}then insert *"), StringComparison.Ordinal);
        Assert.StartsWith("1,0,0,", await _bed.SqlAsync($"{Merge}and s.op <> 'd' then insert *"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Create_ANameThatTablesMaps_MakesThatDataset()
    {
        var mapped = new { tables = new { x = "dev_x" } };

        await _bed.SqlAsync("create table x as select 7 as a", mapped);
        await _bed.SqlAsync("create or replace table x as select a + 1 as a from x", mapped);

        Assert.Equal("8", await _bed.SqlAsync("from dev_x"));
    }
}
