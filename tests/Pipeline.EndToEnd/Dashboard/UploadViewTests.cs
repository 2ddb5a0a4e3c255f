using Microsoft.Playwright;

namespace Pipeline.EndToEnd.Dashboard;

/// <summary>Files that a person drops on the page.</summary>
[Collection(DashboardTests.Name)]
public sealed class UploadViewTests(DashboardSite site)
{
    [Fact]
    public async Task Datasets_ACsvDropped_IsShownThenUploadedThenQueried()
    {
        await using var tab = await site.OpenAsync("/datasets");

        await DropAsync(tab, "Visits 2026.csv", "day;visitors;place\n01/02/2026;1,5;<b>Köln</b>\n03/04/2026;2,25;Bonn\n"u8.ToArray());
        await tab.SeesAsync("'01/02/2026' could be day first or month first. Choose it above.");
        await tab.Page.GetByLabel("Date order").SelectOptionAsync("dmy");
        await DashboardPage.SeesAsync(Cell(tab, "2026-02-01"));
        Assert.Equal("semicolon (detected)", await tab.Page.GetByLabel("Separator", new PageGetByLabelOptions { Exact = true })
            .EvaluateAsync<string>("choice => choice.selectedOptions[0].text"));
        await tab.Page.GetByLabel("Type of visitors").SelectOptionAsync("DECIMAL(18,2)");
        await DashboardPage.SeesAsync(Cell(tab, "1.50"));
        await tab.LooksRightAsync("upload");
        await Button(tab, "Upload").ClickAsync();

        await DashboardPage.SeesAsync(tab.Page.GetByRole(AriaRole.Heading, new PageGetByRoleOptions { Name = "visits_2026" }));
        await tab.Page.GetByRole(AriaRole.Link, new PageGetByRoleOptions { Name = "Query dataset" }).ClickAsync();
        await DashboardPage.SeesAsync(tab.Button("Show plan"));
        await DashboardPage.SeesAsync(Cell(tab, "<b>Köln</b>"));
        await DashboardPage.SeesAsync(Cell(tab, "2.25"));
    }

    [Fact]
    public async Task Upload_WhoseViewIsLeft_GoesOn()
    {
        var (started, left) = (new TaskCompletionSource(), new TaskCompletionSource());
        await using var tab = await site.OpenAsync("/datasets");
        await tab.Page.RouteAsync("**/api/datasets/left_behind/files/**", async route =>
        {
            started.TrySetResult();
            await left.Task;
            await route.ContinueAsync();
        });
        await DropAsync(tab, "left behind.csv", "id\n41\n"u8.ToArray());
        await DashboardPage.SeesAsync(Cell(tab, "41"));
        await Button(tab, "Upload").ClickAsync();
        await started.Task;

        await tab.GoAsync("/jobs");
        await DashboardPage.SeesAsync(tab.Link("New job"));
        left.SetResult();

        await tab.SeesAsync("uploaded to left_behind. Added 1 row");
        Assert.EndsWith("#/jobs", tab.Page.Url, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Dataset_AParquetFileDropped_JoinsItsRows()
    {
        using var files = new Fixtures.TestData();
        await (await site.AppAsync()).UploadAsync("dropped", "part-0.parquet", files.Parquet("SELECT i AS n, i * 2 AS twice FROM range(5) t(i)"));
        await using var tab = await site.OpenAsync("/datasets/dropped");
        await tab.SeesAsync("5 rows in 1 file");

        await Button(tab, "Files").ClickAsync();
        await DropAsync(tab, "part-1.parquet", files.Parquet("SELECT i AS n, i * 2 AS twice FROM range(5, 9) t(i)"));
        await DashboardPage.SeesAsync(Cell(tab, "16"));
        await Button(tab, "Upload").ClickAsync();

        await tab.SeesAsync("9 rows in 2 files");
    }

    [Fact]
    public async Task Dataset_AFileOfTheSameName_NeedsAChoice_AndThenShowsWhatHasChanged()
    {
        await (await site.AppAsync()).UploadAsync("daily", "export.csv", "n,shop\n1,a\n2,b\n"u8.ToArray());
        await using var tab = await site.OpenAsync("/datasets/daily");
        await tab.SeesAsync("2 rows in 1 file");

        await Button(tab, "Files").ClickAsync();
        await DropAsync(tab, "export.csv", "n,shop\n3.5,c\n,\n"u8.ToArray());
        await tab.SeesAsync("Skipped 1 empty row.");
        await Button(tab, "Upload").ClickAsync();
        await tab.SeesAsync("Nothing was changed. Choose above what happens to those rows.");
        await tab.Page.GetByLabel("If a file has this name").SelectOptionAsync("append");
        await tab.LooksRightAsync("upload-append");
        await Button(tab, "Upload").ClickAsync();

        await tab.SeesAsync("Added 1 row and removed 0.");
        await tab.SeesAsync("Column 'n' has changed from BIGINT to DOUBLE.");
        await tab.SeesAsync("3 rows in 2 files");
    }

    [Fact]
    public async Task Datasets_ALargeTextDropped_GoesInPartsAndIsReadByAJob()
    {
        await using var tab = await site.OpenAsync("/datasets");
        var transfer = await tab.Page.EvaluateHandleAsync("""
            () => {
              const text = 'x'.repeat(1 << 20), t = new DataTransfer();
              t.items.add(new File(['n,text\n', ...Array.from({ length: 33 }, (_, i) => `${i},${text}\n`)], 'large.csv'));
              return t;
            }
            """);

        await tab.Page.Locator(".drop").DispatchEventAsync("drop", new { dataTransfer = transfer });
        await tab.SeesAsync("The preview infers types from the first 4 MB");
        await Button(tab, "Upload").ClickAsync();

        await DashboardPage.SeesAsync(tab.Page.Locator(".head .tag").GetByText("import"));
        await tab.SeesAsync("33 rows · 2 columns");
    }

    [Fact]
    public async Task Datasets_WhatIsNoTable_IsRefusedWithAWordOnWhatIsOne()
    {
        await using var tab = await site.OpenAsync("/datasets");

        await DropAsync(tab, "rows.docx", "a,b"u8.ToArray());

        await tab.SeesAsync("No Parquet, CSV, JSON, Avro, Excel or Arrow files found");
    }

    private static async Task DropAsync(DashboardPage tab, string name, byte[] content)
    {
        var transfer = await tab.Page.EvaluateHandleAsync(
            "([name, bytes]) => { const t = new DataTransfer(); t.items.add(new File([new Uint8Array(bytes)], name)); return t; }", new object[] { name, content.Select(b => (int)b).ToArray() });
        await tab.Page.Locator(".drop").DispatchEventAsync("drop", new { dataTransfer = transfer });
    }

    private static ILocator Button(DashboardPage tab, string name) => tab.Page.GetByRole(AriaRole.Button, new PageGetByRoleOptions { Name = name, Exact = true });

    private static ILocator Cell(DashboardPage tab, string text) => tab.Page.GetByRole(AriaRole.Cell, new PageGetByRoleOptions { Name = text, Exact = true });
}
