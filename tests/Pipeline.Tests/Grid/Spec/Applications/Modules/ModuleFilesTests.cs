using System.Text;
using Pipeline.Embedded.Volunteer.Sandbox;
using Pipeline.Grid.Applications;
using Pipeline.Grid.Applications.Modules;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Grid.Modules;

/// <summary>What a C program finds in its folder, and what it cannot reach. The commands are those of files.c.</summary>
public sealed class ModuleFilesTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public ModuleFilesTests()
    {
        File.WriteAllText(_folder["shared"], "shared");
        File.WriteAllText(_folder["secret"], "secret");
    }

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("cat table.txt;cat /table.txt;size table.txt;cat tmp/../table.txt", "shared ok;shared ok;6 ok;shared ok")]
    [InlineData("cat input/a.txt;stdin;stdin table.txt", "own ok;own ok;shared ok")]
    [InlineData("ls .;ls input;ls table.txt", "input table.txt tmp ok;a.txt ok;errno 54")]
    [InlineData("put a one;add a two;at a 1;cat a;put a x;cat a", "ok;ok;ok;o!etwo ok;ok;x ok")]
    [InlineData("put a 1;put A 2;put CON 3;put b\\c: 4;cat a;ls .", "ok;ok;ok;ok;1 ok;A CON a b\\c: input table.txt tmp ok")]
    [InlineData("mkdir d;put d/a 1;rmdir d;mv d e;cat e/a;rm e/a;rmdir e;cat e/a", "ok;ok;errno 55;ok;1 ok;ok;ok;errno 44")]
    [InlineData("put a 1;put b 2;mv a b;cat b;cat a;mv b b;cat b", "ok;ok;ok;1 ok;errno 44;ok;1 ok")]
    [InlineData("mkdir d;mkdir d/e;mv d d/e/f;mv . x;rmdir .;rm d", "ok;ok;errno 28;errno 28;errno 28;errno 31")]
    [InlineData("put a 1;grow a 600000;rm a;put b 1;grow b 600000;size b", "ok;ok;ok;ok;ok;600000 ok")]
    [InlineData("many table.txt", "errno 33")]
    public void Run_FileCalls_BehaveAsInPosix(string commands, string expected) => Assert.Equal(expected, Run(commands));

    [Theory]
    [InlineData("put table.txt x")]
    [InlineData("add table.txt x")]
    [InlineData("grow table.txt 0")]
    [InlineData("rm table.txt")]
    [InlineData("mv table.txt other")]
    [InlineData("mv own table.txt")]
    [InlineData("put input/a.txt x")]
    [InlineData("put input/new x")]
    [InlineData("mv own input/new")]
    [InlineData("mv input other")]
    public void Run_ChangingGivenFiles_IsRefused(string command)
    {
        Assert.Equal("ok;errno 69;shared ok;own ok", Run($"put own x;{command};cat table.txt;cat input/a.txt"));
        Assert.Equal("shared", File.ReadAllText(_folder["shared"]));
    }

    [Theory]
    [InlineData("raw ../secret", 76)]
    [InlineData("raw tmp/../../secret", 76)]
    [InlineData("raw ../left create", 76)]
    [InlineData("raw HOST/secret", 76)]
    [InlineData("raw HOST/left create", 76)]
    [InlineData("raw ..\\secret", 44)]
    [InlineData("cat HOST/secret", 44)]
    [InlineData("put HOST/left x", 44)]
    [InlineData("mv own ../left", 76)]
    [InlineData("mkdir ../left", 76)]
    [InlineData("rm ../secret", 76)]
    [InlineData("ls ..", 76)]
    [InlineData("symlink ../secret way", 58)]
    [InlineData("link table.txt way", 58)]
    public void Run_PathsThatLeadOut_ReachNothing(string command, int errno)
    {
        var host = "/" + _folder.Path.Replace('\\', '/').TrimStart('/').Replace(' ', '_');

        Assert.Equal($"ok;errno {errno}", Run($"put own x;{command.Replace("HOST", host, StringComparison.Ordinal)}"));
        Assert.Equal(["secret", "shared"], Directory.GetFileSystemEntries(_folder.Path).Select(Path.GetFileName).Order());
    }

    [Theory]
    [InlineData("put a 1;grow a 1048576", "diskBound of 1.0 MB")]
    [InlineData("put a 1;grow a 9223372036854775807", "diskBound of 1.0 MB")]
    [InlineData("put a 1;at a 2000000000", "diskBound of 1.0 MB")]
    [InlineData("put a 1;grow a 600000;hold a;rm a;put b 1;grow b 600000", "diskBound of 1.0 MB")]
    [InlineData("put state 1;grow state 600000", "diskBound of 1.0 MB")]
    [InlineData("many", "limit of 10000 files")]
    public void Run_FillingTheDisk_EndsTheModule(string commands, string limit)
    {
        Assert.Matches($"^The module exceeded .*{limit}", Assert.Throws<InvalidDataException>(() => Run(commands)).Message);
        Assert.False(Directory.Exists(_folder["scratch"]));
    }

    [Theory]
    [InlineData(1)] // Saved by closing.
    [InlineData(2)] // Saved by renaming.
    public void Run_FromACheckpoint_GivesTheOutputOfAnUninterruptedRun(int step)
    {
        ReadOnlyMemory<byte> saved;
        using (var first = Open($"put left 1;count {step}"))
        {
            while (first.FractionDone < 0.5)
                Assert.False(first.Step(CancellationToken.None));
            saved = first.Checkpoint();
        }

        Assert.Equal($"{step} ok;errno 44", Run("cat state;cat left", saved).Split(';', 2 + step + 1)[^1]);
        // It would hang in step 0, if it started over.
        Assert.Equal(Run("put left 1;count 9"), Run("put left 1;count 0", saved));
    }

    [Fact]
    public void Open_ACorruptCheckpoint_IsRefused() => Assert.Throws<InvalidDataException>(() => Open("ls .", new byte[5]));

    private string Run(string commands, ReadOnlyMemory<byte> checkpoint = default) =>
        Modules.Run(Open(commands, checkpoint)).TrimEnd('\n').Replace('\n', ';');

    private IGridComputation Open(string commands, ReadOnlyMemory<byte> checkpoint = default) => new WasmSandbox().Open(
        Modules.Files,
        new ModuleUnit("m/files.wasm", commands.Split(';'), [ModuleColumn.Line], 120)
        {
            Input = Encoding.UTF8.GetBytes("own"),
            Files = new ModuleFiles(["m/table.txt"], "state", "input/a.txt"),
        },
        new UnitPayload("u1", default, new Dictionary<string, string> { ["m/table.txt"] = _folder["shared"] })
        {
            MemoryBytes = 64 << 20,
            DiskBytes = 1 << 20,
            ScratchFolder = _folder["scratch"],
        },
        checkpoint);
}
