using System.Text.Json;
using Microsoft.Playwright;
using Pipeline.Monitoring;

namespace Pipeline.EndToEnd.Dashboard;

/// <summary>Timelines, logs and histories, as a person sees them.</summary>
[Collection(DashboardTests.Name)]
public sealed class MonitoringViewTests(DashboardSite site)
{
    [Fact]
    public async Task Job_ThatFailed_ShowsItsTasksInATimelineAndALog()
    {
        await using var tab = await site.OpenAsync($"/jobs/{(await site.DataAsync()).Failed}");

        await DashboardPage.SeesAsync(tab.Page.Locator(".timeline rect.good").First);
        await DashboardPage.SeesAsync(tab.Page.Locator(".timeline rect.bad").First);
        await tab.Page.GetByText("Log (").ClickAsync();
        await DashboardPage.SeesAsync(tab.Page.Locator(".log").GetByText("Failed after").First);
        await tab.LooksRightAsync("job-log");
    }

    [Fact]
    public async Task Stream_JustOpened_PlotsWhatCameBefore()
    {
        var now = DateTimeOffset.UtcNow;
        var history =
            new StreamHistory([.. Enumerable.Range(1, 50).Reverse().Select(i => new StreamSample(now.AddMinutes(-i), 0, 8_000, i))]);
        var answer = new RouteFulfillOptions { ContentType = "application/json", Body = JsonSerializer.Serialize(history, Responses.Json) };
        await using var tab = await site.OpenAsync(
            $"/streams/{DashboardData.Stream}", prepare: page =>
                page.RouteAsync("**/api/streams/*/history", route => route.FulfillAsync(answer)));

        var chart = tab.Page.GetByRole(AriaRole.Img, new PageGetByRoleOptions { Name = "Events per second" });

        await DashboardPage.SeesAsync(chart.GetByText("5000"));
        await tab.LooksRightAsync("stream-history");
    }

    [Theory]
    [InlineData(320)]
    [InlineData(390)]
    [InlineData(600)]
    public async Task Navigation_OnAPhone_ShowsEveryViewWithoutOverlap(int width)
    {
        await using var tab = await site.OpenAsync("/jobs");
        await tab.Page.SetViewportSizeAsync(width, 700);
        await DashboardPage.SeesAsync(tab.Page.Locator("#nav a").Last);

        var misfits = await tab.Page.EvaluateAsync<string[]>("""
            () => [...document.querySelectorAll('.side a, .side button')].filter((link, _, all) => {
              const box = link.getBoundingClientRect();
              const covers = other => box.left < other.right - 1 && other.left < box.right - 1
                && box.top < other.bottom - 1 && other.top < box.bottom - 1;
              return box.left < 0 || box.right > innerWidth || link.scrollWidth > link.clientWidth
                || all.some(other => other !== link && covers(other.getBoundingClientRect()));
            }).map(link => link.textContent)
            """);

        Assert.Empty(misfits);
    }
}
