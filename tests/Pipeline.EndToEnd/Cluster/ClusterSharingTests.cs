using System.Text.Json;
using Pipeline.EndToEnd.Faults;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Jobs;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Cluster;

/// <summary>Other jobs beside an array job that asks for more slots than a cluster has.</summary>
[Trait("Tier", "Long")]
public sealed class ClusterSharingTests
{
    [Fact]
    public async Task Jobs_BesideProgramsThatHoldAllSlots_RunOrSayWhyNot_AndEveryTaskRunsOnce()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Its programs are those of Linux.");
        await NodeTools.InstallAsync();
        using var folder = new TemporaryFolder();
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(10));
        var ct = timeout.Token;
        await using var account = await AzuriteAccount.StartAsync(NodeTools.Folder, ct);
        var settings = new Dictionary<string, string>
        {
            ["AzureWebJobsStorage"] = account.ConnectionString,
            ["AzureFunctionsJobHost__extensions__durableTask__storageProvider__partitionCount"] = "2",
            ["PipelineCommandPrograms"] = "sh",
        };
        await using var one = new MemberProcess(folder["one"], settings, "--role", "tasks", "--slots", "2");
        await using var two = new MemberProcess(folder["two"], settings, "--role", "tasks", "--slots", "2");
        await Task.WhenAll(one.StartAsync(ct), two.StartAsync(ct));

        await SubmitAsync("array", tasks: 8, running: 4);
        await SubmitAsync("second", tasks: 1, running: 1);
        await SubmitAsync("third", tasks: 1, running: 1);
        await SubmitAsync("fourth", tasks: 1, running: 0);
        await Poll.UntilAsync(() => one.Http.FindAsync("fourth", ct), job => job?.Progress?.Note == "waiting for a slot; programs use 6");
        await one.Http.EnsureSubmittedAsync("query", """{ "kind": "batch", "name": "q", "query": "select 1 as n" }""", ct);

        Assert.Equal(["1"], await one.Http.RowsAsync("query", ct));
        Assert.Equal(4, Starts("array"));
        await File.WriteAllTextAsync(folder["end"], "", ct);
        foreach (var id in (string[])["array", "second", "third", "fourth"])
            Assert.Equal(JobStatus.Completed, (await one.Http.EndAsync(id, ct)).Status);
        Assert.Equal(8, Starts("array"));

        long Starts(string id) => File.Exists(folder[id]) ? new FileInfo(folder[id]).Length : 0;

        async Task SubmitAsync(string id, int tasks, int running)
        {
            string[] command = ["sh", "-c", $"cd {folder.Path}; echo >> {id}; until [ -e end ]; do sleep 1; done"];
            var spec = new { kind = "command", name = id, command, each = new { count = tasks }, parallel = tasks };
            await one.Http.EnsureSubmittedAsync(id, JsonSerializer.Serialize(spec), ct);
            await Poll.ValueAsync(() => Starts(id), starts => starts == running);
        }
    }
}
