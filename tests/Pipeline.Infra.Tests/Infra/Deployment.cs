using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Pipeline.Tests.Architecture;

namespace Pipeline.Tests.Infra;

/// <summary>
/// What a scenario would deploy: the compiler's own engine expands the modules, loops and conditions and evaluates every expression that
/// does not ask Azure, so that tests see values and no text of a template.
/// </summary>
internal sealed partial class Deployment
{
    private static readonly Lazy<JsonElement> s_template = new(() => Compile("main.bicep"));
    private static readonly ConcurrentDictionary<string, Lazy<Deployment>> s_all = new(StringComparer.Ordinal);

    private Deployment(JsonElement snapshot)
    {
        Complaints = [.. snapshot.GetProperty("diagnostics").EnumerateArray().Select(text => text.GetString()!)];
        Outputs = snapshot.GetProperty("outputs");
        Resources = [.. snapshot.GetProperty("predictedResources").EnumerateArray().Select(json => new Resource(json))];
    }

    /// <summary>The compiled template.</summary>
    public static JsonElement Template => s_template.Value;

    /// <summary>What the engine could not foresee.</summary>
    public IReadOnlyList<string> Complaints { get; }

    /// <summary>What the deployment tells azd.</summary>
    public JsonElement Outputs { get; }

    /// <summary>Everything that would be there.</summary>
    public IReadOnlyList<Resource> Resources { get; }

    /// <summary>The app's settings.</summary>
    public IReadOnlyDictionary<string, string> Settings => Of("Microsoft.Web/sites/config").Single(config => config.Name.EndsWith("/appsettings", StringComparison.Ordinal)).Properties.EnumerateObject()
        .ToDictionary(setting => setting.Name, setting => setting.Value.GetString()!, StringComparer.Ordinal);

    /// <summary>The account of the host.</summary>
    public Resource HostStorage => Of("Microsoft.Storage/storageAccounts").Single(account => account.Name.StartsWith("sthost", StringComparison.Ordinal));

    /// <summary>The account of the data.</summary>
    public Resource DataStorage => Of("Microsoft.Storage/storageAccounts").Single(account => account.Name.StartsWith("stdata", StringComparison.Ordinal));

    /// <summary>The lifecycle rules of the data account.</summary>
    public Resource DataLifecycle =>
        Of("Microsoft.Storage/storageAccounts/managementPolicies").Single(policy => policy.Name == $"{DataStorage.Name}/default");

    /// <summary>The names of the hubs.</summary>
    public IReadOnlyList<string> Hubs => [.. Of("Microsoft.EventHub/namespaces/eventhubs").Select(hub => hub.Name.Split('/')[^1])];

    /// <summary>What a scenario would deploy. Skips the test where there is no compiler.</summary>
    public static Deployment Of(Scenario scenario)
    {
        Bicep.Require();
        return s_all.GetOrAdd(scenario.Name, _ => new Lazy<Deployment>(() => Foresee(scenario))).Value;
    }

    /// <summary>What the scenario of a name would deploy.</summary>
    public static Deployment OfScenario(string name) => Of(Scenario.All.Single(scenario => scenario.Name == name));

    /// <summary>What the postprovision hook would deploy after this deployment.</summary>
    public Deployment Alerts() => OfModule(
        "alerts", ("environmentName", "test"), ("actionGroupName", Output("AZURE_ALERT_GROUP")), ("email", Output("AZURE_ALERT_EMAIL")),
        ("workspaceName", Output("AZURE_LOG_WORKSPACE")), ("systemTopicName", Output("AZURE_EVENT_GRID_TOPIC")),
        ("eventHubsHostName", string.Concat(Of("Microsoft.EventHub/namespaces").Select(hubs => $"{hubs.Name}.servicebus.windows.net"))),
        ("streamLagEvents", int.Parse(Output("AZURE_ALERT_LAG_EVENTS"), CultureInfo.InvariantCulture)));

    /// <summary>The cache that the postprovision hook would deploy after this deployment.</summary>
    public Deployment Redis() => OfModule(
        "redis", ("environmentName", "test"), ("name", Output("AZURE_REDIS_NAME")), ("sku", Output("AZURE_REDIS_SKU")),
        ("identityName", Output("AZURE_IDENTITY_NAME")), ("networkName", Output("AZURE_VIRTUAL_NETWORK")),
        ("endpointName", Output("AZURE_REDIS_ENDPOINT_NAME")));

    /// <summary>The Event Grid subscriptions that the postdeploy hook would deploy after this deployment.</summary>
    public IReadOnlyList<Resource> Subscriptions(bool hasDeadLetters = true) => OfModule(
        "blob-subscriptions", ("functionAppName", Output("AZURE_FUNCTION_APP_NAME")), ("systemTopicName", Output("AZURE_EVENT_GRID_TOPIC")),
        ("uploadHubId", Output("AZURE_UPLOAD_HUB_ID")), ("undeliveredContainerName", Output("AZURE_UNDELIVERED_CONTAINER")),
        ("undeliveredAccountName", hasDeadLetters ? Output("AZURE_UNDELIVERED_ACCOUNT") : "")).Resources;

    /// <summary>The resources of a type.</summary>
    public IEnumerable<Resource> Of(string type) => Resources.Where(resource => resource.Type.Equals(type, StringComparison.OrdinalIgnoreCase));

    /// <summary>The only resource of a type.</summary>
    public Resource One(string type) => Assert.Single(Of(type));

    /// <summary>The ids of the roles that the app has on exactly this resource.</summary>
    public IReadOnlySet<string> RolesOn(string id) => Of("Microsoft.Authorization/roleAssignments")
        .Where(role => role.Id.StartsWith($"{id}/providers/Microsoft.Authorization/", StringComparison.OrdinalIgnoreCase)
            && role.Text("principalId").Contains("userAssignedIdentities", StringComparison.Ordinal))
        .Select(role => role.Text("roleDefinitionId").Split('/')[^1]).ToHashSet(StringComparer.OrdinalIgnoreCase);

    private string Output(string name) => Outputs.GetProperty(name).GetString()!;

    private static Deployment OfModule(string module, params (string Name, object Value)[] parameters)
    {
        var lines = parameters.Select(one => $"param {one.Name} = {(one.Value is string text ? $"'{text}'" : one.Value)}\n");
        var file = $"using 'main.json'\n{string.Concat(lines)}";
        return s_all.GetOrAdd($"{module}\n{file}", _ => new Lazy<Deployment>(() =>
            Foresee(module, Compile($"modules/{module}.bicep").GetRawText(), file, "--resource-group", "rg-test"))).Value;
    }

    private static JsonElement Compile(string file)
    {
        var (exit, output, complaints) = Bicep.Run(Path.Combine(Repository.Root, "infra"), "build", file, "--stdout");
        Assert.True(exit == 0, complaints);
        return JsonElement.Parse(output);
    }

    // Stands in for Azure's answer to the one call that reads the app's settings.
    private static string WithExistingSettings(Scenario scenario)
    {
        var template = Template.GetRawText();
        Assert.Single(ListSettings().Matches(template));
        // The engine does not evaluate secure parameters.
        return ListSettings().Replace(template, _ => JsonSerializer.Serialize(scenario.Existing))
            .Replace("\"secureObject\"", "\"object\"", StringComparison.OrdinalIgnoreCase);
    }

    [GeneratedRegex("""
        "\[list\(format\('\{0\}/config/appsettings', resourceId\('Microsoft.Web/sites', parameters\('name'\)\)\), [^"]+\)\.properties\]"
        """)]
    private static partial Regex ListSettings();

    private static Deployment Foresee(Scenario scenario) =>
        Foresee(scenario.Name, WithExistingSettings(scenario), scenario.ParameterFile("main.json", Template.GetProperty("parameters")));

    private static Deployment Foresee(string name, string template, string parameters, params string[] scope)
    {
        var folder = Path.Combine(AppContext.BaseDirectory, "infra-scenarios", $"{name}-{Guid.NewGuid():n}");
        Directory.CreateDirectory(folder);
        try
        {
            File.WriteAllText(Path.Combine(folder, "main.json"), template);
            File.WriteAllText(Path.Combine(folder, "main.bicepparam"), parameters);
            var (exit, output, complaints) = Bicep.Run(folder, [
                "snapshot", "main.bicepparam", "--mode", "overwrite", "--subscription-id", Guid.Empty.ToString(),
                "--location", "westeurope", "--deployment-name", "test", .. scope]);
            Assert.True(exit == 0, $"{name}: {output}{complaints}");
            using var snapshot = JsonDocument.Parse(File.ReadAllText(Path.Combine(folder, "main.snapshot.json")));
            return new Deployment(snapshot.RootElement.Clone());
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }
}
