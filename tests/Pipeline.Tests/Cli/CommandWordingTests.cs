namespace Pipeline.Tests.Cli;

/// <summary>A command's error speaks of the command, and not of the spec or the route behind it.</summary>
public sealed class CommandWordingTests
{
    [Theory]
    [InlineData("query", "from west.csv", "quote its name: FROM 'west.csv'")]
    [InlineData("query", "select nothing", "error: Referenced column")]
    [LongData("query", "select top 5 x from range(9) t(x)", "LIMIT 5")]
    [LongData("query", "from (select 'CA' as state) where state = \"CA\"", "single quotes: 'CA'")]
    [LongData("query", "create table t partitioned by (k) as select repeat('k', 999) k, 1 n", "error: A value of k is too long")]
    [LongData("job", "2026", "'pipeline jobs' lists")]
    public async Task Error_OfACommand_NamesNoSpecOrRoute(string command, string argument, string expected)
    {
        await using var app = new AppFolder();

        var run = await app.TryAsync(command, argument);

        Assert.Contains(expected, run.Error, StringComparison.Ordinal);
        Assert.DoesNotMatch("spec|/query|/tables|/api", run.Error);
    }

    [Theory]
    [InlineData("--label y --features x,q", "error: --features: 'rows.csv' has no column 'q'")]
    [LongData("--label y --validation 3", "error: --validation: Must be between")]
    [LongData("--label y", " of rows.csv: the label 'y' is missing")]
    public async Task Error_OfATraining_NamesTheOptionAndTheFile(string options, string expected)
    {
        await using var app = new AppFolder();
        app.Write("rows.csv", "x,y\n1,a\n2,\n3,b\n4,a\n5,b\n");
        var run = await app.TryAsync(["train", "rows.csv", "--quiet", .. options.Split(' ')]);
        Assert.Contains(expected, run.Error, StringComparison.Ordinal);
        Assert.DoesNotMatch(@"spec|document|/data|data\.where|rows-csv|parquet", run.Error);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task List_AsAnArgument_ListsUnlessSomethingHasThatName()
    {
        await using var app = new AppFolder();
        await app.ServeAsync();
        Assert.Equal(await app.RunAsync("schedules"), await app.RunAsync("schedules", "list"));
        Assert.Equal(await app.RunAsync("datasets"), await app.RunAsync("datasets", "list"));

        await app.RunAsync("query", "create table list (shopping_item text)");

        Assert.Contains("shopping_item", await app.RunAsync("datasets", "list"), StringComparison.Ordinal);
    }
}
