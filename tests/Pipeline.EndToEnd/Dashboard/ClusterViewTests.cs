using System.Text.Json;
using Microsoft.Playwright;
using Pipeline.Jobs;

namespace Pipeline.EndToEnd.Dashboard;

/// <summary>Members and their tasks, as a person sees them.</summary>
[Collection(DashboardTests.Name)]
public sealed class ClusterViewTests(DashboardSite site)
{
    private static readonly DateTimeOffset s_now = DateTimeOffset.UtcNow;

    [Fact]
    public async Task Cluster_OneProcess_SaysHowToStartOne()
    {
        await using var tab = await site.OpenAsync("/cluster");

        await tab.SeesAsync("pipeline serve --cluster");
    }

    [Fact]
    public async Task Cluster_WithMembers_ShowsThemAndWhereAJobsTasksRan()
    {
        var job = (await site.DataAsync()).Batch;
        var running = new MemberTask(job, "RunStageTask", 3, "gpu-box", MemberTaskStatus.Running, s_now);
        var finished = new MemberTask(job, "PlanBatch", 0, "lost", MemberTaskStatus.Completed, s_now, 1200);
        var cluster = new ClusterView(
            [Member("gpu-box", MemberStatus.Up, running), Member("lost", MemberStatus.Down)], ["<b>No timers</b>"]);
        await using var tab = await site.OpenAsync("/cluster", prepare: async page =>
        {
            await AnswerAsync(page, "**/api/cluster", cluster);
            await AnswerAsync(page, "**/api/jobs/*/tasks", new MemberTaskList([running, finished], Truncated: false));
        });

        await DashboardPage.SeesAsync(Row(tab, "Members", "gpu-box").GetByText("1 / 4"));
        await DashboardPage.SeesAsync(Row(tab, "Members", "lost").GetByText("Down"));
        await tab.SeesAsync("<b>No timers</b>");
        await tab.LooksRightAsync("cluster");
        await Row(tab, "Running tasks", "RunStageTask #3").GetByRole(AriaRole.Link).ClickAsync();
        await tab.Page.GetByText("Tasks by member (2)").ClickAsync();
        await DashboardPage.SeesAsync(Row(tab, "Tasks by member", "PlanBatch #0").GetByText("lost"));
    }

    [Fact]
    public async Task Cluster_WithAPool_ShowsItsRunnersAndWhatWaits()
    {
        RunnerView[] runners =
        [
            new("workstation", MemberStatus.Up, 1, 2, "Linux", "1.6", "10.0.0.11", s_now),
            new("lost", MemberStatus.Down, 0, 1, "<b>Linux</b>", "1.6", null, s_now),
        ];
        PoolView[] pools = [new("lab", ["gpu"], "westeurope", ["user:anna"], 60, 37, runners)];

        await using var tab = await site.OpenAsync("/cluster", prepare: page => AnswerAsync(page, "**/api/pools", pools));

        await DashboardPage.SeesAsync(Row(tab, "Pools", "lab").GetByText("37"));
        await DashboardPage.SeesAsync(Row(tab, "Runners", "workstation").GetByText("1 / 2"));
        await DashboardPage.SeesAsync(Row(tab, "Runners", "lost").GetByText("<b>Linux</b>"));
        await tab.LooksRightAsync("runners");
    }

    private static ClusterMember Member(string name, MemberStatus status, params MemberTask[] tasks) =>
        new(name, status, ["api", "tasks"], [], "1.1.0", $"http://{name}:7071/", 4, s_now, s_now, tasks);

    private static ILocator Row(DashboardPage tab, string table, string text) =>
        tab.Page.Locator($".scroll[aria-label='{table}'] tr", new PageLocatorOptions { HasText = text });

    private static Task AnswerAsync<T>(IPage page, string route, T body) => page.RouteAsync(route, request => request.FulfillAsync(
        new RouteFulfillOptions { ContentType = "application/json", Body = JsonSerializer.Serialize(body, Responses.Json) }));
}
