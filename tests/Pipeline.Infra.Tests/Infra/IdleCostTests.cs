using Pipeline.Tests.Architecture;

namespace Pipeline.Tests.Infra;

/// <summary>The guide's costs of an app at rest are those of its counted requests and its deployed resources.</summary>
[Trait("Tier", "Full")]
public sealed class IdleCostTests
{
    private const double HoursPerMonth = 730;

    // The guide's prices, in dollars.
    private const double Firing = (2 * 0.000026) + 0.0000004;
    private const double Write = 0.05 / 10_000;
    private const double Read = 0.004 / 10_000;
    private const double ThroughputUnitHour = 0.03;
    private const double LogAlert = 0.50;
    private const double MetricAlert = 0.10;
    private const double Logs = 2.30;

    [Theory]
    [InlineData("no-streams", 0, 60, 10)]
    [InlineData("no-streams", 1_000, 400, 10)]
    [InlineData("public", 0, 60, 35)]
    public async Task App_AtRest_CostsWhatTheGuideSays(string scenario, int tables, int minutes, int limit)
    {
        var deployment = Deployment.OfScenario(scenario);
        var logAlerts = deployment.Alerts().Of("Microsoft.Insights/scheduledQueryRules").ToList();
        var hubs = deployment.Of("Microsoft.EventHub/namespaces").Count();

        var hour = await IdleHour.MeasureAsync(deployment.Settings, tables, minutes);

        Assert.All(logAlerts, rule => Assert.Equal("PT15M", rule.Text("evaluationFrequency")));
        var seconds = hour.Executions + hour.Pages;
        var perHour = (seconds * Firing) + (hour.Writes * Write) + (hour.Reads * Read) + (hubs * ThroughputUnitHour);
        var alerts = (logAlerts.Count * LogAlert) + (deployment.Alerts().Of("Microsoft.Insights/metricAlerts").Count() * MetricAlert);
        var month = (HoursPerMonth * perHour) + alerts + Logs;
        var row = FormattableString.Invariant($"| {hour.Executions} | {hour.Writes} | {hour.Reads} | {alerts:F2} | **{month:F2}** |");
        Assert.True(month < limit, row);
        Assert.True(Repository.Read("functions/docs/operate/azure-costs.md").Contains(row, StringComparison.Ordinal),
            $"The guide lacks the row {row}");
    }

    [Fact]
    public async Task Sweep_OfAClusterWithManyFiles_Lists15000NamesAMinute()
    {
        var hour = await IdleHour.MeasureAsync(new Dictionary<string, string>(), tables: 45, minutes: 6, isOnAzure: false);

        Assert.Equal(60 * 15_000 / 5_000, hour.Pages);
    }

    [Fact]
    public async Task Functions_ThatTheMinuteTimerRuns_CanStillBeDisabled()
    {
        string[] disabled =
        [
            "SweepArrivals", "StartScheduledJobs", "RefreshSubscribedViews", "SampleMetrics", "SealAuditLog", "StreamTick",
            "StreamRound", "CompactDatasets", "HealthWatch",
        ];

        var hour = await IdleHour.MeasureAsync(disabled.ToDictionary(name => $"AzureWebJobs.{name}.Disabled", _ => "true"));

        Assert.Equal(new IdleHour(61, 0, 0), hour);
    }
}
