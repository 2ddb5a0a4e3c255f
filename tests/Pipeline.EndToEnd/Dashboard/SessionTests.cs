using System.Text.Json;
using Microsoft.Playwright;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Dashboard;

/// <summary>What one user has seen or typed never passes to the next one at the same browser.</summary>
[Collection(DashboardTests.Name)]
public sealed class SessionTests(DashboardSite site)
{
    private const string Sql = "select 'wage ' || 5200 as secret";
    private const string Result = "wage 5200";

    [Fact]
    public async Task AnotherUser_AfterASignOutOrAnExpiredKey_FindsEveryTabEmpty()
    {
        await using var app = await RunningApp.StartAsync();
        var (anna, ben) = (await AddUserAsync(app, "anna"), await AddUserAsync(app, "ben"));
        await using var tab = await site.OpenAsync("/query", withKey: false, app: app);
        await SignInAsync(tab, anna);
        await RunAsync(tab);
        await tab.Button("Save").ClickAsync();
        await tab.Page.GetByLabel("Name").FillAsync("wages of anna");
        await tab.Page.Keyboard.PressAsync("Enter");
        await tab.SeesAsync("wages of anna");
        var other = await tab.Context.NewPageAsync();
        await other.GotoAsync($"{app.Http.BaseAddress}#/jobs");

        await other.Locator("#forget").ClickAsync();

        await tab.SeesAsync("Sign in with a key");
        await tab.Page.Keyboard.PressAsync("Escape");
        await tab.Page.Keyboard.PressAsync("Escape");
        Assert.Empty(await tab.Page.Locator("#main").InnerTextAsync());
        await SignInAsync(tab, ben);
        await AssertIsEmptyAsync(tab, "wages of anna");

        await RunAsync(tab);
        using var removed = await app.Http.DeleteAsync(new Uri("api/users/ben", UriKind.Relative));
        await tab.Page.Keyboard.PressAsync("Control+Enter");

        await tab.SeesAsync("The app rejected this key.");
        Assert.Empty(await tab.Page.Locator("#main").InnerTextAsync());
        await SignInAsync(tab, anna);
        await AssertIsEmptyAsync(tab, Result);
        await tab.Button("Saved").ClickAsync();
        await tab.SeesAsync("wages of anna");
    }

    private static async Task<string> AddUserAsync(RunningApp app, string name)
    {
        using var added = await app.PostAsync("""{ "role": "analyst" }""", $"api/users/{name}");
        return (await added.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("key").GetString()!;
    }

    private static async Task SignInAsync(DashboardPage tab, string key)
    {
        await tab.Page.GetByLabel("Function key").FillAsync(key);
        await tab.Button("Sign in").ClickAsync();
        await DashboardPage.SeesAsync(tab.Labelled("SQL"));
    }

    private static async Task RunAsync(DashboardPage tab)
    {
        await tab.Labelled("SQL").FillAsync(Sql);
        await tab.Page.Keyboard.PressAsync("Control+Enter");
        await DashboardPage.SeesAsync(tab.Page.GetByRole(AriaRole.Cell, new() { Name = Result }));
    }

    private static async Task AssertIsEmptyAsync(DashboardPage tab, string hidden)
    {
        Assert.DoesNotContain("5200", await tab.Labelled("SQL").InputValueAsync(), StringComparison.Ordinal);
        foreach (var side in (string[])["Saved", "Recent"])
        {
            await tab.Button(side).ClickAsync();
            Assert.DoesNotContain(hidden, await tab.Page.Locator("#main").InnerTextAsync(), StringComparison.Ordinal);
        }

        Assert.DoesNotContain("5200", await tab.Page.Locator("#main").InnerTextAsync(), StringComparison.Ordinal);
    }
}
