using System.Text.RegularExpressions;
using Pipeline.Tests.InProcess;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Commits;

/// <summary>One storage request of a workload is late, and another workload runs meanwhile.</summary>
[Trait("Tier", "Full")]
public sealed class StatementPairTests
{
    // All pairs, and their reads too.
    private static readonly bool s_isExhaustive = Environment.GetEnvironmentVariable("PIPELINE_PAIRS") == "all";

    public static TheoryData<int> Seeds => TestTier.Seeds(8, gate: 1);

    public static TheoryData<string, string> Pairs()
    {
        if (!s_isExhaustive)
        {
            return new()
            {
                { "rename", "rename" }, { "rename", "create" }, { "rename", "recreate" }, { "undrop", "rotate" }, { "undrop", "replace" },
                { "recreate", "recreate" }, { "swap", "insert" }, { "transfer", "rename" }, { "create", "copy" }, { "optimize", "rotate" },
                { "dbt", "rotate" }, { "rename", "blob" }, { "upload", "recreate" }, { "undrop", "rename" }, { "undrop", "undrop" },
                { "rebuild", "rotate" },
            };
        }

        var all = new TheoryData<string, string>();
        foreach (var slow in Workloads.Main.Keys)
        {
            foreach (var other in Workloads.Main.Keys) all.Add(slow, other);
        }

        return all;
    }

    [Theory]
    [InlineData("insert", "rename", "PUT datasets/a.*/_delta_log/")]
    [InlineData("insert", "recreate", "PUT datasets/a.*/_delta_log/")]
    [InlineData("undrop", "insert", "PUT datasets/a.*/_delta_log/")]
    [InlineData("undrop", "rename", "PUT datasets/a.*/_delta_log/")]
    [InlineData("purge", "swap", "PUT datasets/a.*/_delta_log/")]
    [InlineData("write and read", "insert", "PUT datasets/b.*/_staged/")]
    [InlineData("select", "transfer", "datasets/b.*/_delta_log/(0+1.json)?$")]
    [InlineData("rename", "blob", "PUT datasets/a.*/_delta_log/0+4")]
    [InlineData("rebuild", "select", "PUT datasets/b.*/_delta_log/")]
    public async Task Workload_WhoseCriticalRequestIsLate_EndsAsTheModelAllows(string slow, string other, string request)
    {
        await using var cluster = await TestCluster.StartAsync(seed: 0, hosts: 2);
        var history = await History.StartAsync(cluster, $"{slow} beside {other}");

        Assert.True(await RunPairAsync(cluster, history, slow, other, sent => Regex.IsMatch($"{sent}", request), skipped: 0));
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Workload_WithAnyRequestLate_EndsAsTheModelAllows(int number)
    {
        var seed = TestTier.Seed(0) + number;
        await using var cluster = await TestCluster.StartAsync(seed, hosts: 2);
        var history = await History.StartAsync(cluster, $"Seed {seed}");
        var random = new Random(seed);
        string[] kinds = [.. Workloads.Main.Keys];
        foreach (var slow in random.GetItems(kinds, TestTier.Count(gate: 3, inLongRun: 10)))
        {
            // Most requests only read, and late changes do more harm.
            var holdsReads = slow == "select" || random.Next(3) == 0;
            await history.ResetAsync();
            cluster.Storage.TakeRequests();
            await history.RunAloneAsync(Workloads.Main[slow](history.Steps, history.Names));
            var requests = cluster.Storage.TakeRequests().Count(MayHold);
            foreach (var other in random.GetItems(kinds, 4))
                await RunPairAsync(cluster, history, slow, other, MayHold, random.Next(requests));

            bool MayHold(StorageRequest request) => request.IsOfDatasets && request.IsChange != holdsReads;
        }
    }

    [Theory]
    [MemberData(nameof(Pairs))]
    [Trait("Tier", "Long")]
    public async Task Workload_WithEachChangeLate_EndsAsTheModelAllows(string slow, string other)
    {
        await using var cluster = await TestCluster.StartAsync(TestTier.Seed(1), hosts: 2);
        var history = await History.StartAsync(cluster, $"Seed {TestTier.Seed(1)}");
        var skipped = 0;

        while (await RunPairAsync(cluster, history, slow, other, MayHold, skipped)) skipped++;

        Assert.NotEqual(0, skipped);

        static bool MayHold(StorageRequest request) => request.IsOfDatasets && (request.IsChange || s_isExhaustive);
    }

    // Returns false if the slow workload has ended without such a request.
    private static async Task<bool> RunPairAsync(
        TestCluster cluster, History history, string slow, string other, Func<StorageRequest, bool> mayHold, int skipped)
    {
        await history.ResetAsync();
        using var held = cluster.Storage.Hold(mayHold, skipped);
        var first = history.RunAsync(Workloads.Main[slow](history.Steps, history.Names));
        var isHeld = await Task.WhenAny(held.Sent, first) == held.Sent;
        if (isHeld) history.Note($"'{slow}' waits for {await held.Sent}, while '{other}' runs");
        else held.Release();
        var second = history.RunAsync(Workloads.Main[other](history.Steps, history.Names));
        if (!await cluster.TrySkipWaitsAsync(second)) await cluster.TrySkipWaitsAsync(second);
        held.Release();
        await cluster.SkipWaitsAsync(Task.WhenAll(first, second));
        await history.CheckAsync();
        return isHeld;
    }
}
