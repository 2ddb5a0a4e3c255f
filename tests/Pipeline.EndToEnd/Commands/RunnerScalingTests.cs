using System.Globalization;
using System.Text.Json;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;
using Pipeline.EndToEnd.Cluster;
using Pipeline.EndToEnd.Faults;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Jobs;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Commands;

/// <summary>
/// The scaling rule of the Container Apps job, with a stand-in for KEDA that starts and kills real runners. The app is on Azurite, and
/// takes itself for one on Azure, so its idle runners wait for their doorbell.
/// </summary>
[Trait("Tier", "Long")]
public sealed class RunnerScalingTests
{
    private const int MaxRunners = 3;

    private static readonly JsonElement s_job = JsonElement.Parse(File.ReadAllText(Path.Combine(Repository.Root, "infra/runner/job.json")));

    [Fact]
    public async Task Job_ScalesFromZero_ReplacesAKilledRunner_AndReturnsToZero()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "The program is a shell script.");
        await NodeTools.InstallAsync();
        using var folder = new TemporaryFolder();
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(10));
        await using var account = await AzuriteAccount.StartAsync(NodeTools.Folder, timeout.Token);
        await using var app = new MemberProcess(folder["app"], new Dictionary<string, string>
        {
            ["AzureWebJobsStorage"] = account.ConnectionString,
            ["WEBSITE_SITE_NAME"] = "scaled",
            ["AzureFunctionsJobHost__extensions__durableTask__storageProvider__partitionCount"] = "1",
        }, "--role", "tasks");
        await app.StartAsync(timeout.Token);
        using var added = await app.Http.PostAsync("api/pools/azure", new StringContent("""{ "labels": ["gpu"], "lease": "20s" }"""));
        var token = JsonElement.Parse(await added.Content.ReadAsStringAsync()).GetProperty("token").GetString()!;
        await using var scaler = new Scaler(new BlobServiceClient(account.ConnectionString), app.Http.BaseAddress!, token, folder.Path);
        await scaler.PollAsync();
        Assert.Empty(scaler.Started);

        // A second task gets a second runner, although the first one's task is no longer waiting.
        await SubmitAsync("one", 1);
        await scaler.UntilAsync(() => Runs() == 1);
        Assert.Single(scaler.Started);
        await SubmitAsync("two", 1);
        await scaler.UntilAsync(() => Runs() == 2);
        Assert.Equal(2, scaler.Started.Count);
        await SubmitAsync("many", 5);
        await scaler.UntilAsync(() => Runs() == MaxRunners);
        Assert.Equal(MaxRunners, scaler.Started.Count);

        await scaler.Started[0].KillAsync();
        await scaler.UntilAsync(() => Runs() > MaxRunners);
        await File.WriteAllTextAsync(folder["go"], "");
        foreach (var id in (string[])["one", "two", "many"])
        {
            var job = await Poll.UntilAsync(
                () => app.Http.FindAsync(id, timeout.Token), found => found?.Status is JobStatus.Completed or JobStatus.Failed,
                new PollOptions { Step = scaler.PollAsync, Details = scaler.Logs });
            Assert.True(job!.Status == JobStatus.Completed, job.Error?.Message);
        }

        // The runner that has repeated the task is idle now. It would poll only after four minutes, and exits after one.
        var before = scaler.Started.Count;
        await SubmitAsync("rung", 1);
        await Poll.ValueAsync(Runs, runs => runs == 9);
        await scaler.UntilAsync(() => scaler.Running == 0);
        Assert.Equal(before, scaler.Started.Count);
        Assert.DoesNotContain("Cannot reach", scaler.Logs(), StringComparison.Ordinal);

        int Runs() => File.Exists(folder["runs"]) ? File.ReadAllLines(folder["runs"]).Length : 0;

        Task SubmitAsync(string id, int tasks) => app.Http.EnsureSubmittedAsync(id, $$"""
            { "kind": "command", "name": "scaled", "requires": ["gpu"], "each": { "count": {{tasks}} },
              "command": ["sh", "-c", "echo >> {{folder["runs"]}}; until [ -e {{folder["go"]}} ]; do sleep 0.2; done"] }
            """, timeout.Token);
    }

    // KEDA's azure-blob scaler appends the delimiter to the prefix, and counts the blobs of one hierarchical listing. For a job, its
    // default strategy then starts as many executions as that count asks for, up to the maximum, less those that are running.
    private sealed class Scaler(BlobServiceClient account, Uri app, string token, string folder) : IAsyncDisposable
    {
        public List<HostProcess> Started { get; } = [];

        public int Running => Started.Count(runner => !runner.Ended.IsCompleted);

        public string Logs() => string.Join("---\n", Started.Select(runner => runner.Said));

        public Task UntilAsync(Func<bool> condition) =>
            Poll.ValueAsync(condition, holds => holds, new PollOptions { Step = PollAsync, Details = Logs });

        public async Task PollAsync()
        {
            // The templates create the container.
            var container = account.GetBlobContainerClient(Rule("blobContainerName"));
            await container.CreateIfNotExistsAsync();
            var prefix = Rule("blobPrefix").Replace("POOL", "azure", StringComparison.Ordinal) + Rule("blobDelimiter");
            var length = await container.GetBlobsByHierarchyAsync(BlobTraits.None, BlobStates.None, Rule("blobDelimiter"), prefix, default)
                .CountAsync(item => item.IsBlob);
            var wanted = Math.Min(MaxRunners, Math.Ceiling(length / double.Parse(Rule("blobCount"), CultureInfo.InvariantCulture)));
            var arguments = s_job.GetProperty("arguments").EnumerateArray().Select(argument => argument.GetString()!);
            var variables = new Dictionary<string, string> { ["PIPELINE_URL"] = $"{app}", ["PIPELINE_RUNNER_TOKEN"] = token };
            while (Running < wanted)
                Started.Add(HostProcess.Start(HostProcess.Command("Pipeline.Embedded", [.. arguments]), folder, variables));
        }

        public async ValueTask DisposeAsync()
        {
            foreach (var runner in Started)
                await runner.DisposeAsync();
        }

        private static string Rule(string name) => s_job.GetProperty("rule").GetProperty(name).GetString()!;
    }
}
