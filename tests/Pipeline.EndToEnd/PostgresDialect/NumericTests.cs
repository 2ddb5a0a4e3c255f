using Pipeline.EndToEnd.Faults;
using Pipeline.EndToEnd.Gateway;
using Xunit.Abstractions;

namespace Pipeline.EndToEnd.PostgresDialect;

/// <summary>Quotients, averages and products of numerics are decimals, and right in every place that they have.</summary>
[Collection(DialectTests.Name)]
public sealed class NumericTests(DialectSite site, ITestOutputHelper output)
{
    [SkippableTheory]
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
