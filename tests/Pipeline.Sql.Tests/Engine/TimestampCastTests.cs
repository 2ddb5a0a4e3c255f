using DuckDB.NET.Data;
using Pipeline.Sql;

namespace Pipeline.Tests.Sql;

/// <summary>The casts from text to timestamps take what DuckDB's own do, and differ only by the offset.</summary>
public sealed class TimestampCastTests
{
    private const string Texts = """
        SELECT d || t || z AS s
        FROM unnest(['2024-02-29', '2023-02-29', '1960-12-31', '0000-01-01', '1970-01-01', '12024-1-2', ' 2024/02/03', '2024-13-01',
                     '20x4-01-01', '0044-03-15 (BC)', 'epoch', '-infinity', 'é', '', NULL]) d(d),
             unnest(['', ' 00:00:00', 'T23:59:59.9999999', ' 1:2:3', 'T24:00:00', ' 12:30', ' 12:30:00.', ' 12:30:00.5005',
                     ' 12:60:00']) t(t),
             unnest(['', 'Z', '+05', '-05:30', '+0530', '-00:30:15', ' UTC', '+05:3', '+0x', ' ', 'z']) z(z)
        """;

    [Theory]
    [InlineData("TIMESTAMP")]
    [InlineData("TIMESTAMP_MS")]
    [InlineData("TIMESTAMP_S")]
    public void TryCast_OfManySpellings_IsDuckDbsInstant(string type)
    {
        var expected = Run($"CASE WHEN TRY_CAST(s AS TIMESTAMP) IS NOT NULL THEN s::TIMESTAMPTZ::TIMESTAMP::{type} END", isReplaced: false);

        Assert.Equal(expected, Run($"TRY_CAST(s AS {type})", isReplaced: true));
        Assert.InRange(expected.Count(row => row.EndsWith("=null", StringComparison.Ordinal)), 100, expected.Count - 100);
    }

    [Fact]
    public void Cast_OfOtherText_NamesIt()
    {
        var error = Assert.Throws<DuckDBException>(() => Run("CAST('soon' AS TIMESTAMP)", isReplaced: true));

        Assert.Contains("Could not convert string 'soon' to TIMESTAMP", error.Message, StringComparison.Ordinal);
    }

    private static List<string> Run(string expression, bool isReplaced)
    {
        using var connection = new DuckDBConnection("DataSource=:memory:");
        connection.Open();
        if (isReplaced) TimestampCasts.Register(connection.NativeConnection);
        using var command = connection.CreateCommand();
        command.CommandText =
            $"SET TimeZone = 'UTC'; SELECT concat(s, '=', coalesce(({expression})::VARCHAR, 'null')) FROM ({Texts}) ORDER BY 1";
        using var reader = command.ExecuteReader();
        var rows = new List<string>();
        while (reader.Read()) rows.Add(reader.GetString(0));
        return rows;
    }
}
