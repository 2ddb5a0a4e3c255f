using System.Diagnostics;
using Pipeline.EndToEnd.Cli;
using Pipeline.EndToEnd.Documentation;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.EndToEnd.Install;

namespace Pipeline.EndToEnd.Platforms;

/// <summary>The folder that is published for Windows runs the README's samples and the tutorial, under <see cref="Wine"/>.</summary>
[Collection(Packages.Collection)]
[Trait("Tier", "Long")]
public sealed class WindowsManualTests(Packages packages, Wine wine) : IClassFixture<Wine>
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(15);

    // The grid's sample is missing because it signs its work with ECDSA, for which Wine has no keys.
    [Theory]
    [InlineData("samples/batch/flights-by-month.json")]
    [InlineData("samples/trading/vwap.json")]
    [InlineData("samples/digits/digits.json")]
    [InlineData("samples/climate/mountain.json")]
    public async Task SampleOfTheReadme_Completes(string spec)
    {
        var commands = Documents.Blocks.Where(block => block is { File: "README.md", Language: "sh" }).SelectMany(ShellCommand.In);
        var command = commands.Single(one => one.Pipeline is ["run", var file, ..] && file == spec);
        await using var newcomer = await PrepareAsync();
        newcomer.Edit("samples/digits/digits.json", "\"epochs\": 8", "\"epochs\": 1");
        newcomer.Edit("samples/climate/mountain.json", "\"days\": 15", "\"days\": 1");

        var outcome = await newcomer.RunAsync(command.Text.Replace("--count 500000", "--count 50000", StringComparison.Ordinal), s_timeout);

        Assert.NotEmpty(outcome.Expect(0).Out);
    }

    [Fact]
    public async Task Tutorial_PrintsWhatThePageShows()
    {
        await using var newcomer = await PrepareAsync();
        await TutorialTests.FollowAsync(newcomer);
    }

    [Fact]
    public async Task TestsOfStorageCommandsAndPlatforms_Pass()
    {
        _ = wine.Launcher;
        string[] arguments =
        [
            ".ci/test-under-wine", "Pipeline.Tests",
            "-namespace", "Pipeline.Tests.Storage", "-namespace", "Pipeline.Tests.Commands", "-namespace", "Pipeline.Tests.Platforms",
        ];

        await using var tests = PipelineCommand.Start(new ProcessStartInfo("bash", arguments) { WorkingDirectory = Repository.Root });

        Assert.Matches("Total: [1-9][0-9]{2,}, Errors: 0, Failed: 0", (await tests.EndAsync(s_timeout)).Expect(0).Out);
    }

    private async Task<Newcomer> PrepareAsync()
    {
        string[] program = [wine.Launcher, Path.Combine(await packages.EnsurePublishedForWindowsAsync(), "pipeline.exe")];
        var newcomer = new Newcomer();
        newcomer.Prepare(program);
        return newcomer;
    }
}
