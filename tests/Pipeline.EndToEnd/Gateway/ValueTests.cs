using System.Globalization;
using Npgsql;
using NpgsqlTypes;
using Pipeline.EndToEnd.Faults;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Gateway;

/// <summary>Any value that a client sends comes back the same, and its text is that of a real PostgreSQL.</summary>
[Collection(GatewayTests.Name)]
public sealed class ValueTests(GatewaySite site, ITestOutputHelper output)
{
    private const int Rounds = 30;

    private static readonly string[] s_pieces =
        ["'", "\\", "\"", "{", "}", ",", " ", "NULL", "$1", "--", "/*", ";", "\n", "é", "😀", "x"];

    [Theory]
    [InlineData(false)]
    [LongData(true)]
    public async Task Values_AtRandom_AreThoseOfPostgres(bool isPostgres)
    {
        var server = Environment.GetEnvironmentVariable("PIPELINE_TEST_POSTGRES");
        Requires.That(server is not null, "This test needs a PostgreSQL server in PIPELINE_TEST_POSTGRES.");
        var random = new Random(Seeds.Next(output));
        await using var ours = await (isPostgres ? site.OpenPostgresAsync() : site.OpenAsync());
        await using var theirs = new NpgsqlConnection($"{server};Pooling=false;Timezone=UTC");
        await theirs.OpenAsync();

        for (var round = 0; round < Rounds; round++)
        {
            var values = Values(random);
            var sql = $"select {string.Join(", ", values.Select((_, i) => $"${i + 1} as c{i}"))}";
            foreach (var asText in new[] { false, true })
                Assert.Equal(await RowAsync(theirs, sql, values, asText), await RowAsync(ours, sql, values, asText));
        }
    }

    [Theory]
    [InlineData("{a: 1, b: ['x\"', null], c: {d: date '2026-01-02'}}", """{"a":1,"b":["x\"",null],"c":{"d":"2026-01-02"}}""")]
    [InlineData("map {1: 'nan'::double, 2: 1.5}", """{"1":"NaN","2":1.5}""")]
    [InlineData("[[1, 2], null, []]", "[[1,2],null,[]]")]
    [InlineData("[1, 2]::int[2]", "{1,2}")]
    [InlineData("18446744073709551615::ubigint", "18446744073709551615")]
    [InlineData("sum(5::bigint)", "5")]
    [InlineData("'0044-03-15 (BC)'::date", "0044-03-15 BC")]
    [InlineData("'12345-01-02 03:04:05'::timestamp", "12345-01-02 03:04:05")]
    [InlineData("'-infinity'::timestamptz", "-infinity")]
    [InlineData("'1969-12-31 23:59:59.123456789'::timestamp_ns", "1969-12-31 23:59:59.123456")]
    [InlineData("'10:00:00+02'::timetz", "10:00:00+02")]
    [InlineData("'0101'::bit", "0101")]
    [InlineData("'\\x00ff'::bytea", "\\x00ff")]
    [InlineData("2 = any('{1,2}') and 2 <> all('{3}') and not 2 = any('{}')", "t")]
    public async Task Value_ThatPostgresHasOtherwise_HasThisText(string expression, string text)
    {
        await using var connection = await site.OpenAsync();
        await using var command = connection.Command($"select {expression}");
        command.AllResultTypesAreUnknown = true;

        Assert.Equal(text, await command.ExecuteScalarAsync());
    }

    private static object[] Values(Random random)
    {
        var time = new DateTime(random.NextInt64(1, DateTime.MaxValue.Ticks / 10) * 10);
        var bytes = new byte[16];
        random.NextBytes(bytes);
        return
        [
            random.Next(2) == 0, (short)random.Next(), random.Next() - random.Next(), random.NextInt64() - random.NextInt64(),
            (float)random.Next(-9999, 9999) / 8, random.Next() / 7.0, Number(), Number(), Text(), bytes[..random.Next(16)], new Guid(bytes),
            DateOnly.FromDateTime(time), TimeOnly.FromDateTime(time), time, DateTime.SpecifyKind(time, DateTimeKind.Utc),
            new NpgsqlInterval(random.Next(-30, 30), random.Next(-3, 3), random.NextInt64(-1L << 40, 1L << 40) * random.Next(2)),
            Enumerable.Range(0, random.Next(5)).Select(_ => random.Next(5) == 0 ? null : Text()).ToArray(),
            Enumerable.Range(0, random.Next(3)).Select(_ => (long)random.Next()).ToArray(), new[] { time }, new[] { Number() },
        ];

        string Text() => string.Concat(random.GetItems(s_pieces, random.Next(6)));

        decimal Number() =>
            new(random.Next(3) * random.Next(1 << 29), random.Next(2) * random.Next(), 0, random.Next(2) == 0, (byte)random.Next(20));
    }

    private static async Task<List<string>> RowAsync(NpgsqlConnection connection, string sql, object[] values, bool asText)
    {
        await using var command = connection.Command(sql, values);
        command.AllResultTypesAreUnknown = asText;
        await using var reader = await command.ExecuteReaderAsync();
        await reader.ReadAsync();
        // In binary, both servers' bytes are compared, whatever a client would make of them.
        var cells = new List<string>();
        for (var i = 0; i < values.Length; i++)
        {
            using var content = new MemoryStream();
            await using (var stream = reader.GetStream(i)) await stream.CopyToAsync(content);
            var text = asText ? System.Text.Encoding.UTF8.GetString(content.ToArray()) : Convert.ToHexString(content.ToArray());
            cells.Add(string.Create(CultureInfo.InvariantCulture, $"{i} {reader.GetDataTypeOID(i)} {text}"));
        }

        return cells;
    }
}
