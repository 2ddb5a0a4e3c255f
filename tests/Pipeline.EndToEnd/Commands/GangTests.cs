using System.Globalization;
using System.Text.Json;
using Pipeline.EndToEnd.Cluster;
using Pipeline.EndToEnd.Faults;
using Pipeline.EndToEnd.Training;

namespace Pipeline.EndToEnd.Commands;

/// <summary>The samples under the real mpiexec and torchrun, on one machine and on two members.</summary>
public sealed class GangTests
{
    private const string Saved = "Saved the checkpoint.";

    [Fact]
    public async Task Mpi_AppKilledOnOneMachine_TakesItsRanksAlong_AndTheJobResumesFromTheCheckpoint()
    {
        using var programs = await NativePrograms.BuildAsync();
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(10));
        var expected = await programs.ExpectedRodAsync("12", "50");
        await using (var exec = programs.Start(
            "exec", "--ranks", "2", "--mpi", "--checkpoint", "state", "--artifact", "rod.csv", "--", "./heat", "12", "50", "601"))
        {
            await exec.HearAsync(Saved, timeout.Token);
            Assert.NotEqual(0, Sleeping("601"));
            await exec.KillAsync();
        }
        await Poll.UntilAsync(() => Task.FromResult(Sleeping("601")), count => count == 0);

        var id = (await programs.PipelineAsync("jobs", "--output", "csv")).Split('\n').Single(line => line.Contains(",command,"))
            .Split(',')[0];
        var log = await programs.PipelineAsync("logs", id, "--follow");
        await programs.PipelineAsync("result", id, "--files", ".");

        Assert.Contains("rank 1 resumes at step 10", log, StringComparison.Ordinal);
        Assert.Equal(expected, await File.ReadAllTextAsync(programs["rod.csv"], timeout.Token));
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Gangs_OnTwoMembers_SurviveAKilledOne_AndLabelsChooseMembers()
    {
        using var programs = await NativePrograms.BuildAsync();
        await using var cluster = await ThreeMembers.StartAsync(programs.Variables, labels: ["mpi", "mpi,gpu"]);
        string[] app = ["--url", cluster.Front.Http.BaseAddress!.ToString(), "--key",
            cluster.Front.Http.DefaultRequestHeaders.GetValues("x-functions-key").Single()];

        if (TestTier.IsLong) await AssertSurvivesAKilledMemberAsync(programs, cluster, app);

        var trained = await programs.PipelineAsync(["exec", .. app, "--ranks", "2", "--torch", "--hosts", "2", "--checkpoint", "state",
            "--onnx", "model.onnx", "--into", "line", "--features", "a,b", "--", "python", "train.py", "--epochs", "3"]);
        Assert.Contains("epoch 3 on 2 ranks", trained, StringComparison.Ordinal);
        using var answer =
            await cluster.Front.Http.PostAsync("api/models/line/predict", new StringContent("""{ "a": 2, "b": 1 }"""), cluster.Token);
        using var prediction = JsonDocument.Parse(await answer.Content.ReadAsStringAsync(cluster.Token));
        Assert.Equal(5, prediction.RootElement.GetProperty("predictions")[0].GetProperty("value").GetDouble(), 0.01);
        Assert.Contains(
            "model/model.onnx", await programs.PipelineAsync(["exec", .. app, "--model", "line", "--", "find"]), StringComparison.Ordinal);

        await AssertPlacedAsync(cluster);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Labels_OfAMember_PlaceByOffers()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The program is a Unix command.");
        var settings = new Dictionary<string, string> { ["PipelineCommandPrograms"] = "true" };
        await using var cluster = await ThreeMembers.StartAsync(settings, labels: ["mpi", "gpu"]);

        await cluster.Front.Http.EnsureSubmittedAsync("placed", """
            { "kind": "command", "name": "placed", "command": ["true"], "each": { "count": 4 }, "parallel": 4, "requires": ["gpu"] }
            """, cluster.Token);

        await cluster.CompletedAsync("placed");
        var instance = Assert.Single(await cluster.UntilAsync(() => InstancesAsync(cluster, "placed", "run/"), found => found.Count > 0));
        Assert.EndsWith($":{cluster.Workers[1].Process.Id}", instance, StringComparison.Ordinal);
        Assert.Contains(cluster.Workers, worker => worker.Output.Contains("'OfferTask'", StringComparison.Ordinal));
        Assert.DoesNotContain("'RunCommandTasks'", cluster.Workers[0].Output, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Torch_ARankThatRaises_FailsWithItsTraceback()
    {
        using var programs = await NativePrograms.BuildAsync();

        await using var exec = programs.Start("exec", "--ranks", "2", "--torch", "--retries", "0", "--", "python", "-c", "dict()['rate']");

        Assert.NotEqual(0, await exec.Ended);
        var error = exec.Said[exec.Said.LastIndexOf("The gang failed", StringComparison.Ordinal)..];
        Assert.Contains("KeyError", error, StringComparison.Ordinal);
        Assert.DoesNotContain("elastic", error, StringComparison.Ordinal);
    }

    private static async Task AssertSurvivesAKilledMemberAsync(NativePrograms programs, ThreeMembers cluster, string[] app)
    {
        var expected = await programs.ExpectedRodAsync("12", "50");
        await using (var exec = programs.Start(["exec", .. app, "--ranks", "3", "--mpi", "--hosts", "2", "--require", "mpi",
            "--checkpoint", "state", "--artifact", "rod.csv", "--", "./heat", "12", "50", "602"]))
        {
            await exec.HearAsync(Saved, cluster.Token);
            await cluster.Workers[1].Process.KillAsync();
            await cluster.Workers[1].StartAsync(cluster.Token);
            Assert.True(await exec.Ended.WaitAsync(cluster.Token) == 0, exec.Said);
            Assert.Contains("rank 2 resumes at step 10", exec.Said, StringComparison.Ordinal);
        }
        Assert.Equal(expected, await File.ReadAllTextAsync(programs["rod.csv"], cluster.Token));
        Assert.Equal(0, Sleeping("602"));
    }

    private static async Task AssertPlacedAsync(ThreeMembers cluster)
    {
        const string Array =
            """{ "kind": "command", "name": "placed", "command": ["true"], "each": { "count": 3 }, "requires": ["gpu"] }""";
        if (TestTier.IsLong) await ClusterWorkload.UploadAsync(cluster);
        var training = Shapes.Spec(epochs: 1)
            .Replace("\"name\": \"shapes\"", "\"name\": \"shapes\", \"requires\": [\"gpu\"]", StringComparison.Ordinal);
        var jobs = new[] { ("array", Array, "run/"), ("training", training, "round") };
        foreach (var (id, spec, task) in jobs.Take(TestTier.Count(gate: 1, inLongRun: jobs.Length)))
        {
            using var refused = await cluster.Front.Http.PostAsync(
                "api/jobs", new StringContent(spec.Replace("gpu", "tpu", StringComparison.Ordinal)), cluster.Token);
            Assert.Contains("No member that runs tasks has the labels tpu", await refused.Content.ReadAsStringAsync(cluster.Token),
                StringComparison.Ordinal);
            await cluster.Front.Http.EnsureSubmittedAsync(id, spec, cluster.Token);
            await cluster.CompletedAsync(id);
            var instances = await cluster.UntilAsync(() => InstancesAsync(cluster, id, task), found => found.Count > 0);
            Assert.EndsWith(string.Create(CultureInfo.InvariantCulture, $":{cluster.Workers[1].Process.Id}"), Assert.Single(instances),
                StringComparison.Ordinal);
        }
    }

    private static async Task<HashSet<string>> InstancesAsync(ThreeMembers cluster, string id, string task)
    {
        using var log = JsonDocument.Parse(await cluster.Front.Http.GetStringAsync($"api/jobs/{id}/logs", cluster.Token));
        return [.. log.RootElement.GetProperty("entries").EnumerateArray()
            .Where(entry => entry.TryGetProperty("task", out var name) && name.ToString().StartsWith(task, StringComparison.Ordinal))
            .Select(entry => entry.GetProperty("instance").ToString())];
    }

    // The ranks of the heat sample that have this pause.
    private static int Sleeping(string pause) => Directory.GetDirectories("/proc").Count(process =>
    {
        try
        {
            return File.ReadAllText($"{process}/cmdline") == $"./heat\012\050\0{pause}\0";
        }
        catch (IOException)
        {
            return false;
        }
    });
}
