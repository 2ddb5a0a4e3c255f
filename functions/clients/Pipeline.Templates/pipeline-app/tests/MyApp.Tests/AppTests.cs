using System.Net;
using System.Text.Json.Nodes;

namespace MyApp.Tests;

public sealed class AppTests(RunningApp app) : IClassFixture<RunningApp>
{
    [Fact]
    public async Task Rod_LosesHeatAtItsEnds_AndAnyNumberOfRanksAgrees()
    {
        var alone = await HeatAsync(ranks: 1);

        Assert.InRange(alone, 30, 45); // of the 50 at the start
        Assert.Equal(alone, await HeatAsync(ranks: 3), precision: 10);
    }

    [Fact]
    public async Task CountRows_OfADatasetThatIsNotThere_IsNotFound()
    {
        using var answer = await app.Client.GetAsync("api/rows/nowhere", TestContext.Current.CancellationToken);

        Assert.Equal(HttpStatusCode.NotFound, answer.StatusCode);
    }

    [Fact]
    public async Task SqlFunctions_InAQuery_AreCalled()
    {
        var cancellation = TestContext.Current.CancellationToken;
        using var answer = await app.Client.PostAsJsonAsync("api/query", new
        {
            query = "select domain_of(value), count(*) from words('a@Example.org b@example.org') group by all",
        }, cancellation);

        var result = await answer.Content.ReadFromJsonAsync<JsonNode>(cancellation);
        Assert.Equal("""[["example.org",2]]""", result!["rows"]!.ToJsonString());
    }

    private async Task<double> HeatAsync(int ranks)
    {
        var id = await app.RunAsync(new JsonObject
        {
            ["kind"] = "simulation",
            ["name"] = "rod",
            ["program"] = "rod",
            ["parameters"] = new JsonObject { ["cells"] = 50 },
            ["ranks"] = ranks,
            ["steps"] = 200,
        });
        var figures = (await app.Client.GetFromJsonAsync<JsonNode>($"api/jobs/{id}/figures"))!;
        var total = figures["names"]!.AsArray().Select(name => (string?)name).ToList().IndexOf("total");
        return (double)figures["points"]!.AsArray()[^1]!["values"]![total]!;
    }
}
