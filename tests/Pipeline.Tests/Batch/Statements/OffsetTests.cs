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
    public async Task Statements_StoreAndFindTheInstant()
    {
        _bed.Add("t/a.parquet", "select 1 as id, timestamp '2026-01-31 23:30:00' as seen");

        await _bed.SqlAsync($"insert into t values (2, '{Text}')", s_tables);
        await _bed.SqlAsync($"delete from t where seen < '{Text}'", s_tables);

        Assert.Equal($"2,{Utc}", await _bed.SqlAsync($"select id, seen::varchar from t where seen = '{Text}'"));
    }
}
