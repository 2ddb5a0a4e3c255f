using System.Text.Json;
using Pipeline.Embedded.Cli;
using Pipeline.Embedded.Cli.Doctor;
using Pipeline.Tests.Api;

namespace Pipeline.Tests.Cli;

/// <summary><c>doctor --url</c> against the real app, healthy and broken.</summary>
[Trait("Tier", "Full")]
public sealed class DoctorDeploymentTests(WholeApp healthy) : IClassFixture<WholeApp>
{
    private const string Reference = "@Microsoft.KeyVault(VaultName=vault;SecretName=hidden-name)";

    [Fact]
    public async Task HealthyApp_PassesEveryCheck_AndKeepsNothing()
    {
        var (findings, exitCode) = await RunAsync(healthy, healthy.Host.FunctionKey, "300");

        Assert.All(findings, finding => Assert.True(finding.Level == FindingLevel.Ok, finding.ToString()));
        Assert.Equal(0, exitCode);
        Assert.Equal(
            [
                "address", "key", "clock", "health", "role", "anonymous", "secrets",
                "DuckDB", "SkiaSharp", "PyTorch", "LightGBM", "ONNX Runtime", "librdkafka", "posix_spawn",
                "job", "upload", "stream", "cleanup",
            ],
            findings.Select(finding => finding.Check));
        using var client = PipelineClient.Create(healthy.Host.BaseAddress, healthy.Host.FunctionKey);
        Assert.Empty((await client.ListJobsAsync()).Jobs);
        Assert.Empty(await client.ListDatasetsAsync());
        Assert.Empty((await client.ListStreamsAsync()).Streams);
        Assert.Empty((await client.ListSubscriptionsAsync(default)).Subscriptions);
        Assert.All((await client.ListHubsAsync()).Hubs, hub => Assert.Equal(0, hub.Events));
    }

    [Fact]
    public async Task KeyThatCouldNotCleanUp_CreatesNothing()
    {
        var (findings, exitCode) = await RunAsync(healthy, healthy.Host.SubmitterKey, "300");

        Assert.Equal((0, "role", FindingLevel.Warning), (exitCode, findings[^1].Check, findings[^1].Level));
    }

    [Fact]
    public async Task BrokenApp_IsToldWhatToChange()
    {
        await using var broken = new WholeApp
        {
            Settings = new Dictionary<string, string?>
            {
                ["AzureWebJobs.DatasetUpload.Disabled"] = "true",
                ["AzureWebJobs.SweepArrivals.Disabled"] = "true",
                ["PipelinePseudonymKey"] = "too short",
                ["PipelineWebhookHosts"] = "127.0.0.1",
                ["ALERTS_SECRET"] = Reference,
            },
        };
        await broken.InitializeAsync();
        using var client = PipelineClient.Create(broken.Host.BaseAddress, broken.Host.FunctionKey);
        var errors = (await client.GetDiagnosticsAsync(default)).Errors;
        var webhook = await Assert.ThrowsAsync<CliException>(() => client.PutStreamAsync("alerts", """
            { "hub": "events", "columns": { "id": "BIGINT" }, "query": "select id from events",
              "sinks": [{ "webhook": "http://127.0.0.1:1/", "secretSetting": "ALERTS_SECRET" }] }
            """u8.ToArray(), isTrial: true));
        var (findings, exitCode) = await RunAsync(broken, broken.Host.FunctionKey, "5");

        Assert.Collection(
            errors,
            error => Assert.Equal("The setting ALERTS_SECRET is an unresolved Key Vault reference.", error.Detail),
            error => Assert.Contains("PipelinePseudonymKey must be a random secret", error.Detail, StringComparison.Ordinal));
        Assert.Contains("ALERTS_SECRET is an unresolved", webhook.Message, StringComparison.Ordinal);
        Assert.Equal(9, exitCode);
        // A busy machine may reach the deadline before any of these checks.
        Assert.Contains(findings, finding => finding is { Check: "secrets", Level: FindingLevel.Fault });
        Assert.DoesNotContain(findings, finding => finding is { Check: "upload", Level: not FindingLevel.Fault });
        Assert.DoesNotContain("hidden-name", string.Concat(findings), StringComparison.Ordinal);
    }

    [Fact]
    public async Task UnhealthyApp_IsNotProbed()
    {
        await using var app = (await FakeApp.StartAsync()).On("GET /api/jobs?top=1", """{"jobs":[]}""").On("GET /api/health", "", 503);

        var run = await CliRun.OfAsync("doctor", "--url", app.Url, "--key", "k");

        Assert.Equal((9, 2), (run.ExitCode, app.Requests.Count));
        Assert.Contains("both storage accounts", run.Out, StringComparison.Ordinal);
    }

    private static async Task<(IReadOnlyList<Finding> Findings, int ExitCode)> RunAsync(WholeApp app, string key, string timeout)
    {
        var run = await CliRun.OfAsync("doctor", "--url", app.Host.BaseAddress.ToString(), "--key", key, "--timeout", timeout, "-o",
            "json");
        return (JsonSerializer.Deserialize(run.Out, CliJson.Default.DoctorReport)!.Findings, run.ExitCode);
    }
}
