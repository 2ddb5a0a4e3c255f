using System.Globalization;
using System.Text.Json;
using Pipeline.EndToEnd.EventHubs;

namespace Pipeline.EndToEnd.Kafka;

/// <summary>kafkajs, unmodified and in its own process, with the endpoint's connection string.</summary>
public class KafkaJsTests
{
    [Fact]
    public async Task Group_ThatIsJoinedAndLeft_GetsEveryMessageInTheOrderOfItsKey()
    {
        const int Count = 1000;
        await using var running = await RunningEndpoint.StartAsync();

        var answers = await RunAsync(running, "group.mjs", $"{Count}");

        var alone = Messages(answers[0].GetProperty("alone"));
        Assert.All(alone, key =>
        {
            Assert.Single(key.Select(message => message.GetProperty("partition").GetInt32()).Distinct());
            Assert.Equal(key.Select(Number).Order(), key.Select(Number));
            Assert.All(key, message => Assert.Equal("kafkajs", message.GetProperty("source").GetString()));
        });
        Assert.Equal(Enumerable.Range(0, Count), alone.SelectMany(key => key).Select(Number).Order());
        Assert.Equal("[2,2]", answers[1].GetProperty("together").GetRawText());
        Assert.Equal(Enumerable.Range(0, 2 * Count), Messages(answers[2].GetProperty("after")).SelectMany(key => key).Select(Number).Distinct().Order());
        Assert.Equal(2 * Count, running.Count);
        Assert.Equal("5", answers[3].GetProperty("setBack").GetString());
    }

    private static List<List<JsonElement>> Messages(JsonElement byKey) => [.. byKey.EnumerateObject().Select(key => key.Value.EnumerateArray().ToList())];

    private static int Number(JsonElement message) => message.GetProperty("number").GetInt32();

    private static Task<IReadOnlyList<JsonElement>> RunAsync(RunningEndpoint running, string script, params string[] arguments) => NodeScript.RunAsync(
        Path.Combine("..", "..", "Kafka", "scripts", script), running.ConnectionString, RunningEndpoint.HubName,
        [running.Endpoint.KafkaPort.ToString(CultureInfo.InvariantCulture), .. arguments]);
}
