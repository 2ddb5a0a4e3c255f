using System.Text;
using Pipeline.Storage;

namespace Pipeline.Tests.Grid.Auditing;

/// <summary>
/// Some hosts earn trust, and then return the same wrong results until they are banned. However the job replicates, and although its tasks
/// run twice or lose requests, its result and its table end with each right row once, and each row names the hosts that returned it.
/// </summary>
[Trait("Tier", "Full")]
public sealed class AuditPropertyTests(ITestOutputHelper log)
{
    private const int Units = 40;
    private const int Liars = 2;
    private const int Hosts = 12;

    private static readonly string[] s_replications =
    [
        """ "minQuorum": 1 """, """ "minQuorum": 2 """, """ "adaptive": { "after": 1, "spotCheck": 0.2 } """,
    ];

    public static TheoryData<int> Seeds => TestTier.Seeds(60, gate: 6);

    [Theory]
    [MemberData(nameof(Seeds))]
    public async Task Job_WhoseLiarsAreBannedWhileItRuns_EndsWithTheRightRowsAndTheirHosts(int seed)
    {
        var random = new Random(seed);
        await using var hub = new GridHub(
            new Dictionary<string, string?>
            {
                ["PipelineGridShards"] = $"{random.Next(1, 3)}",
                ["PipelineGridUnitsPerFile"] = $"{random.Next(4, 40)}",
            },
            runs: random.Next(1, 3));
        var (round, bannedAt, returned) = (0, random.Next(3, 6), new HashSet<(string Host, int Unit, long Value)>());
        hub.WhileWaiting = async () =>
        {
            Assert.True(++round < 500, hub.Shown!.Progress.Note);
            for (var liar = 0; liar < Liars && round == bannedAt; liar++) await BanAsync(hub, LiarOf(liar), asAccount: random.Next(2) == 0);
            // The last unit stays open until the ban.
            var hosts = Enumerable.Range(0, Hosts)
                .Where(host => IsLiar(host) ? round < bannedAt : round >= bannedAt || random.Next(6) == 0);
            foreach (var host in hosts.OrderBy(host => !IsLiar(host)).ToList())
                await hub.WorkAsync(GridRuns.Host(host), unit => Compute(host, unit), tasks: 2);
        };
        hub.BeforeTask = run => InterruptAsync(hub, run, afterWrites: random.Next(12));

        var output = await hub.RunAsync(
            Units, $$""", "output": "squares", "seed": {{seed}}, "maxTotalResults": 40, {{s_replications[seed % 3]}}""");

        log.WriteLine($"{output.Statistics["unitsRecomputed"]} units were computed again.");
        var expected = Enumerable.Range(0, Units).Select(unit => $"u{unit},{unit * unit}").Order().ToList();
        var table = await ReadTableAsync(hub);
        Assert.Equal(expected, (await hub.RowsAsync(output)).Select(row => string.Join(',', row.Split(',')[..2])).Order());
        Assert.Equal(expected, table.Select(row => $"u{row.Unit},{row.Value}").Order());
        Assert.Equal((Units, Units), (output.Rows, output.Statistics["unitsDone"]));
        Assert.All(table, row => Assert.All(row.Hosts, host => Assert.Contains((host, row.Unit, row.Value), returned)));
        Assert.All(table, row => Assert.Contains(row.Hosts, host => !IsLiar(int.Parse(host[4..], null))));

        byte[]? Compute(int host, int unit)
        {
            if (unit == Units - 1 && round < bannedAt) return null;
            var value = (unit * unit) + (IsLiar(host) && round > 1 ? 1 : 0);
            returned.Add(($"host{host}", unit, value));
            return Encoding.ASCII.GetBytes($"{value}");
        }
    }

    [Fact]
    public async Task Job_WhoseReliableHostIsCaughtByASpotCheck_ComputesAgainWhatItDecidedAlone()
    {
        await using var hub = new GridHub();
        var results = 0;
        hub.WhileWaiting = async () =>
        {
            await hub.WorkAsync(GridRuns.Host(0), unit => SquareApplication.Answer(++results <= 10 ? unit : unit + 1), tasks: 10);
            foreach (var host in new[] { 1, 2 }) await hub.WorkAsync(GridRuns.Host(host), SquareApplication.Answer, results > 10 ? 3 : 10);
        };

        var output = await hub.RunAsync(units: 70, """, "output": "squares", "adaptive": true, "seed": 1""");

        Assert.InRange(output.Statistics["unitsRecomputed"], 1, 70);
        Assert.Equal(
            Enumerable.Range(0, 70).Select(unit => (long)unit * unit), (await ReadTableAsync(hub)).Select(row => row.Value).Order());
    }

    // With two shards, these two hosts are in the same one, and can form a quorum.
    private static int LiarOf(int number) => 2 * number;

    private static bool IsLiar(int host) => host % 2 == 0 && host < LiarOf(Liars);

    private static Task BanAsync(GridHub hub, int host, bool asAccount) => asAccount
        ? hub.Scheduler.BanVolunteerAsync($"volunteer{host}", banned: true, default)
        : hub.Scheduler.BanHostAsync($"host{host}", banned: true, default);

    // An attempt of the task that ends at one of its writes.
    private static async Task InterruptAsync(GridHub hub, Func<Task> run, int afterWrites)
    {
        if (hub.Shown?.Progress.Stage != "compute") return;
        hub.Client.Before = call => call.IsChange && Interlocked.Decrement(ref afterWrites) < 0
            ? throw new IOException("The connection broke.") : Task.CompletedTask;
        await run().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        hub.Client.Before = _ => Task.CompletedTask;
    }

    private static async Task<List<(int Unit, long Value, string[] Hosts)>> ReadTableAsync(GridHub hub)
    {
        var table = await hub.Service<DatasetCatalog>().FindAsync("squares", default);
        var files = new SubjectFiles(hub.Store, hub.Service<FooterReader>(), hub.Service<ParquetFetcher>(), TimeProvider.System);
        var (schema, rows) = (table.Table("t"), new List<(int, long, string[])>());
        foreach (var file in await hub.Service<DatasetCatalog>().LoadAsync(table.Files, default))
        {
            await files.ReadAsync(file, schema, schema.Columns, "select unit[2:]::int, square, grid_hosts from t", reader =>
            {
                while (reader.Read()) rows.Add((reader.GetInt32(0), reader.GetInt64(1), reader.GetString(2).Split(',')));
                return true;
            }, default);
        }

        return rows;
    }
}
