using Pipeline.Embedded.Cli;
using Pipeline.Embedded.Cli.Uploads;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Cli;

public sealed class QueryFileTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public QueryFileTests() => File.WriteAllText(_folder["sales.csv"], "region,amount\nNorth,3\n");

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("select * from flights", "flights")]
    [InlineData("-- all of it\nselect * from flights f join airports a using (id);\n", "flights airports")]
    [InlineData("with flights as (select * from flights), x as (select 1 as a) select * from flights, x", "flights")]
    [InlineData("select (select max(a) from \"Other\") from t where a in (select a from t)", "Other t")]
    public async Task ToSpec_TablesOfAQuery_AreDatasetsOfTheirNames(string sql, string tables)
    {
        var spec = await QueryFile.ToSpecAsync(sql, "report", [], _folder.Path, CopyOwner.Local, default);

        Assert.Equal(tables.Split(' ').Order(StringComparer.Ordinal), spec.Document.GetProperty("tables").EnumerateObject().Select(t => t.Name).Order(StringComparer.Ordinal));
        Assert.All(spec.Document.GetProperty("tables").EnumerateObject(), t => Assert.Equal(t.Name, t.Value.GetString()));
        Assert.Equal("report", spec.Document.GetProperty("name").GetString());
    }

    [Fact]
    public async Task ToSpec_AFileInQuotes_IsADatasetThatIsUploaded()
    {
        var spec = await QueryFile.ToSpecAsync("select * from 'sales.csv'", "query", [], _folder.Path, CopyOwner.Local, default);
        var same = await QueryFile.ToSpecAsync("select region from './sales.csv'", "query", [], _folder.Path, CopyOwner.Local, default);

        var (dataset, local) = Assert.Single(spec.LocalTables);
        Assert.StartsWith("sales-csv-", dataset, StringComparison.Ordinal);
        Assert.Equal(dataset, spec.Document.GetProperty("tables").GetProperty("sales.csv").GetString());
        Assert.Equal(dataset, same.LocalTables.Single().Dataset);
        Assert.Equal("sales.csv", Assert.Single(local.Files).Path);
    }

    [Theory]
    [InlineData("day=2026-12-01", "\"2026-12-01\"")]
    [InlineData("$day=5", "5")]
    [InlineData("day=007", "\"007\"")]
    [InlineData("day=\"5\"", "\"5\"")]
    [InlineData("day=[1,2]", "[1,2]")]
    [InlineData("day=a=b", "\"a=b\"")]
    [InlineData("day=", "\"\"")]
    public void Parameters_AValue_IsJsonWhereItCanBe(string given, string json) => Assert.Equal(json, QueryFile.Parameters([given])["day"]!.ToJsonString());

    [Theory]
    [InlineData("select * from 'sale.csv'", "There is no file or folder sale.csv.")]
    [InlineData("select a from t where a = $day", "The parameter $day has no value.")]
    [InlineData("select `region` from t", "double quotes, not backticks")]
    [InlineData("select region from `t`", "double quotes, not backticks")]
    [InlineData("selct 1", "Invalid SQL: syntax error at or near \"selct\" (line 1, column 1)")]
    [InlineData("checkpoint", "CHECKPOINT is not supported")]
    [InlineData("select * from read_csv('/etc/passwd')", "read_csv")]
    public async Task ToSpec_WhatIsNoQueryOfTables_SaysWhy(string sql, string reason)
    {
        var error = await Assert.ThrowsAsync<CliException>(
            () => QueryFile.ToSpecAsync(sql, "query", [], _folder.Path, CopyOwner.Local, default));
        Assert.Contains(reason, error.Fault.Detail, StringComparison.Ordinal);
    }
}
