using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Tests.Architecture;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Infra;

/// <summary>What the build of the Azure app makes of azd's variables and of local settings.</summary>
[Trait("Tier", "Full")]
public sealed class PublishTests : IDisposable
{
    private const string Durable = "AzureFunctionsJobHost__extensions__durableTask__";

    private readonly TemporaryFolder _folder = new();
    private readonly AzureProject _project;

    public PublishTests() => _project = new AzureProject(Repository.Root, _folder.Path);

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("public", "")]
    [InlineData("private-scheduler", "second")]
    public async Task HostJson_ThatIsPublished_TellsTheScalerWhatTheSettingsTellTheInstances(string name, string hub)
    {
        var scenario = Scenario.All.Single(one => one.Name == name);
        if (hub.Length > 0) scenario = new Scenario($"{name}-{hub}", [.. scenario.Settings, ("PIPELINE_TASK_HUB", hub)]);
        var settings = Deployment.Of(scenario).Settings.Where(setting => setting.Key.StartsWith(Durable, StringComparison.Ordinal));

        var durable = JsonNode.Parse(await _project.PublishHostJsonAsync(scenario.Settings))!["extensions"]!["durableTask"]!;

        Assert.All(settings, setting => Assert.Equal(
            setting.Value, setting.Key[Durable.Length..].Split("__").Aggregate(durable, (node, key) => node[key]!).ToString()));
        Assert.Equal(JsonValueKind.Number, durable["maxConcurrentActivityFunctions"]!.GetValueKind());
        Assert.Equal(hub.Length > 0 ? hub : "pipeline", (string?)durable["hubName"]);
    }

    [Fact]
    public async Task Run_WithoutLocalSettings_SaysWhatToCopy()
    {
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => _project.BuildAsync("-t:RequireLocalSettings"));
        var before = await _project.BuildAsync("-getProperty:TakesEvents");
        File.Copy(Path.Combine(Repository.Root, "local.settings.sample.json"), Path.Combine(_project.Folder, "local.settings.json"));

        Assert.Contains("Copy local.settings.sample.json to", error.Message, StringComparison.Ordinal);
        Assert.Equal(("False", "True"), (before, await _project.BuildAsync("-getProperty:TakesEvents")));
    }
}
