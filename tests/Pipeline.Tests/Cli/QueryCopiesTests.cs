using Microsoft.Extensions.Time.Testing;

namespace Pipeline.Tests.Cli;

/// <summary>The copies of files that queries read.</summary>
public sealed class QueryCopiesTests
{
    [Fact]
    [Trait("Tier", "Full")]
    public async Task Lists_ForAPerson_LeaveOutCopiesButNotDatasetsThatAreNamedLikeThem()
    {
        await using var app = new AppFolder();
        await app.QueryAsync($"from '{app.Write("west.csv", "n\n1\n")}'");
        await app.RunAsync("upload", "west.csv", "own-0123456789abcdef");

        foreach (var command in new[] { "datasets", "lineage" })
        {
            var listed = await app.TryAsync(command);

            Assert.Contains("own-0123", listed.Out, StringComparison.Ordinal);
            Assert.DoesNotContain("west-csv", listed.Out, StringComparison.Ordinal);
            Assert.Contains("copies of 1 queried file. --all lists them.", listed.Error, StringComparison.Ordinal);
            Assert.Contains("west-csv", await app.RunAsync(command, "--all"), StringComparison.Ordinal);
            var json = await app.RunAsync(command, "-o", "json");
            Assert.Contains("west-csv", json, StringComparison.Ordinal);
            Assert.DoesNotContain("isCopy", json, StringComparison.Ordinal);
        }
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Query_AWeekAfterACopysLastUse_DeletesItUnlessASubscriptionReadsIt()
    {
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        await using var app = new AppFolder { Time = time };
        foreach (var name in new[] { "old", "used", "pinned" }) await app.QueryAsync($"from '{app.Write($"{name}.csv", "n\n1\n")}'");
        await app.RunAsync("upload", "old.csv", "own");
        await app.RunAsync("subscriptions", "add", app.Write("watch.sql", "from 'pinned.csv'"));
        await app.QueryAsync("from 'pinned.csv'");
        time.Advance(TimeSpan.FromDays(6));
        await app.QueryAsync("from 'used.csv'");
        Assert.Equal(["old", "own", "pinned", "used"], await DatasetsAsync());
        time.Advance(TimeSpan.FromDays(2));

        await app.QueryAsync("select 1");

        Assert.Equal(["own", "pinned", "used"], await DatasetsAsync());
        Assert.Equal("1", await app.QueryAsync("from 'old.csv'"));

        async Task<IEnumerable<string>> DatasetsAsync() =>
            (await app.RunAsync("datasets", "-o", "csv")).Split('\n', StringSplitOptions.RemoveEmptyEntries).Skip(1).Select(line =>
                line.Split(',', '-')[0]);
    }
}
