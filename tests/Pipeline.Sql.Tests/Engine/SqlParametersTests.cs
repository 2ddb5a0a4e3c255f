using System.Text.Json;
using Pipeline.Sql;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Sql;

public class SqlParametersTests
{
    [Theory]
    [InlineData("$v", "5", "5")]
    [InlineData("$v + 1", "5", "6")]
    [InlineData("$v", "null", null)]
    [InlineData("$v || '!'", "\"x' || (select 1) || '\"", "x' || (select 1) || '!")]
    [InlineData("$v", "\"$v; drop table t; --\"", "$v; drop table t; --")]
    [InlineData("typeof($v)", "\"2026-12-01\"", "DATE")]
    [InlineData("typeof($v)", "\"2026-12-01T08:00\"", "TIMESTAMP")]
    [InlineData("typeof($v)", "\"2026-12-01T08:00:00Z\"", "TIMESTAMP WITH TIME ZONE")]
    [InlineData("typeof($v)", "\"2026-12-01 08:00:00+02:00\"", "TIMESTAMP WITH TIME ZONE")]
    [InlineData("typeof($v)", "\"2026-13-01\"", "VARCHAR")]
    [InlineData("$v::text", "\"2026-12-01\"", "2026-12-01")]
    [InlineData("3 in $v", "[1, 2, 3]", "true")]
    [InlineData("$V and '$v' = concat('$', 'v') -- $w", "true", "true")]
    public async Task Fill_AValue_IsAConstantOfItsType(string expression, string json, string? expected)
    {
        using var document = JsonDocument.Parse(json);
        var sql = await QueryPlanner.FillAsync($"SELECT {expression}", [KeyValuePair.Create("v", SqlParameters.Constant(document.RootElement)!)], default);

        using var duckDb = new DuckDb();
        Assert.Equal(expected, duckDb.Rows($"SELECT CAST(x AS VARCHAR) FROM ({sql}) AS r(x)").Single()[0] as string);
    }

    [Theory]
    [InlineData("SELECT $day", "dya", "The parameter $day has no value.")]
    [InlineData("SELECT $day, 1", "", "The parameter $day has no value.")]
    [InlineData("SELECT 1", "day", "The query has no parameter $day.")]
    [InlineData("SELECT ?", "day", "Parameters must be named")]
    public async Task Fill_WhatDoesNotGoTogether_IsNamed(string sql, string given, string reason)
    {
        KeyValuePair<string, string>[] values = given.Length == 0 ? [] : [KeyValuePair.Create(given, "1")];
        Assert.Contains(reason, (await Assert.ThrowsAsync<SqlException>(() => QueryPlanner.FillAsync(sql, values, default))).Message, StringComparison.Ordinal);
    }
}
