using System.Diagnostics;
using Pipeline.Embedded.Volunteer;

namespace Pipeline.Tests.Cli;

/// <summary>The real Git sees a user's files, and none of the app's.</summary>
[Trait("Tier", "Full")]
public sealed class GitIgnoreTests
{
    [Theory]
    [InlineData(".pipeline", ".gitignore state/notes.txt")]
    [InlineData(".pipeline/a", ".gitignore state/notes.txt")]
    [InlineData("state", ".gitignore state/.gitignore state/notes.txt")]
    [InlineData(".", ".gitignore state/notes.txt")]
    public async Task Query_InAnExistingFolder_LeavesOnlyTheUsersFilesToStage(string root, string expected)
    {
        await using var app = new AppFolder();
        Directory.CreateDirectory(app[root]);
        Directory.CreateDirectory(app["state"]);
        app.Write("state/notes.txt", "mine");
        app.Write(".gitignore", app.Write("private.csv", "a\n1\n"));

        await app.RunAsync("query", "from 'private.csv'", "--root", root);
        var once = await File.ReadAllTextAsync(app[".gitignore"]);
        await app.RunAsync("query", "select 1", "--root", root);

        Assert.Equal(expected, await UntrackedAsync(app));
        Assert.Equal(once, await File.ReadAllTextAsync(app[".gitignore"]));
    }

    [Fact]
    public async Task RestoredAndVolunteerFolders_BeforeAnyAppRunsThere_AreIgnored()
    {
        await using var app = new AppFolder();
        await app.RunAsync("query", "create table t as select 1");
        await app.RunAsync("backup", "b.zip");

        await app.RunAsync("restore", "b.zip", "--root", "restored");
        VolunteerFolder.Open(app["donor"]).Dispose();
        app.Write("donor/volunteer.json", "{}");

        Assert.Equal("b.zip donor/.gitignore restored/.gitignore", await UntrackedAsync(app));
    }

    private static async Task<string> UntrackedAsync(AppFolder app)
    {
        await GitAsync(app, "init --quiet");
        return (await GitAsync(app, "ls-files --others --exclude-per-directory=.gitignore")).Trim().ReplaceLineEndings(" ");
    }

    private static async Task<string> GitAsync(AppFolder app, string arguments)
    {
        var start = new ProcessStartInfo("git", arguments) { WorkingDirectory = app[""], RedirectStandardOutput = true };
        using var git = Process.Start(start)!;
        var output = await git.StandardOutput.ReadToEndAsync();
        await git.WaitForExitAsync();
        Assert.Equal(0, git.ExitCode);
        return output;
    }
}
