using System.Text.Json;
using Microsoft.Playwright;
using Pipeline.EndToEnd.Fixtures;
using static Pipeline.EndToEnd.Dashboard.DashboardPage;

namespace Pipeline.EndToEnd.Dashboard;

/// <summary>The pages of tables and views.</summary>
[Collection(DashboardTests.Name)]
public sealed class TablePageTests(DashboardSite site)
{
    private const string Orders =
        "create table orders as from (values (1, 'a', 10), (2, 'a', 30), (3, 'b', null)) t(id, shop, amount)";

    [Fact]
    public async Task DegradedTable_SaysWhy_AndIsFreshAfterAChangeOfItsLoadOptions()
    {
        await using var app = await RunningApp.StartAsync();
        await app.ExecuteAsync("create table sales (shop int, amount int) with (sheet = 'Sales')");
        await app.UploadAsync("sales", "a.csv", "shop\n1\n"u8.ToArray());
        using var completed = await app.PostAsync("", "api/datasets/sales/complete");
        using var added =
            await app.Http.PutAsJsonAsync("api/subscriptions/total", new { kind = "batch", name = "total", query = "from sales" });
        await using var tab = await site.OpenAsync("/jobs", app: app);
        await tab.Labelled("Subscriptions").GetByText("sales").ClickAsync();
        await tab.SeesAsync("Degraded: Rows may be wrong");

        await tab.Button("Files").ClickAsync();
        await tab.Button("Change options").ClickAsync();
        await tab.Labelled("Missing columns").SelectOptionAsync("allow");
        await tab.Labelled("Files to ignore").FillAsync("it's*");
        await tab.Labelled("Sheet").FillAsync("");
        await tab.LooksRightAsync("load-options");
        await tab.Button("Save options").ClickAsync();

        await SeesAsync(tab.Page.GetByText("exclude = 'it''s*', missing_columns = 'allow'", new() { Exact = true }));
        await SeesAsync(tab.Labelled("Overview").GetByText("Fresh"));
    }

    [Fact]
    public async Task Edit_OfAMaterializedView_ChangesOnlyWhatWasEdited()
    {
        await using var app = await RunningApp.StartAsync();
        await app.ExecuteAsync(Orders);
        await app.RunAsync("""
            { "kind": "batch", "name": "v", "tables": { "o": "orders" }, "checks": ["amount > 0"],
              "query": "create materialized view clean partitioned by (shop) as from o where id < 3 and shop <> ';'" }
            """);
        await app.ExecuteAsync("comment on column clean.amount is 'Euros'");
        var before = await app.QueryAsync("show create view clean");
        await using var tab = await site.OpenAsync("/datasets/clean", app: app);

        await EditAsync(tab, " 3 and", " 4 and");

        await tab.SeesAsync("3 rows in 2 files");
        Assert.Equal(before.Replace(" 3 and", " 4 and", StringComparison.Ordinal), await app.QueryAsync("show create view clean"));
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task MaterializedView_ShowsItsDefinitionAndState_AndIsRefreshed()
    {
        await using var app = await RunningApp.StartAsync();
        await app.ExecuteAsync(
            Orders, "create materialized view clean check (amount > 0) as select *, 'nan'::double as odd, [id] as ids from orders",
            "comment on materialized view clean is 'Only <b>valid</b>'", "create view big as from clean",
            "insert into orders values (4, 'b', -5)");
        await using var tab = await site.OpenAsync("/datasets/clean", app: app);

        await tab.SeesAsync("Stale: orders has changed.");
        await tab.SeesAsync("owned by key:");
        await SeesAsync(tab.Labelled("Overview").GetByText("Only <b>valid</b>"));
        await SeesAsync(tab.Labelled("Checks").GetByText("amount > 0"));
        await SeesAsync(tab.Labelled("Made from").GetByText("orders"));
        await SeesAsync(tab.Labelled("Feeds").GetByText("big"));
        await tab.Button("History").ClickAsync();
        await SeesAsync(tab.Labelled("Versions").GetByText("key:").First);
        await tab.Button("Files").ClickAsync();
        await SeesAsync(tab.Labelled("Partitions"));
        Assert.Equal(0, await tab.Page.GetByText("Add files").CountAsync());
        await tab.Button("Profile").ClickAsync();
        await tab.SeesAsync("profile of 3 rows");
        var amount = tab.Labelled("Columns").Locator("tr", new() { HasText = "amount" }).Locator("td");
        Assert.Equal(["amount", "INTEGER", "1 (33.3 %)", "≈ 2", "10", "30", "20"], await amount.AllInnerTextsAsync());

        await tab.Button("Refresh").ClickAsync();
        await tab.SeesAsync("'amount > 0' fails for 1 row");
        await SeesAsync(tab.Labelled("Checks").GetByText("Rejected the last write"));
        await tab.LooksRightAsync("view");
        await app.ExecuteAsync("update orders set amount = 5 where id = 4");
        await tab.Button("Refresh").ClickAsync();

        await tab.SeesAsync("profile of 4 rows");
        await SeesAsync(tab.Labelled("Overview").GetByText("Fresh", new() { Exact = true }));
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task PlainView_WhoseSourceWasRenamed_IsRepairedReadAndDeleted()
    {
        await using var app = await RunningApp.StartAsync();
        await app.ExecuteAsync(Orders, "create view \"Big ones\" as from orders where amount > 20", "alter table orders rename to sales");
        await using var tab = await site.OpenAsync("/datasets", app: app);
        await tab.Link("Big ones").ClickAsync();
        await tab.SeesAsync("orders is missing.");

        await EditAsync(tab, "orders", "sales");
        await tab.Button("Profile").ClickAsync();
        await tab.Button("Profile all rows").ClickAsync();
        await tab.Button("Run the view").ClickAsync();

        await tab.SeesAsync("profile of 1 row");
        await SeesAsync(tab.Labelled("Rows of Big ones").GetByText("30"));
        await tab.LooksRightAsync("plain-view");
        await tab.Button("Delete").ClickAsync();
        await tab.Button("Delete view").ClickAsync();
        await tab.SeesAsync("Deleted Big ones.");
        await tab.GoAsync("/datasets/Big ones");
        await tab.SeesAsync("Dataset not found");
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task ViewOverAStream_HasNoRefresh_AndKeepsItsOptionsWhenEdited()
    {
        await using var app = await RunningApp.StartAsync();
        await app.ExecuteAsync(
            "create source visits (page string) with (hub = 'events')",
            "create materialized view per_page with (key = 'page') as select page, count(*) as n from visits group by page");
        await using var tab = await site.OpenAsync("/datasets/per_page", app: app);
        await tab.SeesAsync("materialized view over a stream");
        Assert.Equal(0, await tab.Button("Refresh").CountAsync());

        await EditAsync(tab, "group by", "where page <> 'x' group by");

        Assert.Matches(@"key = \('page'\)\) AS\n.*where page <> 'x'", await tab.Labelled("Definition").InnerTextAsync());
        await tab.GoAsync("/datasets/visits");
        await EditAsync(tab, "string", "string, ms bigint");
        await tab.Button("Profile").ClickAsync();
        await SeesAsync(tab.Labelled("Columns").GetByText("BIGINT"));
    }

    [Theory]
    [Trait("Tier", "Long")]
    [InlineData("reader", "need the analyst role")]
    [InlineData("analyst", "profile of 3 rows")]
    public async Task Page_OfAUserWithFewRights_ShowsNothingOfAClosedView(string role, string expected)
    {
        await using var app = await RunningApp.StartAsync();
        using var added = await app.PostAsync($$"""{ "role": "{{role}}" }""", "api/users/anna");
        using var other = await app.PostAsync("""{ "role": "analyst" }""", "api/users/ben");
        var key = (await added.Content.ReadFromJsonAsync<JsonElement>()).GetProperty("key").GetString();
        await app.ExecuteAsync(
            Orders, "create materialized view bonus check (secret > 0) as select amount as secret from orders",
            "grant select on bonus to ben");
        await using var tab = await site.OpenAsync(
            "/datasets/orders", withKey: false, page => page.AddInitScriptAsync($"localStorage.setItem('pipeline-key', '{key}')"), app);

        foreach (var (name, loaded) in new[] { ("Definition", "Made from"), ("Profile", expected), ("Files", "all rows") })
        {
            await tab.Button(name).ClickAsync();
            await tab.SeesAsync(loaded);
            Assert.DoesNotMatch("bonus|Delete|Add files", await tab.Page.InnerTextAsync("main"));
        }
        Assert.Equal(0, await tab.Page.Locator("main .fault").CountAsync());
        await SeesAsync(tab.Labelled("Rows of orders"));
        Assert.Equal(role == "analyst", await tab.Labelled("Download all rows").IsVisibleAsync());
        await tab.GoAsync("/datasets/bonus");

        await SeesAsync(tab.Page.Locator("main .fault").GetByText("SELECT"));
        Assert.DoesNotContain("secret", await tab.Page.InnerTextAsync("main"), StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task CopiesOfFiles_AreInNoPicker_AndInListsOnRequest()
    {
        const string Copy = "a-csv-0123456789abcdef";
        await using var app = await RunningApp.StartAsync();
        using var reserved = await app.Http.PutAsync(new Uri($"api/copies/{Copy}", UriKind.Relative), null);
        await app.UploadAsync(Copy, "a.csv", "n\n1\n"u8.ToArray());
        await app.ExecuteAsync(Orders);

        foreach (var view in new[] { "/query", "/training/+", "/datasets", "/lineage" })
        {
            await using var tab = await site.OpenAsync(view, app: app);
            await tab.Page.GetByText("orders").First.WaitForAsync(new() { State = WaitForSelectorState.Attached });
            Assert.Equal(0, await tab.Page.GetByText(Copy).CountAsync());
            if (view is not ("/datasets" or "/lineage")) continue;
            await tab.Labelled("Show copies of queried files (1)").CheckAsync();
            await SeesAsync(tab.Link(Copy));
        }
    }

    private static async Task EditAsync(DashboardPage tab, string from, string to)
    {
        await tab.Labelled("Definition").Filter(new() { HasText = from }).WaitForAsync();
        await tab.Link("Edit").ClickAsync();
        var statement = tab.Labelled("Statement");
        await statement.FillAsync((await statement.InputValueAsync()).Replace(from, to, StringComparison.Ordinal));
        await tab.Button("Save view").ClickAsync();
        await SeesAsync(tab.Labelled("Definition"));
    }
}
