using System.Reflection;
using System.Text.Json;
using System.Text.RegularExpressions;
using Microsoft.Azure.Functions.Worker;
using Pipeline.Streams;
using Pipeline.Tests.Architecture;
using YamlDotNet.RepresentationModel;

namespace Pipeline.Tests.Infra;

/// <summary>The sample settings have what <c>func start</c> needs: with Azurite alone, and with the emulators of samples/local.</summary>
[Trait("Tier", "Full")]
public partial class LocalSettingsTests
{
    private const string AzuriteOnly = "local.settings.sample.json";
    private const string WithHubs = "samples/local/settings-with-hubs.json";

    private static readonly JsonElement s_emulator = JsonElement.Parse(Repository.Read("samples/local/eventhubs.json"))
        .GetProperty("UserConfig").GetProperty("NamespaceConfig")[0];

    [Theory]
    [InlineData(AzuriteOnly)]
    [InlineData(WithHubs)]
    public void Sample_EveryFunction_HasItsSettings(string file)
    {
        var values = Read(file);
        foreach (var function in AppFunction.All)
        {
            string?[] texts = function.Trigger is EventHubTriggerAttribute trigger ? [trigger.EventHubName, trigger.ConsumerGroup] : [];
            foreach (var text in texts.OfType<string>().Concat(function.Method.GetCustomAttributes<EventHubOutputAttribute>().Select(output => output.EventHubName)))
            {
                Assert.All(Reference().Matches(text).Select(match => match.Groups["name"].Value),
                    name => Assert.Contains(name, values.Keys));
            }

            if (function.Connection is { } connection)
            {
                Assert.Contains(connection, values.Keys);
            }
        }
    }

    // A setting AzureWebJobs.NAME.Disabled also works locally (learn.microsoft.com/azure/azure-functions/disable-function).
    [Fact]
    public void Sample_ForAzuriteAlone_DisablesEveryHubTrigger() => Assert.All(
        AppFunction.All.Where(function => function.Trigger is EventHubTriggerAttribute),
        function => Assert.Equal("true", Read(AzuriteOnly)[$"AzureWebJobs.{function.Name}.Disabled"]));

    [Theory]
    [InlineData(AzuriteOnly, "no-streams")]
    [InlineData(WithHubs, "public")]
    public void Sample_SettingsThatAzureHas_AreThereToo(string file, string scenario)
    {
        var values = Read(file);
        // Under another form where a connection string takes the place of an identity; what belongs to Azure alone is left out.
        string[] azureOnly =
        [
            "APPLICATIONINSIGHTS_CONNECTION_STRING", "APPLICATIONINSIGHTS_AUTHENTICATION_STRING", "AZURE_CLIENT_ID", "PipelineRegion",
            "PipelineSpillLimit", "PipelineDataRetentionDays", "PipelineStreamBatchInterval", "PipelineUploadConcurrency", "PipelineSignIn",
            "PipelineMaxSlots",
        ];
        var deployed = Deployment.OfScenario(scenario).Settings.Keys
            .Where(name => !name.StartsWith("AzureFunctionsJobHost__", StringComparison.Ordinal))
            .Select(name => name.Split("__")[0]).Except(azureOnly);

        Assert.Equal(deployed.Append("FUNCTIONS_WORKER_RUNTIME").Distinct().Order(StringComparer.Ordinal),
            values.Keys.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Sample_EveryLine_IsExplained()
    {
        var guide = Repository.Read("functions/docs/operate/azure-local-testing.md");
        var names = Read(AzuriteOnly).Keys.Union(Read(WithHubs).Keys)
            .Select(name => name.Split('.') is [_, var function, _] ? function : name);

        var pages = guide + Repository.Read("functions/docs/reference/settings.md");
        Assert.All(names, name => Assert.Contains($"`{name}`", pages));
    }

    [Fact]
    public void Emulator_HubsAndGroups_AreThoseOfTheSample()
    {
        var values = Read(WithHubs);
        var hubs = s_emulator.GetProperty("Entities").EnumerateArray().ToDictionary(
            hub => hub.GetProperty("Name").GetString()!,
            hub => hub.GetProperty("ConsumerGroups").EnumerateArray().Select(group => group.GetProperty("Name").GetString()!).ToList());
        var used = values.Where(value => HubSetting().IsMatch(value.Key)).Select(value => value.Value).Where(HubSlots.IsHub);

        Assert.Equal(used.Order(StringComparer.Ordinal), hubs.Keys.Order(StringComparer.Ordinal));
        Assert.All(hubs.Values, groups =>
            Assert.Superset(new HashSet<string> { values["PipelineConsumerGroup"], values["PipelineReplayGroup"] }, groups.ToHashSet()));
        // What the emulator takes at most.
        Assert.InRange(hubs.Count, 1, 10);
        Assert.All(s_emulator.GetProperty("Entities").EnumerateArray(), hub => Assert.InRange(int.Parse(hub.GetProperty("PartitionCount").GetString()!, System.Globalization.CultureInfo.InvariantCulture), 1, 32));
    }

    [Fact]
    public void Compose_Services_AreAzuriteAndTheEmulatorWithItsConfiguration()
    {
        var yaml = new YamlStream();
        yaml.Load(new StringReader(Repository.Read("samples/local/compose.yaml")));
        var services = (YamlMappingNode)((YamlMappingNode)yaml.Documents[0].RootNode).Children["services"];

        Assert.Equal(["azurite", "eventhubs"], services.Children.Keys.Select(key => ((YamlScalarNode)key).Value).Order(StringComparer.Ordinal));
        var text = Repository.Read("samples/local/compose.yaml");
        Assert.Contains("./eventhubs.json:", text, StringComparison.Ordinal);
        // Nobody outside this machine reaches them: their keys are public knowledge.
        var ports = services.Children.Values.SelectMany(service => ((YamlSequenceNode)((YamlMappingNode)service).Children["ports"]).Children).Select(port => ((YamlScalarNode)port).Value!).ToList();
        Assert.All(ports, port => Assert.StartsWith("127.0.0.1:", port, StringComparison.Ordinal));
        Assert.Contains(ports, port => port.EndsWith(":5672", StringComparison.Ordinal));
    }

    private static Dictionary<string, string> Read(string file) => JsonElement.Parse(Repository.Read(file))
        .GetProperty("Values").EnumerateObject()
        .ToDictionary(value => value.Name, value => value.Value.GetString()!, StringComparer.Ordinal);

    [GeneratedRegex("%(?<name>[^%]+)%")]
    private static partial Regex Reference();

    [GeneratedRegex("^Pipeline(Hub[1-4]|ShuffleHub)$")]
    private static partial Regex HubSetting();
}
