using System.Globalization;
using Pipeline.Batch;

namespace Pipeline.EndToEnd.Faults;

/// <summary>Batch jobs of the real executable, killed at random moments: every job ends with DuckDB's own answer.</summary>
public sealed class BatchCrashTests(ITestOutputHelper output) : IDisposable
{
    private const int AllKills = 22;
    private const string ByShop = "select shop, count(*) as n, sum(price) as total, count(distinct price) as prices from sales group by shop order by shop";
    private const string ByShopOfSomeFiles = "select shop, count(*) as n, sum(price) as total, count(distinct price) as prices from sales where file < 3 group by shop order by shop";
    private const string Dearest = "select id, price from sales where file < 3 order by price desc, id limit 100";
    private const string Copied = "select id, shop, price from sales where file = 4";

    // Where the hosts die, one after the other and then from the start again; null: while the host starts.
    private static readonly string?[] s_places = [nameof(BatchActivities.RunStageTask), null, nameof(BatchActivities.RunMergeTask), nameof(BatchActivities.RunFinalTask)];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("pipeline-crash-");
    private readonly SalesSpecs _sales = new();
    private string _byShop = ByShop;

    public void Dispose()
    {
        _sales.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public Task Jobs_HostKilledAgainAndAgain_GiveDuckDbsOwnAnswersAndRepeatNoCommittedTask() => CrashAsync(overBlobs: false);

    [Fact]
    [Trait("Tier", "Long")]
    public Task Jobs_HostKilledOverBlobs_GiveDuckDbsOwnAnswersAndRepeatNoCommittedTask() => CrashAsync(overBlobs: true);

    private async Task CrashAsync(bool overBlobs)
    {
        Assert.SkipWhen(TestPlatform.IsWine, "Wine asks another process for each status of a file, which makes these shuffles too slow.");
        var random = new Random(Seeds.Next(output, overBlobs ? 1 : 0));
        var kills = Kills.Of(AllKills);
        // More tasks than one orchestration looks after, but in one case only: it does not matter to them where their data is.
        _byShop = overBlobs ? ByShopOfSomeFiles : ByShop;
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(8));
        var (root, scratch) = (_folder.CreateSubdirectory("root").FullName, _folder.CreateSubdirectory("scratch").FullName);
        await using var store = await HostStore.OpenAsync(overBlobs, root);
        await using (var first = ServedHost.Start(root, store))
        {
            using var http = await first.ConnectAsync(root, limit.Token);
            await _sales.UploadAsync(http, limit.Token);
        }

        IReadOnlySet<CommittedActivity> committed = new HashSet<CommittedActivity>();
        var jobs = new JobRounds(Jobs);
        for (var life = 0; life < kills; life++)
        {
            await using var host = ServedHost.Start(root, store);
            await jobs.LiveAndDieAsync(host, root, s_places[life % s_places.Length], random, limit.Token);
            AssertNoneBeganAgain(host, committed);
            committed = CommittedActivities.Read(root, scratch);
        }

        await using var last = ServedHost.Start(root, store);
        using (var http = await last.ConnectAsync(root, limit.Token))
        {
            await jobs.SubmitAsync(http, limit.Token);
            for (var i = 0; i <= jobs.Round; i++)
            {
                Assert.Equal(_sales.Answer(_byShop), await http.RowsAsync($"job-by-shop-{i}", limit.Token));

                // A task that a kill kept from telling what it had done is found done, and counts like any other.
                Assert.Equal(overBlobs ? SalesSpecs.Rows * 3 / 10 : SalesSpecs.Rows, (await http.EndAsync($"job-by-shop-{i}", limit.Token)).Output!.Statistics["rowsRead"]);
                Assert.Equal(_sales.Answer(Dearest), await http.RowsAsync($"job-dearest-{i}", limit.Token));
                Assert.Equal(_sales.Answer($"select count(*) as n from ({Copied})"), [Figure((await http.EndAsync($"job-copied-{i}", limit.Token)).Output!.Rows)]);
            }
        }

        await last.Process.KillAsync();
        AssertNoneBeganAgain(last, committed);
        var all = CommittedActivities.Read(root, scratch);
        // Each task once, in the last life too. Of the jobs only: the upload of the copies is noticed whenever it is.
        Assert.Equal(all.Count(OfAJob) - committed.Count(OfAJob), last.Begun().Count(begun => IsAJob(begun.Instance)));

        // The kills came while there was work, or this test would show nothing.
        Assert.InRange(committed.Count(OfAJob), kills, all.Count(OfAJob) - 1);
        output.WriteLine($"{kills} kills in {jobs.Round + 1} rounds of jobs; {committed.Count(OfAJob)} of {all.Count(OfAJob)} tasks were committed at the last of them.");

        await using var reader = ServedHost.Start(root, store);
        using var asking = await reader.ConnectAsync(root, limit.Token);
        var copyCheck = $$"""{ "kind": "batch", "name": "check", "tables": { "copies": "copies-{{jobs.Round}}" }, "query": "select count(*) as n, count(distinct id) as ids, sum(price) as total from copies" }""";
        await asking.EnsureSubmittedAsync("check", copyCheck, limit.Token);
        Assert.Equal(_sales.Answer($"select count(*) as n, count(distinct id) as ids, sum(price) as total from ({Copied})"), await asking.RowsAsync("check", limit.Token));
    }

    private static void AssertNoneBeganAgain(ServedHost host, IReadOnlySet<CommittedActivity> committed) =>
        Assert.Empty(host.Begun().Intersect(committed.Select(activity => (activity.Instance, activity.TaskId))));

    private static bool OfAJob(CommittedActivity activity) => IsAJob(activity.Instance);

    private static bool IsAJob(string instance) => instance.StartsWith("job-", StringComparison.Ordinal);

    // A slow test sees a fast host end all jobs before their time; then there is another round of them.
    private IEnumerable<(string Id, string Spec)> Jobs(int round) =>
    [
        ($"job-by-shop-{round}", SalesSpecs.Spec(_byShop)),
        ($"job-dearest-{round}", SalesSpecs.Spec(Dearest)),
        ($"job-copied-{round}", SalesSpecs.Spec(Copied, $$""", "output": { "dataset": "copies-{{round}}", "partitionBy": ["shop"] } """)),
    ];

    private static string Figure(long value) => value.ToString(CultureInfo.InvariantCulture);
}
