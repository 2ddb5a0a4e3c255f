using System.Text.Json.Nodes;
using Pipeline.Tests.Streams.Cost;

namespace Pipeline.Tests.Streams.Runtime;

/// <summary>A state that another planner has laid out never continues: it is computed again, or its stream has an alarm.</summary>
[Trait("Tier", "Full")]
public sealed class StoredLayoutTests
{
    [Theory]
    [InlineData("partitionKeys", "k", false)]
    [LongData("columns", null, false)]
    [InlineData("columns", "k", true)]
    public async Task State_OfAnotherLayout_IsReplayed_UnlessEventsHaveExpired(string field, string? key, bool hasExpired)
    {
        await using var live = new LiveViewBed(partitions: 2);
        await live.DefineSourceAsync();
        await live.DefineViewAsync("v", "select k, sum(v) as v from s group by k", key);
        for (var i = 1; i <= 6; i++) live.Send(i, $"k{i % 3}", i);
        await live.FlushAsync("v");
        await live.KillAsync();
        foreach (var file in live.Files("stream-state").Where(file => file.Name == "state.json"))
        {
            var state = JsonNode.Parse(await File.ReadAllTextAsync(file.FullName))!;
            state["layout"]?[field]!.AsArray().Add("other");
            await File.WriteAllTextAsync(file.FullName, state.ToJsonString());
        }

        if (hasExpired) live.Bed.Hubs.RemoveFirst("trades", 0, 1);
        live.Send(0, "k0", 100);
        for (var tick = 0; tick < 3; tick++) await live.Host.TickAsync();

        var status = await live.Host.StateAsync("v");
        Assert.Equal(hasExpired ? 1 : 2, status.Generation);
        if (hasExpired) Assert.Contains("another plan", status.Alarms[0].Message, StringComparison.Ordinal);
        else await live.FlushAsync("v");
        Assert.Equal([hasExpired ? "k0 9" : "k0 109", "k1 5", "k2 7"], await live.ReadAsync("v", "concat_ws(' ', k, v)"));
    }
}
