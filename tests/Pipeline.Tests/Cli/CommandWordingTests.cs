namespace Pipeline.Tests.Cli;

/// <summary>A command's error speaks of the command, and not of the spec or the route behind it.</summary>
public sealed class CommandWordingTests
{
    [Theory]
    [InlineData("query", "from west.csv", "quote its name: FROM 'west.csv'")]
    [InlineData("query", "select nothing", "error: Referenced column")]
    [LongData("job", "2026", "'pipeline jobs' lists")]
    public async Task Error_OfACommand_NamesNoSpecOrRoute(string command, string argument, string expected)
    {
        await using var app = new AppFolder();

        var run = await app.TryAsync(command, argument);

        Assert.Contains(expected, run.Error, StringComparison.Ordinal);
        Assert.DoesNotMatch("spec|/query|/tables|/api", run.Error);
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
