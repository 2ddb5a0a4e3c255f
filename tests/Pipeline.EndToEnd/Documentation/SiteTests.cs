using System.Diagnostics;
using System.Text.Json;
using Pipeline.EndToEnd.Cli;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Documentation;

[Trait("Tier", "Long")]
public sealed class SiteTests
{
    [Fact]
    public async Task Docfx_BuildsTheManualWithoutWarnings_AndIndexesEveryPageForSearch()
    {
        var restore = await RunDotnetAsync("tool", "restore");
        Requires.That(restore.ExitCode == 0, $"docfx could not be installed:\n{restore.Out}\n{restore.Error}");
        using var site = new TemporaryFolder();

        var build = await RunDotnetAsync("docfx", "build", ".docfx.json", "--output", site.Path, "--warningsAsErrors");

        build.Expect(0);
        Assert.True(File.Exists(site["index.html"]));
        var searchIndex = JsonElement.Parse(await File.ReadAllTextAsync(site["index.json"]));
        var pages = Documents.InManual().Select(page => Path.ChangeExtension(page, ".html"));
        Assert.Empty(pages.Except(searchIndex.EnumerateObject().Select(entry => entry.Name)));
        Assert.Contains("UNDROP", searchIndex.GetProperty(Documents.Manual + "sql/drop-table.html").GetRawText(), StringComparison.Ordinal);
    }

    private static async Task<PipelineCommand.Outcome> RunDotnetAsync(params string[] arguments)
    {
        await using var command = PipelineCommand.Start(new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = Repository.Root });
        return await command.EndAsync(TimeSpan.FromMinutes(10));
    }
}
