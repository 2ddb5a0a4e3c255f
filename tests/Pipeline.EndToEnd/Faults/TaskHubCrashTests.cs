using System.Globalization;
using System.Text.Json;

namespace Pipeline.EndToEnd.Faults;

/// <summary>Whatever the task hub has committed survives the death of its process at any moment, and is not done again.</summary>
public sealed class TaskHubCrashTests(ITestOutputHelper output) : IDisposable
{
    private const int AllKills = 24;

    // The last of four lives runs more activities than the fan-outs have, and the others start only after a commit. With fewer
    // lives, every kill can come before the first commit.
    private const int MinKills = 4;

    private static readonly string[] s_trees = ["tree-a", "tree-b"];

    private static readonly int s_activities = (CrashWorkload.ActivitiesOfATree * s_trees.Length) + CrashWorkload.Rounds;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("pipeline-crash-");

    [Fact]
    public async Task Host_KilledAgainAndAgain_EndsWithExactResultsAndRepeatsNoCommittedActivity()
    {
        var random = new Random(Seeds.Next(output));
        var kills = Math.Max(MinKills, Kills.Of(AllKills));
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(5));
        var (root, journal) = (_folder.CreateSubdirectory("root").FullName, Path.Combine(_folder.FullName, "journal"));
        var scratch = _folder.CreateSubdirectory("scratch").FullName;
        var committedBy = new List<HashSet<string>>();

        for (var life = 0; life < kills; life++)
        {
            // Each life ends in its own share of the work: the fan-outs come first, then entities, timers and chains.
            var done = life == 0 ? 0 : committedBy[^1].Count;
            var until = s_activities * (life + random.NextDouble()) / kills;
            await using var host = Start(root, journal, life);
            await LiveAndDieAsync(host, life % 4 == 1 ? null : Math.Max(1, (int)until - done), random, limit.Token);
            committedBy.Add([.. CommittedActivities.Read(root, scratch).Select(activity => JsonSerializer.Deserialize<string>(activity.Input!)!)]);
        }

        await using (var host = Start(root, journal, kills))
        {
            using var http = await BeginAllAsync(host, limit.Token);
            await host.SendAsync("100000", limit.Token);
            foreach (var tree in s_trees)
            {
                Assert.Equal($"Completed {CrashWorkload.SumOfATree(tree)}", await http.GetStringAsync(new Uri($"end/{tree}", UriKind.Relative), limit.Token));
            }

            Assert.Equal($"Completed {CrashWorkload.SumOfRounds("rounds")}", await http.GetStringAsync(new Uri("end/rounds", UriKind.Relative), limit.Token));
        }

        var ran = CrashJournal.Read(journal);
        Assert.All(committedBy.Index(), committed =>
            Assert.DoesNotContain(ran, run => run.Life > committed.Index && committed.Item.Contains(run.Label)));
        Assert.Equal(s_activities, ran.Select(run => run.Label).Distinct().Count());

        // The kills came while there was work, or this test would show nothing.
        Assert.True(committedBy[^1].Count < s_activities, "The work was done before the last kill.");
        Assert.True(committedBy[^1].Count > kills, "Nothing was committed between the kills.");
        output.WriteLine(string.Create(CultureInfo.InvariantCulture,
            $"{kills} kills, {ran.Count} activities run, {ran.Count - ran.Select(run => run.Label).Distinct().Count()} of them again because they were not committed."));
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private static HostProcess Start(string root, string journal, int life) =>
        HostProcess.Start(
            HostProcess.Command("Pipeline.EndToEnd", CrashHost.Verb, root, journal, life.ToString(CultureInfo.InvariantCulture)),
            Path.GetDirectoryName(root)!);

    // A life without activities ends while the host starts and takes up its work.
    private static async Task LiveAndDieAsync(HostProcess host, int? activities, Random random, CancellationToken cancellationToken)
    {
        if (activities is { } count)
        {
            using var http = await BeginAllAsync(host, cancellationToken);
            await host.SendAsync(count.ToString(CultureInfo.InvariantCulture), cancellationToken);
            for (var i = 0; i < count; i++)
            {
                await host.HearAsync("runs ", cancellationToken);
            }
        }

        await Task.Delay(TimeSpan.FromMilliseconds(random.NextDouble() * (activities is null ? 1000 : 20)), cancellationToken);
        await host.KillAsync();
    }

    private static async Task<HttpClient> BeginAllAsync(HostProcess host, CancellationToken cancellationToken)
    {
        var http = new HttpClient { BaseAddress = new Uri(await host.HearAsync("ready ", cancellationToken)), Timeout = Timeout.InfiniteTimeSpan };
        foreach (var start in s_trees.Select(tree => $"begin/{nameof(CrashWorkload.Tree)}/{tree}").Append($"begin/{nameof(CrashWorkload.Round)}/rounds"))
        {
            using var answer = await http.PostAsync(new Uri(start, UriKind.Relative), content: null, cancellationToken);
            answer.EnsureSuccessStatusCode();
        }

        return http;
    }
}
