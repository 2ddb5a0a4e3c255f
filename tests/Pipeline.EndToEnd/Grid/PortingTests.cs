using System.Diagnostics;
using System.Text.RegularExpressions;
using Pipeline.EndToEnd.Cli;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Grid;

/// <summary>C programs that clang builds with the porting guide's flags, beside their native builds.</summary>
public sealed partial class PortingTests : IDisposable
{
    // Prints a checksum of each record of its files, and what it knows of its input.
    private const string Summing = """
        #include <stdio.h>
        #include <sys/stat.h>
        #include <unistd.h>
        static void sum(FILE *file) {
            char line[999];
            for (unsigned long long hash = 0; fgets(line, sizeof line, file); printf("%llu\n", hash))
                for (char *c = line; *c; c++) hash = hash * 31 + *c;
        }
        int main(int count, char **arguments) {
            struct stat facts;
            printf("%d %d %d\n", isatty(0), isatty(1), fstat(0, &facts) || S_ISCHR(facts.st_mode));
            sum(stdin);
            for (int i = 1; i < count; i++) sum(fopen(arguments[i], "r"));
        }
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("pipeline-porting-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    public async Task Try_RandomPairedReads_AsAPipeAndAsFiles_EqualsTheNativeBuild()
    {
        await BuildAsync(Summing);
        var random = new Random(TestTier.Seed(115));
        foreach (var mate in (int[])[1, 2])
        {
            await File.WriteAllLinesAsync(Path.Combine(_folder, $"data/m/{mate}.fq"), Enumerable.Range(0, 50)
                .Select(number => (number, Bases: random.GetString("ACGT", random.Next(1, 200))))
                .Select(read => $"@r{read.number}/{mate}\n{read.Bases}\n+\n{read.Bases}"));
        }

        foreach (var arguments in (string[])["", """, "arguments": ["/dev/stdin", "{mates}"] """])
        {
            var output =
                await TryAsync(0, $""" "mates": "m/2.fq", "recordsPerUnit": 20 {arguments}""", """ "input": { "file": "m/1.fq" }, """);

            Assert.Equal(3, Regex.Count(output, "equal output"));
            Assert.Contains("│ 0 0 0 ", output, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("""long n = 1000000; volatile long square = n * n; printf("a\n%ld\n", square);""",
        "Line 2 of the output differs:\n    module: -727379968\n    native: 1000000000000")]
    [InlineData("""volatile char big[9000000]; for (int i = 0; i < sizeof big; i++) big[i] = 1;""",
        "The module trapped: memory out of bounds.")]
    [InlineData("""volatile int depth[200000]; depth[0] = depth[199999] = 7; printf("%d\n", depth[0]); return sizeof(long) == 8;""",
        "Only the native program fails: it exited with code 1.")]
    [InlineData("""fputs(sizeof(long) == 8 ? "64" : "32", fopen("out/bits", "w"));""", "Line 1 of 'out/bits' differs")]
    public async Task Try_AProgramThatIsNotPortable_Fails(string body, string said)
    {
        await BuildAsync($"#include <stdio.h>\nint main(void) {{ {body} }}");
        var outputs = body.Contains("out/", StringComparison.Ordinal) ? """, "outputFolder": "out" """ : "";

        Assert.Contains(said, await TryAsync(4, $$""" "range": { "from": 1, "to": 1 } {{outputs}}"""), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Build_AFormatThatDoesNotFit32Bits_IsAnError()
    {
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => BuildAsync("""
            #include <stdint.h>
            #include <stdio.h>
            int main(void) { int64_t length = 5; printf("%ld", length); }
            """));

        Assert.Contains("-Wformat", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("samples/collatz/data/collatz/collatz.c")]
    [InlineData("samples/gene-search/data/aligner/align.c")]
    public void Sample_IsBuiltWithTheGuidesFlags(string source)
    {
        var comment = string.Join(' ',
            File.ReadLines(Path.Combine(Repository.Root, source)).TakeWhile(line => line.StartsWith("//", StringComparison.Ordinal)));

        Assert.Empty(Flags().Except(comment.Split(' ')));
    }

    private static string[] Flags() =>
        FlagsFile().Match(File.ReadAllText(Path.Combine(Repository.Root, "functions/docs/guides/porting.md"))).Groups[1].Value
            .Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries) is { Length: > 0 } flags
            ? flags
            : throw new InvalidOperationException("The guide has no flags.");

    [GeneratedRegex(@"```text\s+(--target=[^`]+)```")]
    private static partial Regex FlagsFile();

    private async Task BuildAsync(string source)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The guide's flags are those for Debian.");
        Requires.That(File.Exists("/usr/lib/wasm32-wasi/libc.a"),
            "This test needs Debian's clang, lld, wasi-libc and libclang-rt-dev-wasm32.");
        Directory.CreateDirectory(Path.Combine(_folder, "data/m"));
        await File.WriteAllTextAsync(Path.Combine(_folder, "tool.c"), source);
        await CompileAsync([.. Flags(), "-o", "data/m/tool.wasm", "tool.c"]);
        await CompileAsync(["-O2", "-o", "tool", "tool.c"]);
    }

    private async Task CompileAsync(string[] arguments)
    {
        await using var clang = PipelineCommand.Start(new ProcessStartInfo("clang", arguments) { WorkingDirectory = _folder });
        if (await clang.EndAsync() is { ExitCode: not 0 } outcome)
            throw new InvalidOperationException(outcome.Error);
    }

    private async Task<string> TryAsync(int exitCode, string parameters, string fields = "")
    {
        await File.WriteAllTextAsync(Path.Combine(_folder, "spec.json"), $$"""
            { "kind": "grid", "name": "g", "application": "wasm", {{fields}} "parameters": { "module": "m/tool.wasm", {{parameters}} } }
            """);
        return (await PipelineCommand.RunAsync(_folder, "try", "spec.json", "--native", "./tool")).Expect(exitCode).Out;
    }
}
