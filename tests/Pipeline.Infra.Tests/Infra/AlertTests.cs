using System.Diagnostics.Metrics;
using System.Text.RegularExpressions;
using Pipeline.Tests.Architecture;

namespace Pipeline.Tests.Infra;

/// <summary>Alerts look at figures that the app really sends, and somebody who is woken finds what to do.</summary>
[Trait("Tier", "Full")]
public partial class AlertTests
{
    [Fact]
    public void Rules_All_WatchDeployedResourcesAndCannotFailProvisioning()
    {
        var deployment = Deployment.OfScenario("public");
        var scopes = Rules(deployment.Alerts()).SelectMany(rule => rule.Find("scopes").EnumerateArray()).Select(scope => scope.GetString());

        Assert.Empty(Rules(deployment));
        Assert.Equal(
            ["Microsoft.EventGrid/systemTopics", "Microsoft.EventHub/namespaces", "Microsoft.OperationalInsights/workspaces"],
            scopes.Distinct().Select(id => Assert.Single(deployment.Resources, one => one.Id == id).Type).Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Rules_WithoutStreams_WatchOnlyJobsAndUploads() => Assert.Equal(
        ["failed-jobs", "silent-app", "stuck-orchestrations", "undelivered-uploads"],
        Rules(Deployment.OfScenario("no-streams").Alerts()).Select(rule => rule.Name).Order(StringComparer.Ordinal));

    [Fact]
    public void Rule_EveryOne_HasARunbook()
    {
        var runbooks = Repository.Read("functions/docs/operate/runbooks.md").ReplaceLineEndings("\n");
        var rules = Rules(Deployment.OfScenario("public").Alerts()).ToList();

        Assert.Superset(new HashSet<string> { "failed-jobs", "dead-lettered-events", "stream-lag", "stuck-orchestrations" }, rules.Select(rule => rule.Name).ToHashSet());
        foreach (var rule in rules)
        {
            Assert.EndsWith($"functions/docs/operate/runbooks.md#{rule.Name}.", rule.Text("description"), StringComparison.Ordinal);
            Assert.Contains($"\n## {rule.Name}\n", runbooks, StringComparison.Ordinal);
            Assert.True(rule.Flag("enabled"));
            Assert.Contains("actionGroups", rule.Find("actions").GetRawText(), StringComparison.OrdinalIgnoreCase);
        }

        var sections = Section().Matches(runbooks).Select(match => match.Groups["name"].Value);
        Assert.Equal(rules.Select(rule => rule.Name).Order(StringComparer.Ordinal), sections.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Query_EveryOne_NamesAFigureThatTheAppHas()
    {
        var figures = Figures();
        var queried = Deployment.OfScenario("public").Alerts().Of("Microsoft.Insights/scheduledQueryRules")
            .Select(rule => (Rule: rule.Name, Figure: Figure().Match(rule.Find("criteria.allOf")[0].GetProperty("query").GetString()!).Groups["name"].Value)).ToList();

        Assert.All(queried, query => Assert.Contains(query.Figure, figures));
        Assert.Equal(figures.Order(StringComparer.Ordinal), queried.Select(query => query.Figure).Distinct().Order(StringComparer.Ordinal));
    }

    [Fact]
    public void Operators_WithAnAddress_AreTold()
    {
        Assert.Equal("operators@example.com", Assert.Single(Receivers("private")).GetProperty("emailAddress").GetString());
        Assert.Empty(Receivers("public"));

        static List<System.Text.Json.JsonElement> Receivers(string scenario) =>
            [.. Deployment.OfScenario(scenario).Alerts().One("Microsoft.Insights/actionGroups").Find("emailReceivers").EnumerateArray()];
    }

    [Theory]
    [MemberData(nameof(Scenario.Names), MemberType = typeof(Scenario))]
    public void Diagnostics_EveryService_GoToTheWorkspace(string scenario)
    {
        var deployment = Deployment.OfScenario(scenario);
        var workspace = deployment.One("Microsoft.OperationalInsights/workspaces").Id;
        string[] told = ["Microsoft.Storage/storageAccounts", "Microsoft.EventHub/namespaces", "Microsoft.Web/sites", "Microsoft.EventGrid/systemTopics"];

        foreach (var service in deployment.Resources.Where(resource => told.Contains(resource.Type)))
        {
            Assert.Contains(deployment.Of("Microsoft.Insights/diagnosticSettings"), setting =>
                setting.Id.StartsWith($"{service.Id}/", StringComparison.OrdinalIgnoreCase) && setting.Text("workspaceId") == workspace);
        }
    }

    private static IEnumerable<Resource> Rules(Deployment deployment) =>
        deployment.Of("Microsoft.Insights/scheduledQueryRules").Concat(deployment.Of("Microsoft.Insights/metricAlerts"));

    private static List<string> Figures() =>
        [.. typeof(PipelineMeter).GetProperties().Select(property => property.GetValue(null)).OfType<Instrument>().Select(instrument => instrument.Name)];

    [GeneratedRegex("Name == '(?<name>[a-z._]+)'")]
    private static partial Regex Figure();

    [GeneratedRegex("^## (?<name>[a-z-]+)$", RegexOptions.Multiline)]
    private static partial Regex Section();
}
