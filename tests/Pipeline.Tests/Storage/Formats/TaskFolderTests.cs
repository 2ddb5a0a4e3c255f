using Microsoft.Extensions.Time.Testing;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage;

public sealed class TaskFolderTests : IDisposable
{
    private readonly TemporaryFolder _parent = new();

    public void Dispose() => _parent.Dispose();

    [Fact]
    public void Create_Folder_IsEmptyAndGoesWithItsDisposal()
    {
        string path;
        using (var folder = TaskFolder.Create())
        {
            path = folder.Path;
            Assert.Empty(Directory.GetFileSystemEntries(path));
            File.WriteAllText(folder.File("part.parquet"), "x");
            Directory.CreateDirectory(folder.File("sub"));
        }

        Assert.False(Directory.Exists(path));
    }

    [Fact]
    public void Create_Twice_GivesTwoFolders()
    {
        using var one = TaskFolder.Create();
        using var two = TaskFolder.Create();

        Assert.NotEqual(one.Path, two.Path);
    }

    [Fact]
    public void Dispose_FolderGoneAlready_IsQuiet()
    {
        var folder = TaskFolder.Create();
        Directory.Delete(folder.Path);

        folder.Dispose();
    }

    [Fact]
    public void Remove_AtTheEndOfAProcess_LeavesNothing()
    {
        using var home = new ProcessFolder(_parent.Path);
        File.WriteAllText(TaskFolder.CreateIn(home).File("part.parquet"), "x");

        home.Remove();

        Assert.Empty(Directory.GetFileSystemEntries(_parent.Path));
    }

    [Fact]
    public void Start_FoldersOfAKilledProcess_RemovesThemButNoneInUse()
    {
        using var living = new ProcessFolder(_parent.Path);
        var inUse = TaskFolder.CreateIn(living);
        string left;
        using (var killed = new ProcessFolder(_parent.Path))
        {
            left = TaskFolder.CreateIn(killed).Path;
            File.WriteAllText(Path.Combine(left, "part.parquet"), "x");
        }

        Directory.CreateDirectory(_parent["somebody-elses"]);
        using var next = new ProcessFolder(_parent.Path);
        TaskFolder.CreateIn(next);

        Assert.False(Directory.Exists(left));
        Assert.True(Directory.Exists(inUse.Path));
        Assert.True(Directory.Exists(_parent["somebody-elses"]));
        Assert.Equal(3, Directory.GetDirectories(_parent.Path).Length);
    }

    [Fact]
    public void Start_FolderThatIsJustBeingMade_IsLeftForAMinute()
    {
        var making = _parent["pipeline-tasks-new"];
        Directory.CreateDirectory(making);

        using var now = new ProcessFolder(_parent.Path);
        TaskFolder.CreateIn(now);
        Assert.True(Directory.Exists(making));
        using var later = new ProcessFolder(_parent.Path, new FakeTimeProvider(DateTimeOffset.UtcNow + TimeSpan.FromMinutes(2)));
        TaskFolder.CreateIn(later);
        Assert.False(Directory.Exists(making));
    }

    [Fact]
    public void Create_FailedOnce_SucceedsWhenItsCauseHasGone()
    {
        using var home = new ProcessFolder(_parent["disk"]);
        Assert.Throws<DirectoryNotFoundException>(() => TaskFolder.CreateIn(home));

        Directory.CreateDirectory(_parent["disk"]);

        Assert.True(Directory.Exists(TaskFolder.CreateIn(home).Path));
    }

    [Fact]
    public void Create_TemporaryFolderTidiedUpMeanwhile_IsForItsUserOnlyAndNoLeftover()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows does not delete what is open");
        using var home = new ProcessFolder(_parent.Path);
        Directory.Delete(Path.GetDirectoryName(TaskFolder.CreateIn(home).Path)!, recursive: true);

        var folder = TaskFolder.CreateIn(home);
        using var next = new ProcessFolder(_parent.Path, new FakeTimeProvider(DateTimeOffset.UtcNow + TimeSpan.FromMinutes(2)));
        TaskFolder.CreateIn(next);

        Assert.True(Directory.Exists(folder.Path));
        AssertForItsUserOnly(folder);
    }

    [Fact]
    public void Start_ManyAtOnce_NoneTakesAnothersNewFolderForALeftover() =>
        Parallel.For(0, 8, new ParallelOptions { MaxDegreeOfParallelism = 8 }, _ =>
        {
            for (var i = 0; i < 200; i++)
            {
                using var home = new ProcessFolder(_parent.Path);
                Assert.True(Directory.Exists(TaskFolder.CreateIn(home).Path));
                home.Remove();
            }
        });

    [Fact]
    public void Start_Folder_IsForItsUserOnly()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows has other rights");
        using var home = new ProcessFolder(_parent.Path);

        AssertForItsUserOnly(TaskFolder.CreateIn(home));
    }

    private static void AssertForItsUserOnly(TaskFolder folder)
    {
        if (OperatingSystem.IsWindows()) return; // for the compiler
        var mode = File.GetUnixFileMode(Path.GetDirectoryName(folder.Path)!);
        Assert.Equal(UnixFileMode.None, mode & ~(UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute));
    }
}
