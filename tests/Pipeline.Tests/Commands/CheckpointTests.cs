using Pipeline.Commands;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Commands;

/// <summary>A gang's checkpoint is what its folders held at one instant.</summary>
public sealed class CheckpointTests : IDisposable
{
    private const int Hosts = 3;

    private readonly TemporaryFolder _folder = new();
    private readonly DirectoryObjectStore _store;

    public CheckpointTests()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Gangs need Linux.");
        _store = new DirectoryObjectStore(_folder["store"]);
    }

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(1)]
    [LongData(2)]
    [Trait("Tier", "Full")]
    public async Task Restore_AfterAStopAtARandomTime_GivesEveryHostAStateThatAllHadAtOnce(int seed)
    {
        var (random, run) = (new Random(seed), new JobRun("job", "run"));
        var (checkpoint, states) = (new Checkpoint("key", []), new List<string> { "" });
        for (var number = 0; number < 2; number++)
        {
            var attempt = new GangAttempt(_store, run, number);
            await _store.PutAsync(attempt.Start, checkpoint, default);
            using var stop = new CancellationTokenSource();
            var loops = new List<Task>();
            foreach (var host in Enumerable.Range(0, Hosts))
                loops.Add(await StartAsync(attempt, new GangTask(run, number, host) { StartSeconds = 600 }, stop.Token));
            var steps = StepsOf(number, 0);
            Assert.Contains(Describe(steps), states);
            Assert.All(Enumerable.Range(1, Hosts - 1), host => Assert.Equal(Describe(steps), Describe(StepsOf(number, host))));

            states = [Describe(steps)];
            for (var write = 0; write < 12; write++)
            {
                // A host's file is named after its step.
                var host = write < Hosts ? write : random.Next(Hosts);
                var next = steps.GetValueOrDefault(host) + 1;
                var (before, after) = (_folder[$"{number}-{host}", $"{host}-{next - 1}"], _folder[$"{number}-{host}", $"{host}-{next}"]);
                if (next > 1)
                    File.Move(before, after);
                else
                    await File.WriteAllTextAsync(after, "state");
                steps[host] = next;
                states.Add(Describe(steps));
                if (write == Hosts)
                    await Poll.UntilAsync(() => _store.FindAsync<Checkpoint>(attempt.Saved, default), saved => saved is not null);
                await Task.Delay(random.Next(500), default(CancellationToken));
            }
            checkpoint = (await attempt.EndAsync(default))!;
            Assert.Equal(number + 1, checkpoint.Layers.Count);
            await stop.CancelAsync();
            await Task.WhenAll(loops)
                .ConfigureAwait(ConfigureAwaitOptions.ContinueOnCapturedContext | ConfigureAwaitOptions.SuppressThrowing);
        }
        await new CheckpointFolder(_folder["2-0"]).RestoreAsync(_store, checkpoint, 0, default);
        Assert.Contains(Describe(StepsOf(2, 0)), states);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Hosts_AfterRetries_ReturnWhatTheyWouldWithoutOne(int seed)
    {
        var random = new Random(seed);
        var checkpoint = new Checkpoint("key", []);
        // Each host has an input, and two further files. Null stands for a deleted one.
        var expected = Enumerable.Range(0, Hosts).Select(_ => new Dictionary<string, string?>()).ToList();
        for (var attempt = 0; attempt < 4; attempt++)
        {
            var layer = new List<string?>();
            foreach (var (host, own) in expected.Index())
            {
                var root = _folder[$"{attempt}-{host}"];
                Directory.CreateDirectory($"{root}/st");
                for (var other = 0; other < Hosts; other++)
                    await File.WriteAllTextAsync($"{root}/st/{other}-0", "input");
                var (folder, state) = (new WorkingFolder(root, FileStatus.Scan(root)), new CheckpointFolder($"{root}/st"));
                await state.RestoreAsync(_store, checkpoint, host, default);
                folder.MarkForeign(state.Foreign);

                foreach (var path in Enumerable.Range(0, 3).Where(_ => random.Next(2) == 0).Select(file => $"st/{host}-{file}"))
                {
                    File.Delete(folder.File(path));
                    if ((own[path] = random.Next(3) == 0 ? null : new string('x', attempt + 1)) is { } content)
                        await File.WriteAllTextAsync(folder.File(path), content);
                }

                var written = own.Where(file => file.Value is not null).Select(file => file.Key).Order().ToList();
                Assert.Equal(written, folder.Changed);
                Assert.Equal(written, folder.FindOutputs("st/*").Order());
                Assert.All(written, path => Assert.Equal(own[path], File.ReadAllText(folder.File(path))));
                Assert.Equal(own.Keys.Except(written).Where(path => path.EndsWith('0')), folder.Deleted);
                Assert.True(await state.TryPackAsync(state.List()!, $"{root}.tar", default));
                await using var snapshot = File.OpenRead($"{root}.tar");
                layer.Add((await _store.WriteAsync(JobFiles.Container, $"{attempt}-{host}", snapshot, WriteCondition.None, default)).Path);
            }
            checkpoint = checkpoint with { Layers = [.. checkpoint.Layers, layer] };
        }
    }

    [Fact]
    public async Task HasOpenFile_WhileAProgramWritesInTheFolder_IsTrue()
    {
        Directory.CreateDirectory(_folder["state"]);
        using var scope = new ProcessScope(new Dictionary<string, string>());
        using var process = scope.Start(["sh", "-c", "exec sleep 600 > state/half"], _folder.Path);

        await Poll.UntilAsync(() => Task.FromResult(scope.HasOpenFile(_folder["state"])), isOpen => isOpen);
        Assert.False(scope.HasOpenFile(_folder["store"]));
        scope.KillAll();
        await process.WaitForExitAsync();
        Assert.False(scope.HasOpenFile(_folder["state"]));
    }

    private static string Describe(Dictionary<int, int> steps) => string.Join(' ', steps.OrderBy(host => host.Key));

    private Dictionary<int, int> StepsOf(int attempt, int host) => Directory.GetFiles(_folder[$"{attempt}-{host}"])
        .Select(file => Path.GetFileName(file).Split('-').Select(int.Parse).ToArray()).ToDictionary(name => name[0], name => name[1]);

    private async Task<Task> StartAsync(GangAttempt attempt, GangTask task, CancellationToken stop)
    {
        var board = new GangBoard(_store, attempt, task, Hosts, TimeProvider.System);
        Assert.True(await board.TryJoinAsync(stop));
        var folder = new CheckpointFolder(_folder[$"{task.Attempt}-{task.Host}"]);
        var saver =
            new CheckpointSaver(_store, attempt, board, task.Host, folder, new(new TaskLog(null, "job"), "host"), TimeProvider.System);
        await saver.RestoreAsync(stop);
        return Task.WhenAll(board.RunAsync(stop), saver.RunAsync(new ProcessScope(new Dictionary<string, string>()), stop));
    }
}
