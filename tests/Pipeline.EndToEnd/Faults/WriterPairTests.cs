using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Faults;

/// <summary>
/// One writer of a table pauses at a storage call while another runs. The table is then as if those that succeeded had run one after the
/// other. Each pair takes one seeded call, or with <c>PIPELINE_KILLS=all</c> every call.
/// </summary>
public sealed class WriterPairTests(ITestOutputHelper output)
{
    // The second writer may be waiting for a lock of the first.
    private static readonly TimeSpan s_maxPause = TimeSpan.FromSeconds(3);

    // Each of them meets every kind of writer.
    public static TheoryData<string> Writers => TestTier.IsLong ? [.. TableWriters.Names] : ["statement"];

    [Theory]
    [MemberData(nameof(Writers))]
    public async Task Table_WrittenByTwoAtOnce_IsAsIfTheyTookTurns(string first)
    {
        var random = new Random(Seeds.Next(output, TableWriters.Names.IndexOf(first)));
        await using var writers = await TableWriters.StartAsync();
        var (calls, anomalies) = (await RaceAsync(writers, first, null, pauseAt: 0, []), new List<string>());
        output.WriteLine($"{first} can pause at {calls} places");

        foreach (var second in TableWriters.Names)
        {
            foreach (var call in Kills.All ? Enumerable.Range(1, calls) : [random.Next(1, calls + 1)])
                await RaceAsync(writers, first, second, call, anomalies);
        }

        Assert.True(anomalies.Count == 0, string.Join('\n', anomalies));
    }

    // Returns how many storage calls there were.
    private async Task<int> RaceAsync(TableWriters writers, string first, string? second, int pauseAt, List<string> anomalies)
    {
        var table = await writers.NewTableAsync();
        var (a, b) = (await writers.PrepareAsync(first, table, 1), second is null ? null : await writers.PrepareAsync(second, table, 2));
        var (calls, place) = (0, "the end");
        var other = new Lazy<Task<string?>>(() => b is null ? Task.FromResult<string?>(null) : Task.Run(b.RunAsync));
        writers.Store.Before = call => PauseAsync("before", call);
        writers.Store.After = call => call.IsChange ? PauseAsync("after", call) : Task.CompletedTask;
        string?[] errors = [await a.RunAsync(), await other.Value];
        writers.Store.Before = writers.Store.After = _ => Task.CompletedTask;

        var done = new[] { a, b }.Where((writer, i) => errors[i] is null).OfType<PairedWriter>().ToList();
        var rows = await writers.RowsAsync(table);
        string[] possible = [TableWriters.Expect(done), TableWriters.Expect([.. done.AsEnumerable().Reverse()])];
        var told = $"{first} paused {place} for {second}: {errors[0] ?? "done"}; {errors[1] ?? "done"}";
        if (!possible.Contains(rows) || (errors[0] is not null && errors[1] is not null) || errors.Index().Any(error =>
            error.Item is not null && (error.Index == 0 ? first : second) is not ("statement" or "restore")))
            anomalies.Add($"{told}\n  has {rows}\n  not {string.Join(" or ", possible.Distinct())}");
        else if (errors.Any(error => error is not null))
            output.WriteLine(told);
        await writers.DropAsync(table);
        return calls;

        async Task PauseAsync(string when, StorageRequest call)
        {
            if (call.Container != "datasets" || !call.Path.Contains(table, StringComparison.Ordinal)
                || Interlocked.Increment(ref calls) != pauseAt)
                return;
            place = $"{when} call {pauseAt}, {call.Method} {call.Path},";
            await ((Task)other.Value.WaitAsync(s_maxPause)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }
}
