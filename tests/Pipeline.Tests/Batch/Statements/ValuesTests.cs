using System.Globalization;

namespace Pipeline.Tests.Batch.Statements;

/// <summary>Each value of <c>INSERT … VALUES</c> is cast to its column by itself.</summary>
public sealed class ValuesTests : IDisposable
{
    private readonly BatchBed _bed = new();

    public void Dispose() => _bed.Dispose();

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("double", "7654321.987", "'inf'::float", "1,7654321.987 2,inf 3,-")]
    [InlineData("decimal(38,18)", "7654321.987654321098765432", "1E-7", "1,7654321.987654321098765432 2,0.000000100000000000 3,-")]
    [InlineData("bigint", "9007199254740995", "2e2", "1,9007199254740995 2,200 3,-")]
    [InlineData("varchar", "1.5", "2.250", "1,1.5 2,2.250 3,-")]
    [InlineData("varchar", "'007'", "8", "1,007 2,8 3,-")]
    [InlineData("varchar", "date '2026-01-02'", "timestamp '2026-01-02 03:04:05'", "1,2026-01-02 2,2026-01-02 03:04:05 3,-")]
    [InlineData("bigint[]", "[9007199254740995]", "[1e0]", "1,[9007199254740995] 2,[1] 3,-")]
    [InlineData("double", "0.42857142857142855", "(select max(k) from t)", "1,0.42857142857142855 2,- 3,-")]
    public async Task Insert_RowsOfDifferentTypes_StoresEachValueAsWritten(string type, string first, string second, string expected)
    {
        await _bed.SqlAsync($"create table t (k int, v {type})");

        await _bed.SqlAsync($"insert into t values (1, {first}), (2, {second}), (3, null)");

        Assert.Equal(expected, await _bed.SqlAsync("from t"));
    }

    [Theory]
    [InlineData("insert into t (v, k) values (9007199254740995, 1), (1e0, 2),")]
    [InlineData("insert into t (values (1, 9007199254740995), /* two */ (2, 1e0))")]
    [InlineData("with one as (select 1e0) insert into t values (1, 9007199254740995), (2, (from one))")]
    public async Task Insert_OtherFormsOfValues_KeepTheirValuesToo(string sql)
    {
        await _bed.SqlAsync("create table t (k int, v bigint)");

        await _bed.SqlAsync(sql);

        Assert.Equal("1,9007199254740995 2,1", await _bed.SqlAsync("from t"));
    }

    [Fact]
    public async Task Insert_OneValueThatWouldChange_WritesNothing()
    {
        await _bed.SqlAsync("create table t (v bigint)");

        var error = await _bed.SqlAsync("insert into t values (1), ($v), ('01')", new { parameters = new { v = 2 } });

        Assert.Contains("cannot store the VARCHAR value 01", error, StringComparison.Ordinal);
        Assert.Equal("0", await _bed.SqlAsync("select count(*) from t"));
    }

    [Theory]
    [InlineData("insert into t values (1, 2), (3)", "same length")]
    [InlineData("insert into t values (1, 2),\n(3, four)", "(line 2, column 5)")]
    public async Task Insert_InvalidValues_AreRejected(string sql, string expected)
    {
        await _bed.SqlAsync("create table t (k int, v int)");

        Assert.Contains(expected, await _bed.RefusedAsync(sql), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Insert_ThousandsOfFloats_KeepsEveryBit()
    {
        var random = new Random(5);
        var values = Enumerable.Range(0, 3_000).Select(_ => random.NextDouble() * Math.Pow(10, random.Next(-6, 9))).ToList();
        var rows = values.Select((value, k) => string.Create(CultureInfo.InvariantCulture, $"({k}, {value:R})"));
        await _bed.SqlAsync("create table t (k int, v double)");

        await _bed.SqlAsync($"insert into t values {string.Join(", ", rows)}");

        var stored = await _bed.ValuesAsync("t", "v");
        Assert.Equal(values.Order(), stored.Select(text => double.Parse(text!, CultureInfo.InvariantCulture)).Order());
    }
}
