using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Grid.Modules;

/// <summary>What a module can do on a volunteer's machine, and what becomes of one that does more.</summary>
[Trait("Tier", "Full")]
public sealed class ModuleRunTests : IDisposable
{
    private const string Forever = "(loop $again (br $again))";

    private readonly TemporaryFolder _folder = new();

    public ModuleRunTests() => Directory.CreateDirectory(_folder.Path);

    public void Dispose() => _folder.Dispose();

    // The numbers below a power of ten with the longest way (OEIS A284668), and their steps.
    [Theory]
    [InlineData("1 99999", "77031\t350\t21933016\n")]
    [InlineData("1 999999", "837799\t524\t2974984576\n")]
    [InlineData("1 10\n11 100", "9\t19\t52\n97\t118\t9232\n")]
    [InlineData("", "")]
    public void Run_TheSamplesProgramInC_FindsThePublishedNumbers(string input, string output) => Assert.Equal(output, Modules.Run(Modules.Open(Modules.Collatz, input)));

    [Theory]
    [InlineData("unreachable", "The module trapped: unreachable.")]
    [InlineData("(drop (i32.div_s (i32.const 1) (i32.const 0)))", "The module trapped: integer division by zero.")]
    [InlineData("(drop (i32.load (i32.const 0x7fffffff)))", "The module trapped: memory out of bounds.")]
    [InlineData("(call $deep)", "The module trapped: stack overflow.")]
    [InlineData("(loop $more (br_if $more (i32.ge_s (memory.grow (i32.const 1)) (i32.const 0)))) unreachable", "memoryBound")]
    [InlineData("(call $write_nowhere)", "bounds")]
    public void Run_ModuleThatFails_SaysWhy(string what, string reason)
    {
        var path = Modules.File(_folder.Path, $"""
            (import "wasi_snapshot_preview1" "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
            (func $deep (call $deep))
            (func $write_nowhere (drop (call $write (i32.const 1) (i32.const -8) (i32.const 9) (i32.const -1))))
            (func (export "_start") {what})
            """);
        Assert.Contains(reason, Failure(path), StringComparison.Ordinal);
    }

    [Fact]
    public void Run_ExitCode_IsToldWithTheLastWords()
    {
        var path = Modules.File(_folder.Path, """
            (import "wasi_snapshot_preview1" "proc_exit" (func $exit (param i32)))

            """ + Modules.Writes("no such gene\\n", file: 2, then: "(call $exit (i32.const 3))"));
        Assert.Equal("The module exited with code 3. Last output: no such gene", Failure(path));
    }

    [Fact]
    public void Run_ThatNeverEnds_IsStoppedAtItsTimeLimit()
    {
        var path = Modules.File(_folder.Path, $"""(func (export "_start") {Forever})""");
        Assert.Equal("The module exceeded its timeLimit of 1s.", Failure(path, seconds: 1));
    }

    [Fact]
    public void Run_OutputWithoutEnd_IsStoppedAtMaxResultSize()
    {
        var path = Modules.File(_folder.Path, Modules.Writes("0123456789\\n", then: "(loop $again (drop (call $write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 8))) (br $again))"));
        Assert.Contains("exceeded its maxResultSize of 1.0 MB", Failure(path), StringComparison.Ordinal);
    }

    [Fact]
    public void Run_MoreMemoryThanAllowedFromTheStart_IsRefused() =>
        Assert.Contains("memory", Failure(Modules.File(_folder.Path, Modules.Nothing, pages: 2_000)), StringComparison.Ordinal);

    [Theory]
    [InlineData("path_open", "i32 i32 i32 i32 i32 i64 i64 i32 i32")]
    [InlineData("sock_accept", "i32 i32 i32")]
    [InlineData("fd_prestat_dir_name", "i32 i32 i32")]
    public void Run_FilesAndNetwork_AreNotThere(string function, string parameters)
    {
        var zeros = string.Join(' ', parameters.Split(' ').Select(type => $"({type}.const 0)"));
        // It fails if the call succeeds.
        var path = Modules.File(_folder.Path, $"""
            (import "wasi_snapshot_preview1" "{function}" (func $call (param {parameters}) (result i32)))
            (func (export "_start") (if (i32.eqz (call $call {zeros})) (then unreachable)))
            """);
        Assert.Equal("", Modules.Run(Modules.Open(path)));
    }

    [Fact]
    public void Run_FunctionsOfAnotherHost_AreNotGiven() => Assert.Contains(
        "The module cannot run", Failure(Modules.File(_folder.Path, """
            (import "env" "system" (func $system))
            (func (export "_start") (call $system))
            """)), StringComparison.Ordinal);

    [Fact]
    public void Run_ClockAndRandomNumbers_AreTheSameOnEveryHostAndOthersInAnotherUnit()
    {
        // Writes the time, and eight random bytes, as 64 letters.
        var path = Modules.File(_folder.Path, """
            (import "wasi_snapshot_preview1" "clock_time_get" (func $time (param i32 i64 i32) (result i32)))
            (import "wasi_snapshot_preview1" "random_get" (func $random (param i32 i32) (result i32)))
            (import "wasi_snapshot_preview1" "fd_write" (func $write (param i32 i32 i32 i32) (result i32)))
            (func (export "_start") (local $i i32)
              (drop (call $time (i32.const 0) (i64.const 0) (i32.const 200)))
              (drop (call $random (i32.const 208) (i32.const 24)))
              (loop $next
                (i32.store8 (i32.add (i32.const 300) (local.get $i)) (i32.add (i32.const 65) (i32.and (i32.load8_u (i32.add (i32.const 200) (local.get $i))) (i32.const 15))))
                (local.set $i (i32.add (local.get $i) (i32.const 1)))
                (br_if $next (i32.lt_u (local.get $i) (i32.const 32))))
              (i32.store (i32.const 0) (i32.const 300))
              (i32.store (i32.const 4) (i32.const 32))
              (drop (call $write (i32.const 1) (i32.const 0) (i32.const 1) (i32.const 8))))
            """);
        var (one, other, another) = (Modules.Run(Modules.Open(path, unit: "u1")), Modules.Run(Modules.Open(path, unit: "u1")), Modules.Run(Modules.Open(path, unit: "u2")));
        Assert.Equal(one, other);
        Assert.Equal(one[..8], another[..8]);
        Assert.NotEqual(one, another);
    }

    [Fact]
    public async Task Step_Cancelled_RestsAtOnceAndCanGoOn()
    {
        using var computation = Modules.Open(Modules.Collatz, "1 3000000");
        using var stop = new CancellationTokenSource();
        await stop.CancelAsync();
        Assert.False(computation.Step(stop.Token));
        Assert.True(computation.Checkpoint().IsEmpty);
        while (!computation.Step(CancellationToken.None))
            Assert.InRange(computation.FractionDone, 0, 1);
        Assert.Equal(1, computation.FractionDone);
    }

    [Fact]
    public async Task Step_BetweenTwo_TheModuleRests()
    {
        // Reads its input byte by byte.
        var path = Modules.File(_folder.Path, """
            (import "wasi_snapshot_preview1" "fd_read" (func $read (param i32 i32 i32 i32) (result i32)))
            (func (export "_start")
              (i32.store (i32.const 0) (i32.const 100))
              (i32.store (i32.const 4) (i32.const 1))
              (loop $next
                (drop (call $read (i32.const 0) (i32.const 0) (i32.const 1) (i32.const 8)))
                (br_if $next (i32.load (i32.const 8)))))
            """);
        using var computation = Modules.Open(path, new string('x', 100_000_000));
        while (computation.FractionDone == 0)
            Assert.False(computation.Step(CancellationToken.None));
        var done = computation.FractionDone;
        await Task.Delay(100);
        Assert.Equal(done, computation.FractionDone);
        Assert.False(computation.Step(CancellationToken.None));
        Assert.True(computation.FractionDone > done);
    }

    // Native code: a fault of it would end this process.
    [Fact]
    public async Task Run_AHundredModulesAtATime_EndAsEachOfThemWould()
    {
        string[] sound = [Modules.Collatz, Modules.File(_folder.Path, Modules.Nothing)];
        string[] faulty =
        [
            Modules.File(_folder.Path, """(func (export "_start") unreachable)"""),
            Modules.File(_folder.Path, """(func $deep (call $deep)) (func (export "_start") (call $deep))"""),
            Modules.File(_folder.Path, """(func (export "_start") (loop $more (br_if $more (i32.ge_s (memory.grow (i32.const 16)) (i32.const 0)))) unreachable)"""),
        ];
        var endless = Modules.File(_folder.Path, $"""(func (export "_start") {Forever})""");
        await Parallel.ForEachAsync(Enumerable.Range(0, 120), new ParallelOptions { MaxDegreeOfParallelism = 4 }, (number, _) =>
        {
            if (number % 20 == 0)
            {
                // Left in the middle.
                using var computation = Modules.Open(endless);
                Assert.False(computation.Step(CancellationToken.None));
            }
            else if (number % 2 == 0)
            {
                Assert.Contains("trapped", Failure(faulty[number / 2 % faulty.Length]), StringComparison.Ordinal);
            }
            else
            {
                Modules.Run(Modules.Open(sound[number / 2 % sound.Length], "1 1000"));
            }
            return ValueTask.CompletedTask;
        });
    }

    private static string Failure(string path, double seconds = 60) => Assert.Throws<InvalidDataException>(() => Modules.Run(Modules.Open(path, seconds: seconds))).Message;
}
