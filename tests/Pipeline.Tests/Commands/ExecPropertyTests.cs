using System.Diagnostics;
using Pipeline.Commands;
using Pipeline.Embedded.Cli;
using Pipeline.Tests.Cli;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Commands;

/// <summary>A random program leaves the same folder, output and exit code when it runs directly, in place and staged.</summary>
public sealed class ExecPropertyTests(ServedApp app) : IClassFixture<ServedApp>
{
    private static readonly string[] s_files = ["a", "b", ".dot", "sub/c", "sub/.d", "two words\n=ü", "large"];
    private static readonly string[] s_paths = [.. s_files, "new", "sub/new", "empty/new", "link"];
    private static readonly DateTime s_old = new(2020, 2, 3, 4, 5, 6, 7, 8, DateTimeKind.Utc);

    private static readonly string[] s_steps =
    [
        "cat X", "echo written > X", "echo more >> X", "mv X Y", "cp -p X Y", "rm X", "cat > X", "read -r line; echo \"${line}\"", "cat",
        "chmod 751 X", ": > X", "rm -r sub", "mv sub moved", "rm -r empty; echo file > empty", "rm a; mkdir -p a/deep", "ln -sfn X other",
        "LC_ALL=C ls -A . sub", "printf 'Basic Statistics SIG=1\\r\\0\\377%9000s'", "echo complaint >&2", "touch -d 2001-01-01 X",
        "find . -type f ! -newermt 2021-01-01 | LC_ALL=C sort", "task=7; echo ${task}",
    ];

    private static readonly string[] s_ends = ["true", "true", "exit 3", "kill -KILL $$", "kill -TERM $$"];

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, TestTier.Count(gate: 4, inLongRun: 60))];

    [Theory]
    [Trait("Tier", "Full")]
    [MemberData(nameof(Seeds))]
    public async Task Exec_OfARandomProgram_EqualsItsDirectRun(int seed)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The programs are Linux's shell and tools.");
        var random = new Random(TestTier.Seed(0) + seed);
        var steps = random.GetItems(s_steps, 12).Select(step => step.Replace("X", Pick(), StringComparison.Ordinal)
            .Replace("Y", Pick(), StringComparison.Ordinal));
        var script = $"export LC_ALL=C; {string.Join("; ", steps)}; {s_ends[seed % s_ends.Length]}";
        var input = new byte[random.Next(2) == 0 ? 300 : 200_000];
        random.NextBytes(input);
        using var folders = new TemporaryFolder();
        await File.WriteAllBytesAsync(folders["input"], input);

        using var direct = Process.Start(new ProcessStartInfo("sh", ["-c", "exec sh -c \"$0\" sh < ../input > ../out 2> ../error", script])
        {
            WorkingDirectory = Populate(folders["direct"]),
        })!;
        await direct.WaitForExitAsync();

        foreach (var mode in (string[])["--in-place", "--staged"])
        {
            using MemoryStream output = new(), error = new();
            var run = await CliRun.OfAsync(environment => environment with
            {
                WorkingFolder = Populate(folders[mode]),
                Input = () => InputKind.Redirected,
                OpenInput = () => new MemoryStream(input),
                OpenOutput = () => output,
                OpenError = () => error,
                VariableNames = () => ["PATH"],
                Variable = name => name == "PATH" ? Environment.GetEnvironmentVariable(name) : null,
            }, "exec", "--root", app.Folder.Root, mode, "--exit-code", "--", "sh", "-c", script, "sh");

            var about = $"{mode} {script}\n{run.Error}";
            Assert.True(direct.ExitCode == run.ExitCode, about);
            Assert.True((await File.ReadAllBytesAsync(folders["out"])).SequenceEqual(output.ToArray()), about);
            Assert.True((await File.ReadAllBytesAsync(folders["error"])).SequenceEqual(error.ToArray()), about);
            var differences = Describe(folders["direct"]);
            differences.SymmetricExceptWith(Describe(folders[mode]));
            Assert.True(differences.Count == 0, about + string.Join('\n', differences));
        }

        string Pick() => $"'{s_paths[random.Next(s_paths.Length)]}'";
    }

    // The small files have one size and time, so that only their content tells them apart.
    private static string Populate(string folder)
    {
        Directory.CreateDirectory(Path.Combine(folder, "empty"));
        Directory.CreateDirectory(Path.Combine(folder, "sub"));
        foreach (var file in s_files)
        {
            File.WriteAllText(Path.Combine(folder, file), file.PadRight(file == "large" ? 70_000 : 12));
            File.SetLastWriteTimeUtc(Path.Combine(folder, file), s_old);
        }
        File.CreateSymbolicLink(Path.Combine(folder, "link"), "sub/c");
        return folder;
    }

    private static HashSet<string> Describe(string folder) =>
    [
        .. new DirectoryInfo(folder).EnumerateFileSystemInfos().SelectMany(entry => entry switch
        {
            { LinkTarget: { } target } => [$"{entry.Name} -> {target}"],
            DirectoryInfo => Describe(entry.FullName).Append("").Select(line => $"{entry.Name}/{line}"),
            _ => [$"{entry.Name} {entry.UnixFileMode} {TimeOf(entry)} {Manifest.Hash(File.ReadAllBytes(entry.FullName))}"],
        }),
    ];

    private static string TimeOf(FileSystemInfo file)
    {
        if (file.LastWriteTimeUtc > s_old)
            return "new";
        return file.Name.Contains('\n', StringComparison.Ordinal) ? $"{file.LastWriteTimeUtc:s}" : $"{file.LastWriteTimeUtc:O}";
    }
}
