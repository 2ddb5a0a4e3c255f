using System.Text.RegularExpressions;

namespace Pipeline.Tests.Cli;

public sealed class RenamedColumnTests
{
    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("tuesday.jsonl", """{"sku":2,"Unit Price":5}""", true)]
    [InlineData("tuesday.csv", "sku,unit_price,note\n2,5,x\n", false)]
    [InlineData("tuesday.csv", "SKU\n2\n", false)]
    [InlineData("monday.csv", "sku,Unit Price\n2,5\n", false)]
    public async Task Upload_ThatLacksAColumnAndAddsAnother_IsRejectedAndNamesBoth(string file, string content, bool isRejected)
    {
        await using var app = new AppFolder();
        await app.RunAsync("upload", app.Write("monday.csv", "sku,unit_price\n1,4\n"), "prices");

        var run = await app.TryAsync("upload", app.Write(file, content), "prices");

        Assert.Equal(isRejected ? 3 : 0, run.ExitCode);
        Assert.Equal(isRejected, run.Error.Contains("it lacks 'unit_price' and has 'Unit Price'", StringComparison.Ordinal));
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Upload_WithARenamedHeader_IsRejected_UntilItsAliasIsSet()
    {
        await using var app = new AppFolder();
        await app.RunAsync("upload", app.Write("monday.csv", "sku,unit_price\n1,4\n"), "prices");
        var tuesday = app.Write("tuesday.csv", "sku,Unit Price\n2,5\n");

        var rejected = await app.TryAsync("upload", tuesday, "prices");

        Assert.Equal(3, rejected.ExitCode);
        Assert.Contains("it lacks 'unit_price' and has 'Unit Price'", rejected.Error, StringComparison.Ordinal);
        await app.RunAsync("query", Regex.Match(rejected.Error, @"ALTER TABLE \S+ SET \(aliases = [^)]+\)").Value);
        await app.RunAsync("upload", tuesday, "prices");
        Assert.Equal("9", (await app.TryAsync("query", "select sum(unit_price) from prices", "--output", "csv", "--no-header")).Out.Trim());
    }

    [Fact]
    public async Task Upload_OfAFolderWhoseFilesDisagree_NamesBothColumns()
    {
        await using var app = new AppFolder();
        Directory.CreateDirectory(app["week"]);
        app.Write("week/1.csv", "sku,unit_price\n1,4\n");
        app.Write("week/2.csv", "sku,Unit Price\n2,5\n");

        var run = await app.TryAsync("upload", "week", "prices");

        Assert.Contains("'2.csv' seems to have a renamed or missing header: it lacks 'unit_price'", run.Error, StringComparison.Ordinal);
        Assert.Contains("create the table first", run.Error, StringComparison.Ordinal);
        Assert.Equal(3, run.ExitCode);
    }
}
