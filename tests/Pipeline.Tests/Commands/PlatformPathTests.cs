using Pipeline.Commands;
using Pipeline.Embedded.Cli.Programs;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Commands;

/// <summary>Which paths a system can hold, and what it knows of them.</summary>
public sealed class PlatformPathTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("in/a.txt in/b.txt .env console nul-1 [a]", null, null)]
    [InlineData("in/a.txt in/A.txt", "'in/a.txt' and 'in/A.txt' are the same path", "the same path")]
    [InlineData("É/ é/a", "'É' and 'é' are the same path", "the same path")]
    [InlineData("in/nul.txt", "'nul.txt' is the name of a device", null)]
    [InlineData("COM1/a", "the name of a device", null)]
    [InlineData("a./b", "cannot end in a dot", null)]
    [InlineData("12:00.log", "cannot contain", null)]
    [InlineData(@"in\a", "cannot contain", null)]
    [InlineData("a*", "cannot contain", null)]
    public void FindPathError_OfEachPlatform_NamesWhatItCannotHold(string paths, string? onWindows, string? onMac)
    {
        AssertError(onWindows, AppPlatform.Windows.FindPathError(paths.Split(' '), []));
        AssertError(onMac, AppPlatform.MacOS.FindPathError(paths.Split(' '), []));
        Assert.Null(AppPlatform.Linux.FindPathError(paths.Split(' '), []));
    }

    [Fact]
    public void Windows_LinksAndVariablesThatDifferInCase_AreRejected()
    {
        var spec = new CommandSpec(["solver"]) { Env = new Dictionary<string, string> { ["Path"] = "a", ["PATH"] = "b" } };

        AssertError("no symbolic links", AppPlatform.Windows.FindPathError(["latest"], ["latest"]));
        AssertError("Path and PATH are one variable", AppPlatform.Windows.FindSpecError(spec)?.Detail);
        Assert.Null(AppPlatform.MacOS.FindSpecError(spec));
    }

    [Fact]
    public void Of_AnAppThatReportsNoPlatform_IsLinux() =>
        Assert.Equal(AppPlatform.Linux, AppPlatform.Of(new SnapshotSettings(null, "area", AcceptsPasses: false)));

    [Theory]
    [InlineData("deck", "DECK")]
    [InlineData("caf\u00e9", "cafe\u0301")]
    [InlineData("deck", "dock")]
    public void KeyOf_TwoNames_IsEqualIfTheyAreOneFile(string one, string other)
    {
        File.WriteAllText(_folder[one], "");
        var probe = new NameProbe(_folder["names"]);

        Assert.Equal(File.Exists(_folder[other]), probe.KeyOf(one) == probe.KeyOf(other));
    }

    [Fact]
    public void Filter_ChangesFromLinuxOnWindows_KeepsThoseThatOverwriteNothing()
    {
        var sent = new Manifest { Files = [Sent("Input"), Sent("Renamed")] };
        string[] written = ["out/a", "out/A", "input", "renamed", "aux.log", "out/b"];
        var filter = new ChangeFilter(name => name.ToUpperInvariant(), AppPlatform.Windows);

        var accepted = filter.Filter(
            [.. written.Select(path => new Change.Written(path, "")), new Change.Linked("latest", "out"), new Change.Deleted("Renamed")],
            sent);

        Assert.Equal(["out/a", "renamed", "out/b", "Renamed"], accepted.Select(change => change.Path));
        Assert.Equal(["out/A", "input", "aux.log", "latest"], filter.Errors.Select(error => error.Split('\'')[1]));

        static ManifestFile Sent(string path) => new(path, 0, default, default, "", [], 0);
    }

    [Fact]
    public void Read_AFileThatWasReplacedByOneOfItsSizeAndTime_HasChanged()
    {
        foreach (var name in (string[])["a", "b"])
        {
            File.WriteAllText(_folder[name], name);
            File.SetLastWriteTimeUtc(_folder[name], DateTime.UnixEpoch);
        }
        var before = FileStatus.Read(_folder["a"]);
        Assert.True(before is { IsFile: true, Length: 1 } && before.IsSame(FileStatus.Read(_folder["a"])));

        File.Move(_folder["b"], _folder["a"], overwrite: true);

        Assert.False(before.IsSame(FileStatus.Read(_folder["a"])));
        Assert.Equal(default, FileStatus.Read(_folder["b"]));
        Assert.True(FileStatus.Read(_folder.Path).IsFolder);
    }

    [Fact]
    public void StatusAndRealPath_AsOnMacOS_AgreeWithLinux()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The reference is Linux's statx and realpath.");
        LocalFiles.Create(_folder["in/deep/file"]).Dispose();
        File.SetLastWriteTimeUtc(_folder["in/deep/file"], DateTime.UnixEpoch.AddTicks(123_456_789));
        (string Link, string Target)[] links =
            [("near", "in/deep"), ("up", "near/../deep/file"), ("far", _folder["near"]), ("loop", "loop"), ("broken", "nothing")];
        foreach (var (link, target) in links)
            File.CreateSymbolicLink(_folder[link], target);

        foreach (var path in links.Select(link => link.Link).Concat(["in", "far/file", "nothing"]).Select(name => _folder[name]))
        {
            Assert.Equal(UnixFileStatus.ReadOnLinux(path), UnixFileStatus.ReadThroughRuntime(path));
            Assert.Equal(Posix.RealPath(path), RealPath.Walk(path));
        }
    }

    private static void AssertError(string? expected, string? error)
    {
        if (expected is null)
            Assert.Null(error);
        else
            Assert.Contains(expected, error);
    }
}
