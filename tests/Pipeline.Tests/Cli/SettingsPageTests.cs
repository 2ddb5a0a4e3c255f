using Pipeline.Embedded.Cli.Doctor;
using Pipeline.Tests.Architecture;

namespace Pipeline.Tests.Cli;

public class SettingsPageTests
{
    private const string Page = "functions/docs/reference/settings.md";

    [Fact]
    public void Page_IsTheGeneratedOne()
    {
        var text = SettingsPage.Text.ReplaceLineEndings("\n");
        if (Environment.GetEnvironmentVariable("UPDATE_SETTINGS") == "1")
            File.WriteAllText(Path.Combine(Repository.Root, Page), text);

        Assert.True(text == Repository.Read(Page).ReplaceLineEndings("\n"), $"{Page} is outdated. Run this test with UPDATE_SETTINGS=1.");
    }

    [Fact]
    public void Page_HasEverySettingThatTheCodeReads()
    {
        var names = KnownSettings.Values.Concat(KnownSettings.Sections.Keys);

        Assert.All(names, name => Assert.Matches($"`{name}(`|__)", SettingsPage.Text));
    }
}
