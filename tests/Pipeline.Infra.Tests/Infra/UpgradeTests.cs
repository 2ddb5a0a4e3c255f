using System.Text;
using System.Text.Json;
using Pipeline.Embedded.Cli.Doctor;
using Pipeline.Storage;

namespace Pipeline.Tests.Infra;

/// <summary>Provisioning an existing environment keeps its settings and its accounts.</summary>
[Trait("Tier", "Full")]
public class UpgradeTests
{
    private const string Reference = "@Microsoft.KeyVault(SecretUri=https://vault.example/secrets/pseudonyms/)";

    private static readonly string[] s_added =
    [
        "PipelineConnections__lake__container", "PipelinePostgres__shop", "PipelineKafka__main__saslPassword", "PipelineRoleKeys__reader",
        "PipelineRoleKeys__operator", "MY_WEBHOOK_SECRET", "PipelineNotifySecret", "OTEL_EXPORTER_OTLP_ENDPOINT",
        "AzureWebJobs.CompactDatasets.Disabled", "AzureFunctionsJobHost__extensions__durableTask__hubName",
    ];

    private static readonly string[] s_defaults = ["PipelineStreamBatchInterval", "PipelineUploadConcurrency"];

    [Fact]
    public void Settings_ThatAnOperatorAdded_Survive()
    {
        var managed = Deployment.OfScenario("public").Settings.Keys.Except(s_defaults).ToList();
        string[] ofOtherScenarios =
            ["PipelineSignIn", "PipelineRedisConnection", "PipelineRedisClientId", "PipelineRedisRegion", "PipelineStreamScaleOut"];
        var added = KnownSettings.Values.Except(managed).Except(ofOtherScenarios).Union(s_added)
            .ToDictionary(name => name, name => $"value of {name}");
        var existing = managed.ToDictionary(name => name, _ => "outdated").Concat(added).ToDictionary();

        var settings = Deployment.Of(new Scenario("added") { Existing = existing }).Settings;

        Assert.Contains(PseudonymKeys.Setting, added.Keys);
        Assert.All(added, setting => Assert.Equal(setting.Value, settings[setting.Key]));
        Assert.DoesNotContain("outdated", settings.Values);
    }

    [Theory]
    [LongData("public")]
    [InlineData("private-scheduler")]
    [LongData("scheduler")]
    [Trait("Tier", "Long")]
    public void Settings_OfOtherConfigurations_AreRemoved(string name)
    {
        var all = Scenario.All.SelectMany(other => Deployment.Of(other).Settings.Keys).Distinct().Except(s_defaults);
        var scenario = Scenario.All.Single(one => one.Name == name);

        var changed = Deployment.Of(scenario with { Name = $"changed-{name}", Existing = all.ToDictionary(key => key, _ => "outdated") });

        Assert.Equal(Deployment.Of(scenario).Settings.Keys.Order(StringComparer.Ordinal),
            changed.Settings.Keys.Order(StringComparer.Ordinal));
        Assert.DoesNotContain("outdated", changed.Settings.Values);
    }

    [Fact]
    public void PseudonymKey_ThatIsAReference_IsResolvedByTheAppsIdentityAndRecordedForTheRing()
    {
        var deployment =
            Deployment.Of(new Scenario("reference") { Existing = new Dictionary<string, string> { [PseudonymKeys.Setting] = Reference } });
        var app = deployment.One("Microsoft.Web/sites");

        Assert.Equal(
            app.Json.GetProperty("identity").GetProperty("userAssignedIdentities").EnumerateObject().Single().Name,
            app.Text("keyVaultReferenceIdentity"));
        Assert.Equal(Reference, deployment.Settings[PseudonymKeys.Setting]);
        Assert.Equal(Reference, Encoding.UTF8.GetString(Convert.FromBase64String(deployment.Settings[PseudonymKeys.ReferenceSetting])));
        Assert.DoesNotContain(PseudonymKeys.ReferenceSetting, Deployment.OfScenario("public").Settings.Keys);
    }

    [Fact]
    public void ExistingSettings_AreReadAfterTheAppExists_AndStayOutOfTheDeploymentHistory()
    {
        var module = Resources(Resources(Deployment.Template).GetProperty("app")).GetProperty("settings");

        Assert.Contains("app", module.GetProperty("dependsOn").EnumerateArray().Select(name => name.GetString()));
        var current = module.GetProperty("properties").GetProperty("template").GetProperty("parameters").GetProperty("current");
        Assert.Equal("secureObject", current.GetProperty("type").GetString(), ignoreCase: true);
        // A list in the site itself would replace the settings before they are read.
        Assert.False(Deployment.OfScenario("public").One("Microsoft.Web/sites").Find("siteConfig").TryGetProperty("appSettings", out _));

        static JsonElement Resources(JsonElement of) =>
            (of.TryGetProperty("properties", out var nested) ? nested.GetProperty("template") : of).GetProperty("resources");
    }

    [Theory]
    [MemberData(nameof(Scenario.Names), MemberType = typeof(Scenario))]
    public void Accounts_ByDefault_KeepTheirFlatNamespace(string scenario) =>
        Assert.All(Deployment.OfScenario(scenario).Of("Microsoft.Storage/storageAccounts"), account =>
            Assert.False(account.Has("isHnsEnabled")));

    [Fact]
    public void SignIn_None_IsDisabledAndNotLeftOut()
    {
        var authentication = Deployment.OfScenario("private").Of("Microsoft.Web/sites/config")
            .Single(config => config.Name.EndsWith("/authsettingsV2", StringComparison.Ordinal));

        Assert.False(authentication.Flag("platform.enabled"));
        Assert.Empty(authentication.Find("identityProviders").EnumerateObject());
    }
}
