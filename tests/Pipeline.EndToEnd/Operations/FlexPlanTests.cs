using Pipeline.EndToEnd.Fixtures;
using Pipeline.Jobs;

namespace Pipeline.EndToEnd.Operations;

/// <summary>A plan says when a task may outlast what Azure waits for after scale-in.</summary>
[Trait("Tier", "Quick")]
public sealed class FlexPlanTests
{
    [Theory]
    [InlineData(null)]
    [InlineData("site")]
    public async Task Plan_OfTasksThatMayTakeMoreThanAnHour_NamesTheRemedy(string? site)
    {
        await using var app = await RunningApp.StartAsync(
            settings: new Dictionary<string, string?> { ["WEBSITE_SITE_NAME"] = site, ["PipelineCommandPrograms"] = "sleep" });
        const string Command = """ "kind": "command", "command": ["sleep", "1"] """;

        Assert.True(await WarnsAsync(""" "kind": "batch", "query": "select 1", "options": { "taskTimeoutSeconds": 3601 } """));
        Assert.False(await WarnsAsync(""" "kind": "batch", "query": "select 1" """));
        Assert.True(await WarnsAsync($""" {Command}, "timeout": "2h" """));
        Assert.False(await WarnsAsync($""" {Command}, "timeout": "1h" """));
        Assert.Equal(site is not null, await WarnsAsync(Command));

        async Task<bool> WarnsAsync(string fields)
        {
            using var response = await app.PostAsync($$"""{ "name": "long", {{fields}} }""", "api/jobs/plan");
            var plan = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<JobPlan>(Responses.Json);
            return plan!.Notes.Any(note => note.Contains("PIPELINE_ALWAYS_READY", StringComparison.Ordinal));
        }
    }
}
