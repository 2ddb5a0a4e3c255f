using Pipeline.EndToEnd.Faults;
using Pipeline.EndToEnd.Gateway;

namespace Pipeline.EndToEnd.PostgresDialect;

/// <summary>Quotients, averages and products of numerics are decimals, and right in every place that they have.</summary>
[Collection(DialectTests.Name)]
public sealed class NumericTests(DialectSite site, ITestOutputHelper output)
{
    [Theory]
    [InlineData(2, 0, 2)]
    [InlineData(16, 16, 16)]
    [LongData(0, 4, 4)]
    [LongData(10, 10, 20)]
    [LongData(2, 16, 18)]
    [LongData(20, 10, 20)]
    [LongData(18, 18, 18)]
    public async Task Arithmetic_AtRandom_EqualsPostgresWithUnlimitedDigits(int leftScale, int rightScale, int productScale)
    {
        await using var postgres = await site.OpenPostgresAsync();
        await using var pipeline = await site.OpenPipelineAsync();
        var random = new Random(Seeds.Next(output));
        var rows = Enumerable.Range(0, TestTier.Count(40, 400)).Select(i => $"({i}, {Number(leftScale)}, {Number(rightScale)})");
        var from = $"from (values {string.Join(", ", rows)}) v (i, a, b) where b <> 0 order by i";
        // A quotient that is too small for its scale is an error, which has its own test.
        const string Divisor = "case when a = 0 or abs(a::float8 / b::float8) >= 1e-11 then b end";
        var scale = Math.Max(16, leftScale);

        var expected = await postgres.TextAsync($"""
            select round(round(a, 60) / {Divisor}, {scale}), round(round(a, 60) / 100, {scale}), round(a * b, {productScale}),
              round(avg(round(a, 60)) over (order by i), {scale}) {from}
            """);

        Assert.Equal(expected, await pipeline.TextAsync($"select a / {Divisor}, a / 100.0, a * b, avg(a) over (order by i) {from}"));

        string Number(int places) =>
            $"'{(random.Next(2) == 0 ? "-" : "")}0{Digits(random.Next(9))}.{Digits(random.Next(places + 1))}0'::numeric(38, {places})";

        string Digits(int count) => random.GetString("0123456789", count);
    }

    [Fact]
    public async Task Quotient_ThroughAViewAndATable_KeepsEveryCent()
    {
        await using var pipeline = await site.OpenPipelineAsync();
        await pipeline.ExecuteAsync("create view payments as select g as cents, g / 100.0 as amount from generate_series(1, 10000) g");
        await pipeline.ExecuteAsync("create table fees as select cents, amount * 0.15 as fee from payments");
        await using var average = pipeline.Command("select avg(amount) from payments");

        Assert.Equal("0", await pipeline.TextAsync("select count(*) from fees where round(fee, 2) <> round(cents * 0.0015, 2)"));
        Assert.Equal(50.005m, await average.ExecuteScalarAsync());
    }

    [Fact]
    public async Task ColumnWithoutAScale_NeitherLosesNorGainsDigits()
    {
        await using var pipeline = await site.OpenPipelineAsync();
        await pipeline.ExecuteAsync("create table rates (id int, r numeric)");
        await pipeline.ExecuteAsync("insert into rates values (1, 1.5), (2, 1.0001)");

        await pipeline.ExecuteAsync("update rates set r = r * r * r where id = 1");
        var cubed = await SqlResult.OfAsync(pipeline, "update rates set r = r * r * r where id = 2");
        var printed = await SqlResult.OfAsync(pipeline, "select 'USD ' || r from rates");

        Assert.Contains("1.000300030001", cubed.Error?.MessageText);
        Assert.Contains("round(x, places)", printed.Error?.MessageText);
        Assert.Equal("3.3750 1.0001", await pipeline.TextAsync("select string_agg(round(r, 4)::text, ' ' order by id) from rates"));
    }

    [Fact]
    public async Task ToNumber_AtRandom_EqualsPostgresOrIsRejected()
    {
        await using var postgres = await site.OpenPostgresAsync();
        await using var pipeline = await site.OpenPipelineAsync();
        var random = new Random(Seeds.Next(output));
        for (var i = 0; i < TestTier.Count(60, 3000); i++)
        {
            var symbol = Any("", "", "$");
            var template = Any("", "FM") + symbol + Any("9", "9999", "0,000", "999G999", "999,999,999") + Any("", ".9", "D999", ".99%");
            var text = symbol + Any("", "", " ", "   ") + Any("", "-", "+") + Any("", "7", "012", "1,234", "12,345", "123,456", "123456")
                + Any("", "", ".", ".5", ".25", ".25%", " ", "-");
            var sql = $"select round(to_number('{text}', '{template}'), 3)::text";

            if (await SqlResult.OfAsync(pipeline, sql) is { Error: null } result)
                Assert.Equal((sql, await postgres.TextAsync(sql)), (sql, $"{result.Rows[0][0]}"));
        }

        string Any(params string[] choices) => choices[random.Next(choices.Length)];
    }

    [Theory]
    [InlineData("to_number('12', '99'), to_number('-1,234.56', '999G999D99'), to_number('$123,456', '$999,999'), to_number(null, '9')")]
    [InlineData("case when s <> 'none' then (select max(x) from unnest(string_to_array(s, ',')::int[]) x) end")]
    [InlineData("case i when 0 then -1 else (select sum(g / i) from generate_series(1, 9) g) end")]
    [InlineData("case when i = 0 then (select v.s::int from (values ('5', 1)) v (s, i)) end")]
    public async Task TextAsNumber_WithATemplateOrUnderCase_EqualsPostgres(string expressions)
    {
        await using var postgres = await site.OpenPostgresAsync();
        await using var pipeline = await site.OpenPipelineAsync();
        var sql = $"select {expressions} from (values (0, 'none'), (2, '1,2'), (null, null)) v (i, s) order by i";

        Assert.Equal(await postgres.TextAsync(sql), await pipeline.TextAsync(sql));
    }

    [Theory]
    [InlineData("0.000000001 / 300000000000.0")]
    [InlineData("a / b from (values (1.0, 3), (1.0, 3000000000000)) v (a, b)")]
    public async Task Quotient_TooSmallForItsScale_IsRejectedUnlessItIsExact(string quotient)
    {
        await using var pipeline = await site.OpenPipelineAsync();

        Assert.Contains("double precision", (await SqlResult.OfAsync(pipeline, $"select {quotient}")).Error?.MessageText);
        Assert.Equal("0.0000000000002500", await pipeline.TextAsync("select 1.0 / 4000000000000"));
    }
}
