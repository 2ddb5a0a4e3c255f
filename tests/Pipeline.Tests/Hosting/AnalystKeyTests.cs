using System.Net;
using System.Text.Json;
using Pipeline.Embedded.Http;
using Pipeline.Tests.Api;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Hosting;

[Trait("Tier", "Full")]
public sealed class AnalystKeyTests(WholeApp app) : IClassFixture<WholeApp>
{
    [Theory]
    [InlineData("select 1", HttpStatusCode.OK)]
    [InlineData("create table t as select 1 as id", HttpStatusCode.Forbidden)]
    public async Task AnalystKey_OfTheHost_OnlyQueries(string sql, HttpStatusCode expected)
    {
        using var client = app.Client(HostKeys.Read(Path.Combine(app.Root, HostKeys.FileName)).Analyst);
        using var body = new StringContent(sql);

        using var response = await client.PostAsync("api/query", body);

        Assert.Equal(expected, response.StatusCode);
    }

    [Fact]
    public void Keys_WithoutAnAnalystKey_GainOneAndKeepTheOthers()
    {
        using var folder = new TemporaryFolder();
        var path = folder[HostKeys.FileName];
        var earlier = HostKeys.LoadOrCreate(path).Keys with { Analyst = null! };
        File.WriteAllText(path, JsonSerializer.Serialize(earlier, HostKeys.Json));

        var keys = HostKeys.LoadOrCreate(path).Keys;

        Assert.NotEmpty(keys.Analyst);
        Assert.Equal(earlier with { Analyst = keys.Analyst }, HostKeys.Read(path));
        Assert.Equal(keys, keys.WithDerivedAnalyst());
        Assert.NotEmpty(earlier.WithDerivedAnalyst().Analyst);
        Assert.Equal(earlier.WithDerivedAnalyst(), earlier.WithDerivedAnalyst());
    }
}
