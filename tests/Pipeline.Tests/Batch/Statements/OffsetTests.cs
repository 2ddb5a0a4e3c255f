namespace Pipeline.Tests.Batch.Statements;

/// <summary>A time with an offset is the same instant in every expression and statement.</summary>
public sealed class OffsetTests : IDisposable
{
    private const string Text = "2026-01-31T23:30:00-05:00";
    private const string Utc = "2026-02-01 04:30:00";

    private static readonly object s_tables = new { tables = new { t = "t" } };

    private readonly BatchBed _bed = new();

    public void Dispose() => _bed.Dispose();

    [Theory]
    [InlineData("s::timestamp")]
    [InlineData("try_cast(s as timestamp_s)")]
    [InlineData($"timestamp '{Text}'")]
    [InlineData("([s]::timestamp_ms[])[1]")]
    [InlineData("make_timestamp(unix_timestamp(s) * 1000000)")]
    [InlineData("(j -> 'timestamp')::timestamp")]
    [InlineData("(select try_cast(x as datetime) from (select json_extract(j, 'timestamp') as x))")]
    [InlineData("make_timestamp(unix_timestamp(j -> 'timestamp') * 1000000)")]
    [InlineData("(select ts from t where ts = (j -> 'timestamp'))")]
    [InlineData("(select ts from (select ts, j -> 'timestamp' as x from t) where x = ts)")]
    [InlineData("(select ts from (select ts, j -> 'timestamp' from t) v(ts, x) where ts in (x, x))")]
    [InlineData("(select ts from t where (j -> 'timestamp') between ts - interval 1 minute and ts + interval 1 minute)")]
    [InlineData("(with e as (select j -> 'timestamp' as x from t) select ts from t join e on x = date_trunc('minute', ts))")]
    [InlineData("(select ts from t where (j -> 'timestamp')::json = ts)")]
    [InlineData("(select if((j -> 'timestamp') = ts, max(ts), null) from t group by (j -> 'timestamp') = ts)")]
    [InlineData("(select (j -> 'timestamp')::timestamp from t group by (j -> 'timestamp')::timestamp)")]
    [InlineData("(j -> 'timestamp')::timestamp::datetime")]
    [InlineData("list_transform([j -> 'timestamp'], lambda x: x::timestamp)[1]")]
    [InlineData("(select value::timestamp from json_each(j) where key = 'timestamp')")]
    [InlineData("(select window_start from t group by tumble(s, '1 minute'))")]
    [InlineData("(select window_start from t group by tumble(j -> 'timestamp', '1 minute'))")]
    [InlineData("""from_json(j, '{"timestamp": "TIMESTAMP"}').timestamp""")]
    [InlineData("""json_transform_strict(j, '{"all": [{"at": "datetime"}]}').all[1].at""")]
    [InlineData("""from_json(j, '"STRUCT(timestamp TIMESTAMP(3))"').timestamp""")]
    [InlineData("""(j::struct("all" struct("at" timestamp)[], timestamp timestamp)).all[1].at""")]
    [InlineData("try_cast(j as map(varchar, timestamp))['timestamp']")]
    [InlineData($"(select ts from t where ts = '{Text}' and ts in ('{Text}', '2020-01-01') and ts between '{Text}' and '{Text}')")]
    [InlineData($"(select ts from t where s::timestamp = timestamp '{Utc}')")]
    public async Task Expression_OfATextWithAnOffset_IsInUtc(string expression)
    {
        _bed.Add("t/a.parquet", $$"""
            select '{{Text}}' as s, timestamp '{{Utc}}' as ts, '{"timestamp": "{{Text}}", "all": [{"at": "{{Text}}"}]}'::json as j
            """);

        Assert.Equal(Utc, await _bed.SqlAsync($"select ({expression})::varchar from t"));
    }

    [Fact]
    public async Task Summary_OfJsonAsATimestamp_IsInUtc()
    {
        _bed.Add("t/a.parquet", $"select to_json('{Text}') as j");

        Assert.Contains(Utc, await _bed.SqlAsync("summarize select j::timestamp from t"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Statements_FindTheInstantOfJson_AndStoreNoLocalTime()
    {
        _bed.Add("t/a.parquet", "select 1 as id, timestamp '2026-01-31 23:30:00' as seen");

        await _bed.SqlAsync($"update t set seen = to_json('{Text}')::timestamp where seen < to_json('{Text}')", s_tables);
        Assert.Contains("cannot store the JSON value", await _bed.SqlAsync($"insert into t select 2, to_json('{Text}')", s_tables));

        Assert.Equal($"1,{Utc}", await _bed.SqlAsync("select count(*), max(seen)::varchar from t"));
    }

    [Fact]
    public async Task Statements_StoreAndFindTheInstant()
    {
        _bed.Add("t/a.parquet", "select 1 as id, timestamp '2026-01-31 23:30:00' as seen");

        await _bed.SqlAsync($"insert into t values (2, '{Text}')", s_tables);
        await _bed.SqlAsync($"delete from t where seen < '{Text}'", s_tables);

        Assert.Equal($"2,{Utc}", await _bed.SqlAsync($"select id, seen::varchar from t where seen = '{Text}'"));
    }
}
