using Pipeline.Jobs;

namespace Pipeline.Tests.Infra;

/// <summary>The option that adds runners as a Container Apps job.</summary>
[Trait("Tier", "Full")]
public sealed class RunnerDeploymentTests
{
    private const string Job = "Microsoft.App/jobs";
    private const string AcrPull = "7f951dda-4ed3-4680-a7ca-43fe172d538d";
    private const string SecretsUser = "4633458b-17de-408a-b874-0445c86b69e6";
    private const string BlobDataReader = "2a2b9908-6ea1-4ae2-8e65-a410df84e7d1";

    private static readonly (string, string) s_pool = ("PIPELINE_RUNNER_POOL", "azure");

    private static readonly Scenario s_gpu = new("runners", s_pool, ("PIPELINE_RUNNER_IMAGE", "runner:1"), ("PIPELINE_RUNNER_SIZE", "t4"));

    [Fact]
    public void Runners_ByDefault_AreLeftOut() => Assert.DoesNotContain(
        Deployment.OfScenario("public").Resources,
        resource => resource.Type.Split('/')[0] is "Microsoft.App" or "Microsoft.ContainerRegistry");

    [Fact]
    public void Pool_WithoutAnImage_GetsARegistryToBuildItIn()
    {
        var deployment = Deployment.Of(new Scenario("runners-without-image", s_pool));

        var registry = deployment.One("Microsoft.ContainerRegistry/registries");
        Assert.Equal(registry.Name, deployment.Outputs.GetProperty("AZURE_RUNNER_REGISTRY").GetString());
        Assert.False(registry.Flag("adminUserEnabled"));
        Assert.Single(deployment.One("Microsoft.App/managedEnvironments").Find("workloadProfiles").EnumerateArray());
        Assert.Empty(deployment.Of(Job));
    }

    [Fact]
    public void Job_ScalesFromZero_ByTheQueueThatTheAppWrites_OnTheChosenGpu()
    {
        var deployment = Deployment.Of(s_gpu);
        var job = deployment.One(Job);

        Assert.Empty(deployment.Complaints);
        Assert.InRange(job.Name.Length, 2, 32);
        Assert.Equal(0, job.Find("configuration.eventTriggerConfig.scale.minExecutions").GetInt32());
        var rule = job.Find("configuration.eventTriggerConfig.scale.rules").EnumerateArray().Single().GetProperty("metadata");
        Assert.Equal(
            (deployment.HostStorage.Name, RunnerFiles.Container, OfferQueues.FolderOf("azure")),
            (Text("accountName"), Text("blobContainerName"), Text("blobPrefix") + Text("blobDelimiter")));
        var profile = deployment.One("Microsoft.App/managedEnvironments").Find("workloadProfiles").EnumerateArray()
            .Single(one => one.GetProperty("name").GetString() == job.Text("workloadProfileName"));
        Assert.Equal("Consumption-GPU-NC8as-T4", profile.GetProperty("workloadProfileType").GetString());

        string? Text(string name) => rule.GetProperty(name).GetString();
    }

    [Fact]
    public void Container_GetsNoIdentity_AndItsScalerReadsOnlyTheQueues()
    {
        var deployment = Deployment.Of(s_gpu);
        var job = deployment.One(Job);

        Assert.Equal("None", job.Find("configuration.identitySettings").EnumerateArray().Single().GetProperty("lifecycle").GetString());
        Assert.False(job.Find("configuration.secrets").EnumerateArray().Single().TryGetProperty("value", out _));
        var roles = deployment.Of("Microsoft.Authorization/roleAssignments")
            .Where(role => role.Text("principalId").Contains("id-runners-", StringComparison.Ordinal))
            .Select(role => (role.Id.Split("/providers/Microsoft.Authorization/")[0], role.Text("roleDefinitionId").Split('/')[^1]));
        Assert.Equal(
            [
                (deployment.One("Microsoft.ContainerRegistry/registries").Id, AcrPull),
                (deployment.One("Microsoft.KeyVault/vaults").Id, SecretsUser),
                ($"{deployment.HostStorage.Id}/blobServices/default/containers/runners", BlobDataReader),
            ],
            roles.Order());
    }

    [Fact]
    public void Runners_InAVirtualNetwork_AreRejected()
    {
        Bicep.Require();

        var failure = Record.Exception(() => Deployment.Of(new Scenario("private-runners", s_pool, ("PIPELINE_VNET_ENABLED", "true"))));

        Assert.Contains("cannot reach an app in a virtual network", failure?.Message, StringComparison.Ordinal);
    }
}
