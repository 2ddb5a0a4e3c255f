using Microsoft.Playwright;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Dashboard.Join;

/// <summary>How often a started tab calls an app on Azure while there is no job. IdleHostCostTests prices that pace.</summary>
[Collection(DashboardTests.Name)]
public sealed class IdleTabTests(DashboardSite site)
{
    private const int Hours = 6;

    [Fact]
    public async Task Tab_InSightWithoutAJob_SendsLittleMoreThanThreeRequestsAnHour()
    {
        await using var app = await RunningApp.StartAsync(
            settings: new Dictionary<string, string?> { ["PipelineGridBrowsers"] = "true", ["WEBSITE_SITE_NAME"] = "as-on-azure" });
        await using var tab = await site.OpenAsync("", app: app, path: "join");
        await tab.Page.Clock.InstallAsync();
        // The page adds a random part of up to half to each pause. This is its mean.
        await tab.Page.AddInitScriptAsync("""
            Math.random = () => 0.5;
            Object.assign(window, { requests: 0, pending: 0 });
            const send = fetch;
            window.fetch = async (...args) => {
              requests++;
              pending++;
              const response = await send(...args);
              const body = await response.arrayBuffer();
              pending--;
              return new Response(response.status === 204 ? null : body, response);
            };
            """);
        await tab.Page.ReloadAsync();
        await tab.Page.RunAndWaitForResponseAsync(() => tab.Button("Start").ClickAsync(), "**/api/grid/work");
        var before = await SettleAsync(tab.Page);

        for (var minute = 0; minute < Hours * 60; minute++)
        {
            await tab.Page.Clock.FastForwardAsync(60_000);
            await SettleAsync(tab.Page);
        }

        var perHour = (await SettleAsync(tab.Page) - before) / (double)Hours;
        Assert.InRange(perHour, 2.5, 3.2);
    }

    private static Task<int> SettleAsync(IPage page) =>
        Poll.UntilAsync(() => page.EvaluateAsync<int>("pending ? -1 : requests"), n => n >= 0);
}
