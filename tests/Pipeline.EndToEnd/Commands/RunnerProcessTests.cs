using System.Text.Json;
using Pipeline.EndToEnd.Faults;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Commands;

/// <summary>Real programs on runners in processes of their own. The app allows no program, and has neither MPICH nor PyTorch.</summary>
public sealed class RunnerProcessTests : IAsyncLifetime
{
    private const string Function = """
        import os, sys, pipeline_client
        app = pipeline_client.connect()
        query = "select range % 2 as k, range as n from range(10)"
        def total(rows):
            return {"total": int(rows.n.sum()), "zone": os.environ["TZ"]}
        app.map_groups(query, by="k", function=total, into="totals", requires=["gpu"], python="python3")
        print(app.sql("from totals order by k").to_csv(index=False))
        """;

    private readonly TemporaryFolder _folder = new();
    private readonly CancellationTokenSource _timeout = new(TimeSpan.FromMinutes(10));
    private HostProcess _app = null!;
    private string _url = "";
    private string _key = "";
    private string _token = "";

    private string[] App => ["--url", _url, "--key", _key];

    public async ValueTask InitializeAsync()
    {
        var ports = new Dictionary<string, string> { ["Pipeline__EventHubs__Port"] = "0", ["Pipeline__EventHubs__KafkaPort"] = "0" };
        _app = HostProcess.Start(HostProcess.Command("Pipeline.Embedded", "serve", "--port", "0"), _folder.Path, ports);
        _url = (await _app.HearAsync("Serving ", _timeout.Token)).Split(" at ")[^1].Split(' ')[0];
        _key = JsonElement.Parse(await File.ReadAllTextAsync(_folder[".pipeline", "keys.json"])).GetProperty("function").GetString()!;
        await using var add = HostProcess.Start(
            HostProcess.Command("Pipeline.Embedded", "pools", "add", "lab", "--label", "gpu", "--lease", "20s", "--quiet"), _folder.Path);
        Assert.True(await add.Ended == 0, add.Said);
        _token = add.Said.Trim();
    }

    public async ValueTask DisposeAsync()
    {
        await _app.DisposeAsync();
        _timeout.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task Mpi_AcrossTwoRunners_ResumesFromItsCheckpoint_WhenOneIsKilled()
    {
        using var programs = await NativePrograms.BuildAsync();
        var expected = await programs.ExpectedRodAsync("12", "50");
        await using var one = StartRunner(programs, "one");
        await using var two = StartRunner(programs, "two");
        await using var exec = programs.Start(["exec", .. App, "--requires", "gpu", "--ranks", "3", "--mpi", "--hosts", "2",
            "--checkpoint", "state", "--artifact", "rod.csv", "--", "./heat", "12", "50", "603"]);
        await exec.HearAsync("Saved the checkpoint.", _timeout.Token);

        await two.KillAsync();
        await exec.HearAsync("waiting for enough free runners with the labels gpu", _timeout.Token);
        await using var three = StartRunner(programs, "three");

        Assert.True(await exec.Ended.WaitAsync(_timeout.Token) == 0, exec.Said);
        Assert.Contains("rank 2 resumes at step 10", exec.Said, StringComparison.Ordinal);
        Assert.Equal(expected, await File.ReadAllTextAsync(programs["rod.csv"]));
        await one.SignalAsync("TERM");
        Assert.Equal(0, await one.Ended);
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Mpi_AcrossTwoRunners_ReturnsItsCheckpointToTheSamePaths_AfterARetry()
    {
        using var programs = await NativePrograms.BuildAsync();
        await using var one = StartRunner(programs, "one");
        await using var two = StartRunner(programs, "two");
        // After the retry, rank 1 rewrites its file, of which the other host has the older copy.
        var script = "if [ -f st/r0 ] && [ -f st/r1 ]; then [ $PMI_RANK = 0 ] || echo new > st/r1; exit 0; fi; "
            // An open file holds the checkpoint back until both ranks have written.
            + $"exec 3> st/r$PMI_RANK; echo old >&3; touch {_folder["w"]}$PMI_RANK; "
            + $"until [ -e {_folder["w0"]} ] && [ -e {_folder["w1"]} ]; do sleep 0.1; done; exec 3>&-; "
            + $"while [ ! -e {_folder["fail"]} ]; do sleep 0.1; done; [ $PMI_RANK = 0 ]";
        await using var exec = programs.Start(["exec", .. App, "--requires", "gpu", "--ranks", "2", "--mpi", "--hosts", "2",
            "--checkpoint", "st", "--", "sh", "-c", script]);
        await exec.HearAsync("Saved the checkpoint.", _timeout.Token);

        await File.WriteAllTextAsync(_folder["fail"], "");

        Assert.True(await exec.Ended.WaitAsync(_timeout.Token) == 0, exec.Said);
        Assert.Contains("Restored the checkpoint.", exec.Said, StringComparison.Ordinal);
        Assert.False(Directory.Exists(programs["task-0"]), exec.Said);
        Assert.Equal("old\nnew\n", await File.ReadAllTextAsync(programs["st/r0"]) + await File.ReadAllTextAsync(programs["st/r1"]));
    }

    [Theory]
    [InlineData("1")]
    [LongData("2")]
    public async Task Torch_OnRunners_TrainsAModel(string hosts)
    {
        using var programs = await NativePrograms.BuildAsync();
        await using var one = StartRunner(programs, "one");
        await using var two = StartRunner(programs, "two");

        var said = await programs.PipelineAsync(["exec", .. App, "--requires", "gpu", "--ranks", "2", "--torch", "--hosts", hosts,
            "--onnx", "model.onnx", "--into", "line", "--features", "a,b", "--", "python", "train.py", "--epochs", "2"]);

        Assert.Contains("epoch 2 on 2 ranks", said, StringComparison.Ordinal);
        Assert.Contains("line", await programs.PipelineAsync(["models", .. App]), StringComparison.Ordinal);
    }

    [Fact]
    public async Task PythonFunction_ThatRequiresALabel_RunsOnTheRunner()
    {
        var python = Environment.GetEnvironmentVariable("PIPELINE_TEST_PYTHON");
        Requires.That(python is not null, "This test needs the Python of .ci/tools.txt; name it in PIPELINE_TEST_PYTHON.");
        var variables = new Dictionary<string, string>
        {
            ["PATH"] = Path.GetDirectoryName(python) + Path.PathSeparator + Environment.GetEnvironmentVariable("PATH"),
            ["TZ"] = "Pacific/Fiji",
            ["PIPELINE_RUNNER_TOKEN"] = _token,
        };
        await using var runner =
            HostProcess.Start(HostProcess.Command("Pipeline.Embedded", "runner", "--url", _url), _folder.Path, variables);

        await using var script = HostProcess.Start([python!, "-B", "-c", Function], _folder.Path, new Dictionary<string, string>
        {
            ["PYTHONPATH"] = Path.Combine(Repository.Root, "functions", "python", "src"),
            ["PIPELINE_URL"] = _url,
            ["PIPELINE_KEY"] = _key,
        });

        Assert.True(await script.Ended.WaitAsync(_timeout.Token) == 0, script.Said);
        Assert.Contains("0,20,Pacific/Fiji\n1,25,Pacific/Fiji", script.Said.ReplaceLineEndings("\n"), StringComparison.Ordinal);
    }

    private HostProcess StartRunner(NativePrograms programs, string name) =>
        programs.Start("runner", "--url", _url, "--token", _token, "--name", name, "--advertise", "127.0.0.1");
}
