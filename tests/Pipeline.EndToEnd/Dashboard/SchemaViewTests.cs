using System.Text.Json;
using Microsoft.Playwright;

namespace Pipeline.EndToEnd.Dashboard;

/// <summary>Schemas, comments and constraints on the pages of datasets.</summary>
[Collection(DashboardTests.Name)]
[Trait("Tier", "Long")]
public sealed class SchemaViewTests(DashboardSite site)
{
    [Fact]
    public async Task Datasets_AreGroupedBySchema_AndShowTheirDefinition()
    {
        await using var tab = await site.OpenAsync("/datasets");
        await RunAsync("""
            create schema hr;
            create table hr.staff (id int primary key, pay decimal(8,2) default 0 check (pay >= 0) comment 'Gross, per month');
            comment on table hr.staff is 'One row per <b>contract</b>';
            insert into hr.staff values (1, 4200.5)
            """);

        await tab.SeesAsync("schema with 1 dataset");
        await tab.SeesAsync("One row per <b>contract</b>");
        await tab.LooksRightAsync("schemas");
        await tab.Page.GetByRole(AriaRole.Link, new PageGetByRoleOptions { Name = "hr.staff" }).ClickAsync();
        await tab.SeesAsync("Gross, per month");
        await tab.SeesAsync("staff_pay_check: CHECK (pay >= 0)");
        await tab.LooksRightAsync("constraints");
        await tab.Page.GetByRole(AriaRole.Link, new PageGetByRoleOptions { Name = "Query dataset" }).ClickAsync();
        await tab.SeesAsync("200.50");
        await tab.Page.Locator(".sql textarea").FillAsync("show create table hr.staff");
        await tab.Page.Keyboard.PressAsync("Control+Enter");
        await tab.SeesAsync("COMMENT ON COLUMN");
        await tab.LooksRightAsync("definition");
        await RunAsync("drop schema hr cascade");
    }

    [Fact]
    public async Task QueryPage_RunsTheStatementsOfAStream()
    {
        await using var tab = await site.OpenAsync("/query");

        await EnterAsync("create source visits (page string) with (hub = 'events')", "inserted");
        await EnterAsync("show create source visits", "\"page\" string");
        await EnterAsync("create materialized view per_page as select page, count(*) as n from visits group by page", "inserted");
        await tab.Page.GetByRole(AriaRole.Link, new PageGetByRoleOptions { Name = "Streams", Exact = true }).ClickAsync();

        await Assertions.Expect(tab.Page.GetByRole(AriaRole.Link, new PageGetByRoleOptions { Name = "per_page" }).First).ToBeVisibleAsync();
        await RunAsync("drop source visits cascade");

        async Task EnterAsync(string sql, string expected)
        {
            await tab.Page.Locator(".sql textarea").FillAsync(sql);
            await tab.Page.Keyboard.PressAsync("Control+Enter");
            await tab.SeesAsync(expected);
        }
    }

    private async Task RunAsync(string query) =>
        await (await site.AppAsync()).RunAsync(JsonSerializer.Serialize(new { kind = "batch", name = "staff", query }));
}
