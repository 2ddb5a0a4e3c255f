using Microsoft.Playwright;

namespace Pipeline.EndToEnd.Dashboard;

/// <summary>What holds for all views: the key, the connection, the keyboard, the first view.</summary>
[Collection(DashboardTests.Name)]
public sealed class FrameTests(DashboardSite site)
{
    [Fact]
    public async Task Page_WithoutKey_AsksForItOnceAndKeepsIt()
    {
        await using var tab = await site.OpenAsync("/jobs", withKey: false);
        var key = (await site.AppAsync()).Http.DefaultRequestHeaders.GetValues("x-functions-key").Single();

        await tab.Page.GetByLabel("Function key").FillAsync("wrong");
        await tab.Page.GetByRole(AriaRole.Button, new PageGetByRoleOptions { Name = "Sign in", Exact = true }).ClickAsync();
        await tab.SeesAsync("The app rejected this key.");
        await tab.LooksRightAsync("key");
        await tab.Page.GetByLabel("Function key").FillAsync(key);
        await tab.Page.Keyboard.PressAsync("Enter");

        await tab.SeesAsync("sales-by-month");
        await tab.Page.ReloadAsync();
        await tab.SeesAsync("sales-by-month");
        Assert.Equal(0, await tab.Page.Locator("dialog").CountAsync());
    }

    [Fact]
    public async Task Page_WhereThePlatformKnowsAccounts_OffersItsSignIn()
    {
        await using var tab = await site.OpenAsync("/jobs", withKey: false, prepare: page => page.RouteAsync("**/api/**", route => route.FulfillAsync(new RouteFulfillOptions
        {
            Status = 401,
            Headers = new Dictionary<string, string> { ["www-authenticate"] = "Bearer", ["content-type"] = "application/problem+json" },
            Body = """{"detail":"Authentication required. Your account has no role in this app."}""",
        })));

        await tab.SeesAsync("Your account has no role in this app.");
        await tab.LooksRightAsync("account");
        var button = tab.Page.GetByRole(AriaRole.Button, new PageGetByRoleOptions { Name = "Sign in with Microsoft" });
        var request = await tab.Page.RunAndWaitForRequestAsync(() => button.ClickAsync(), "**/.auth/**");

        Assert.True(request.IsNavigationRequest);
        Assert.EndsWith("/.auth/login/aad?post_login_redirect_uri=%2F%23%2Fjobs", request.Url);
    }

    [Fact]
    public async Task Page_OpenedByTheAddressOfServe_IsSignedInForLaterTabsAndLeavesNoToken()
    {
        var token = (await site.AppAsync()).SignIn;
        var sent = new List<string>();
        await using var tab = await site.OpenAsync(token[1..], withKey: false, prepare: page =>
        {
            page.Request += (_, request) => sent.Add(request.Url);
            return Task.CompletedTask;
        });

        await DashboardPage.SeesAsync(tab.Labelled("Latest results"));
        Assert.EndsWith("/#/overview", tab.Page.Url, StringComparison.Ordinal);
        Assert.DoesNotContain(sent, url => url.Split('#')[0].Contains(token.Split('=')[1], StringComparison.Ordinal));
        var later = await tab.Context.NewPageAsync();
        await later.GotoAsync(tab.Page.Url);
        await DashboardPage.SeesAsync(later.GetByLabel("Latest results"));
        await tab.Page.GoBackAsync();
        Assert.Equal("about:blank", tab.Page.Url);

        await using var stranger = await site.OpenAsync(token[1..], withKey: false);
        await stranger.SeesAsync("Sign in with a key");
    }

    [Fact]
    public async Task Page_AppGone_SaysSoAndGoesOnByItself()
    {
        await using var tab = await site.OpenAsync("/jobs");
        await tab.SeesAsync("sales-by-month");

        await tab.Context.SetOfflineAsync(true);
        await tab.SeesAsync("The app is not responding");
        await tab.AccessibleAsync();
        await tab.Context.SetOfflineAsync(false);

        await tab.Page.Locator("#gone").WaitForAsync(new LocatorWaitForOptions { State = WaitForSelectorState.Hidden });
        await tab.SeesAsync("Connected");
    }

    [Fact]
    public async Task Page_ByKeyboardAlone_ReachesAJob()
    {
        // The list has only the rows in sight, and other tests add newer jobs.
        await using var tab = await site.OpenAsync("/jobs?q=bad-prices");
        await tab.SeesAsync("bad-prices");

        await tab.Page.Keyboard.PressAsync("Tab");
        Assert.Equal("skip", await tab.Page.EvaluateAsync<string>("() => document.activeElement.id"));
        await tab.Page.Keyboard.PressAsync("Enter");
        var row = tab.Page.GetByRole(AriaRole.Link, new PageGetByRoleOptions { Name = "query sales" });
        for (var i = 0; i < 60 && !await row.EvaluateAsync<bool>("link => link === document.activeElement"); i++)
            await tab.Page.Keyboard.PressAsync("Tab");
        await tab.Page.Keyboard.PressAsync("Enter");

        await DashboardPage.SeesAsync(tab.Page.GetByRole(AriaRole.Heading, new PageGetByRoleOptions { Name = "query sales" }));
    }

    [Fact]
    public async Task Theme_Toggled_IsKept()
    {
        await using var tab = await site.OpenAsync("/jobs");
        var button = tab.Page.GetByRole(AriaRole.Button, new PageGetByRoleOptions { Name = "Theme" });

        await button.ClickAsync();
        await button.ClickAsync();
        await tab.Page.ReloadAsync();

        Assert.Equal("dark", await tab.Page.EvaluateAsync<string>("() => document.documentElement.dataset.theme"));
        Assert.Equal("rgb(13, 17, 23)", await tab.Page.EvaluateAsync<string>("() => getComputedStyle(document.body).backgroundColor"));
    }

    // How long it takes is measured by the benchmark 'dashboard'; this is what it takes long for.
    [Fact]
    public async Task FirstView_AllThatItNeeds_IsNamedByThePageAndAskedForOnce()
    {
        await using var tab = await site.OpenAsync("/jobs");
        await tab.Page.WaitForFunctionAsync("() => performance.getEntriesByName('first-view').length > 0");

        var loaded = await tab.Page.EvaluateAsync<string[]>("""
            () => performance.getEntriesByType('resource')
              .filter(entry => entry.startTime < performance.getEntriesByName('first-view')[0].startTime)
              .map(entry => entry.name.slice(location.origin.length + 1))
            """);

        var page = await (await site.AppAsync()).Http.GetStringAsync(new Uri("/", UriKind.Relative));
        // A module that only another one names is asked for when that one is there, one round trip later.
        var files = loaded.Where(path => !path.StartsWith("api/", StringComparison.Ordinal)).ToList();
        Assert.Contains("script/views/jobs.js", files);
        Assert.All(files, path => Assert.Contains($"\"{path}\"", page, StringComparison.Ordinal));
        Assert.Equal(loaded.Distinct(), loaded);
        // Asked for before the modules are there, and not once more by them.
        Assert.Equal(["api/jobs?top=100", "api/me"], loaded.Except(files).Order(StringComparer.Ordinal));
    }
}
