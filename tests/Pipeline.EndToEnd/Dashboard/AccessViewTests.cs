using Microsoft.Playwright;

namespace Pipeline.EndToEnd.Dashboard;

/// <summary>Grants and groups in the page.</summary>
[Collection(DashboardTests.Name)]
public sealed class AccessViewTests(DashboardSite site)
{
    [Fact]
    public async Task Grant_ToANewGroup_IsShownAndRevoked()
    {
        await using var tab = await site.OpenAsync("/access/sales");
        await tab.Page.GetByLabel("Group name").FillAsync("sellers");
        await tab.Page.GetByLabel("New member").FillAsync("entra:<b>@example.com");
        await Button("Add member").ClickAsync();
        await tab.SeesAsync("entra:<b>@example.com");

        await tab.Page.GetByLabel("To user or group").FillAsync("sellers");
        await Button("Grant").ClickAsync();
        await tab.SeesAsync("group:sellers");
        await tab.SeesAsync("From now on, only its owner");
        await tab.LooksRightAsync("access");

        await Button("Revoke").ClickAsync();
        await Button("Revoke grant").ClickAsync();
        await Poll.UntilAsync(() => Button("Revoke").CountAsync(), count => count == 0);

        ILocator Button(string name) => tab.Page.GetByRole(AriaRole.Button, new PageGetByRoleOptions { Name = name, Exact = true });
    }
}
