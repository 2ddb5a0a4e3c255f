using Pipeline.Batch;
using Pipeline.Sql;
using Pipeline.Tests.InProcess;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Commits;

/// <summary>Up to three sessions work on the same few names, while storage has faults, hosts are killed and days pass.</summary>
public sealed class RandomHistoryTests
{
    private const int RoundsPerReset = 6;

    public static TheoryData<int> Seeds => TestTier.Seeds(8, gate: 1);

    public static TheoryData<int> ContentionSeeds => TestTier.Seeds(2, gate: 1);

    [Fact]
    public void Workloads_Together_HaveAStepForEveryHandler()
    {
        using var lake = new TemporaryFolder();
        var steps = Workloads.All.SelectMany(make => make(new Steps(lake.Path), new Names("a", "b", "c", "v", "m")).AllSteps)
            .Where(step => step is not (RequestStep or BlobStep) && TransactionStatement.Parse(step.Sql) is null);
        var handlers = typeof(StatementHandler).Assembly.GetTypes()
            .Where(type => type.IsSubclassOf(typeof(StatementHandler)) && !type.IsAbstract);

        Assert.Empty(handlers.Except(steps.Select(step => StatementHandler.For(StatementParser.Classify(step.Sql)).GetType())));
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Workloads_Alone_Succeed()
    {
        await using var cluster = await TestCluster.StartAsync(seed: 1, hosts: 2);
        var history = await History.StartAsync(cluster, "Alone");
        foreach (var make in Workloads.All)
        {
            await history.ResetAsync();
            await history.RunAloneAsync(new Workload(Steps.DefineView(history.Names.View, history.Names.B)));
            await history.RunAloneAsync(make(history.Steps, history.Names));
            await history.CheckAsync();
        }
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    [Trait("Tier", "Full")]
    public async Task Sessions_UnderFaults_SeeWhatTheModelAllows(int number)
    {
        var seed = TestTier.DailySeed() + number;
        await using var cluster = await TestCluster.StartAsync(seed);
        var history = await History.StartAsync(cluster, $"Seed {seed}");
        var random = new Random(seed);
        for (var round = 0; round < TestTier.Count(gate: 12, inLongRun: 36); round++)
        {
            if (round % RoundsPerReset == 0) await history.ResetAsync();
            await RunRoundAsync(cluster, history, random, () => Draw(history, random));
            await history.CheckAsync();
            // Whatever has happened, no name may be stuck.
            await history.RunAloneAsync(Draw(history, random));
            if (random.Next(RoundsPerReset * 2) == 0) await history.EraseAsync();
            if (random.Next(RoundsPerReset) == 0)
            {
                var days = random.Next(1, 10);
                history.Note($"{days} days pass");
                await cluster.PassDaysAsync(days);
            }
        }
    }

    [Theory]
    [MemberData(nameof(Seeds))]
    [Trait("Tier", "Full")]
    public async Task Deliveries_UnderFaults_CountOnce_AndAreReadFromTheGrantOn(int number)
    {
        var seed = TestTier.Seed(0) + number;
        await using var cluster = await TestCluster.StartAsync(seed, hosts: 2);
        var history = await History.StartAsync(cluster, $"Seed {seed}");
        var random = new Random(seed);
        var deliveries = new Deliveries(cluster, history, random);
        await history.ResetAsync();
        await deliveries.StartAsync();
        var rounds = TestTier.Count(gate: 8, inLongRun: 20);
        for (var round = 0; round < rounds; round++)
        {
            if (round == rounds / 2) await deliveries.GrantAsync();
            await RunRoundAsync(cluster, history, random, deliveries.Draw);
            await history.CheckAsync();
            await history.RunAloneAsync(deliveries.Draw());
            await history.CheckAsync();
            await deliveries.CheckAsync();
        }
    }

    [Theory]
    [MemberData(nameof(ContentionSeeds))]
    [Trait("Tier", "Long")]
    public async Task Transactions_ThatContendWhileACommitIsLate_SeeWhatTheModelAllows(int number)
    {
        var seed = TestTier.Seed(0) + number;
        await using var cluster = await TestCluster.StartAsync(seed, hosts: 2);
        var history = await History.StartAsync(cluster, $"Seed {seed}");
        var contention = new Contention(history, new Random(seed));
        foreach (var late in Footprint.All)
        {
            await history.ResetAsync();
            foreach (var rival in Footprint.All.SelectMany(footprint => footprint.WithMirrorImage()))
            {
                var skipped = 0;
                while (await RunContendedRoundAsync(cluster, history, contention, (late, rival), skipped)) skipped++;
                Assert.NotEqual(0, skipped);
            }

            await history.CheckAsync();
        }
    }

    // Returns false if the late commit has ended without a write to hold.
    private static async Task<bool> RunContendedRoundAsync(
        TestCluster cluster, History history, Contention contention, (Footprint Late, Footprint Rival) pair, int skipped)
    {
        var commitLateAsync = await history.BeginAsync(contention.DrawWriter(pair.Late));
        var commitRivalAsync = await history.BeginAsync(contention.DrawWriter(pair.Rival));
        var reader = contention.DrawReader();

        using var held = new HeldCommit(cluster.Storage, skipped);
        var late = commitLateAsync();
        var isHeld = await Task.WhenAny(held.Sent, late) == held.Sent;
        if (isHeld) history.Note($"{await held.Sent} is late");
        else held.Release();
        var others = RunOthersAsync();
        await cluster.TrySkipWaitsAsync(Task.WhenAny(others, held.HasWaiter));
        held.Release();
        await cluster.SkipWaitsAsync(Task.WhenAll(late, others));
        await history.RunAloneAsync(new Workload(Steps.Select(history.Names.A, history.Names.B)));
        return isHeld;

        async Task RunOthersAsync()
        {
            await commitRivalAsync();
            await history.RunAsync(reader);
        }
    }

    private static async Task RunRoundAsync(TestCluster cluster, History history, Random random, Func<Workload> draw)
    {
        var workloads = Enumerable.Range(0, random.Next(2, 4)).Select(_ => draw()).ToList();
        var kills = random.Next(5) == 0;
        var fails = random.Next(4) == 0;
        cluster.Storage.Faults = new StorageFaults(Delayed: 0.05, Failed: fails ? 0.01 : 0, Repeated: 0.03);
        history.Note($"A round with {cluster.Storage.Faults}");

        using var held = cluster.Storage.Hold(request => request is { IsOfDatasets: true, IsChange: true }, skipped: random.Next(25));
        var sessions = workloads.ConvertAll(history.RunAsync);
        // If a fault stops the timer, its next run goes on.
        Task timer = random.Next(3) == 0 ? Task.WhenAny(cluster.CompleteCopiesAsync()) : Task.CompletedTask;
        var all = cluster.SkipWaitsAsync(Task.WhenAll([.. sessions, timer]));
        if (await Task.WhenAny(held.Sent, all) == held.Sent)
        {
            history.Note($"{await held.Sent} is late{(kills ? ", and the host is killed" : "")}");
            if (kills) await cluster.RestartAsync(await held.Sent);
            var running = sessions.FindAll(session => !session.IsCompleted);
            if (running.Count > 1) await cluster.TrySkipWaitsAsync(Task.WhenAny(running));
        }

        held.Release();
        await all;
    }

    private static Workload Draw(History history, Random random)
    {
        while (true)
        {
            string[] tables = [history.Names.A, history.Names.B, history.Names.C];
            random.Shuffle(tables);
            var names = history.Names with { A = tables[0], B = tables[1], C = tables[2] };
            var workload = Workloads.All[random.Next(Workloads.All.Count)](history.Steps, names);
            if (history.Fits(workload)) return workload with { Isolation = random.GetItems(Workloads.IsolationLevels, 1)[0] };
        }
    }
}
