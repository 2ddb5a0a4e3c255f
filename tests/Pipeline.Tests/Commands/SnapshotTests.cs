using System.Text;
using System.Text.Json;
using Microsoft.DurableTask;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Moq;
using Pipeline.Commands;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Cli;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Commands;

/// <summary>Who gets at a user's folder and environment, and how long the app keeps them.</summary>
public sealed class SnapshotTests(ServedApp app) : IClassFixture<ServedApp>
{
    private const string Secret = "swordfish";

    private readonly AppFolder _app = app.Folder;

    [Fact]
    public async Task Exec_OnTheUsersMachine_RunsInPlace_AndStoresNoVariable()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "The program is a Unix shell.");
        var run = await RunAsync("own", ["--root", _app.Root], "exec", "--", "/bin/sh", "-c", "printf $WORD > ../seen");

        Assert.True(run.ExitCode == 0, run.Error);
        Assert.Equal($"{Secret}-own", await File.ReadAllTextAsync(_app["seen"]));
        Assert.Empty(Directory.GetFiles(LocalPass.FolderIn(_app.Root)));
        var store = _app.Host.Services.GetRequiredService<IObjectStore>();
        await foreach (var blob in store.ListAsync(JobFiles.Container, "", default))
        {
            var text = Encoding.UTF8.GetString(await store.TryReadAllAsync(blob.Container, blob.Path, default) ?? []);
            Assert.DoesNotContain($"{Secret}-own", text, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task InPlace_FromElsewhere_NeedsASharedFolder()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "The program is a Unix shell.");
        var user = await AddUserAsync("remote");
        Directory.CreateSymbolicLink(_app["shared/link"], Directory.CreateDirectory(_app["shared-not"]).FullName);
        string[] exec = ["exec", "--in-place", "--count", "2", "--", "/bin/sh", "-c", "printf $WORD > ../{task}"];

        foreach (var folder in (string[])["shared-not", "shared/link"])
            Assert.Contains(InPlaceAccess.FoldersSetting, (await RunAsync(folder, user, exec)).Error, StringComparison.Ordinal);
        await RunAsync("shared/project", user, exec);

        Assert.Equal($"{Secret}-shared/project", await File.ReadAllTextAsync(_app["shared/1"]));
    }

    [Fact]
    public async Task Folder_ThatTravels_IsItsUsersAlone()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "The program is a Unix shell.");
        string[] anna = await AddUserAsync("anna"), ben = await AddUserAsync("ben");
        Directory.CreateDirectory(_app["anna"]);
        _app.Write("anna/.env", Secret);
        var run = await RunAsync("anna", anna, "exec", "-o", "json", "--", "sh", "-c", "tee copy < .env");
        var id = JsonSerializer.Deserialize<JsonElement>(run.Out).GetProperty("id").GetString()!;
        var spec = await File.ReadAllTextAsync(Path.Combine(_app.Root, "store/jobs", JobFiles.Spec(id)));
        _app.Write("copied.json", spec.Replace(id, "copied", StringComparison.Ordinal));
        _app.Write("after.json", $$"""{ "kind": "command", "name": "after", "command": ["cat", "copy"], "filesFrom": ["{{id}}"] }""");

        Assert.Equal(Secret, await File.ReadAllTextAsync(_app["anna/copy"]));
        string[][] denied =
            [["logs", id], ["result", id, "--files", "."], ["restart", id], ["submit", "../copied.json"], ["submit", "../after.json"]];
        foreach (var command in denied)
            Assert.Contains("Only its owner", (await RunAsync("ben", ben, command)).Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{ "files": [null] }""")]
    [InlineData("""{ "files": null }""")]
    [InlineData("""{ "folders": ["../up/"] }""")]
    [InlineData("""{ "links": { "a": "/" } }""")]
    [InlineData("""{ "links": { "a": ".", "b": "a/.." } }""")]
    [InlineData("""{ "links": { "a": ".", "a/b": ".." } }""")]
    [InlineData("""{ "pass": "../keys" }""")]
    public void Manifest_ThatLeadsOutOfItsFolder_OrIsIncomplete_IsRejected(string json) =>
        Assert.Throws<SpecException>(() => Manifest.Parse(Encoding.UTF8.GetBytes(json)));

    [Theory]
    [InlineData(6, "running scheduled unused")]
    [InlineData(8, "running scheduled")]
    public async Task Sweep_AfterAWeek_KeepsWhatWillStillRun(int days, string kept)
    {
        using var folder = new TemporaryFolder();
        var store = new DirectoryObjectStore(folder.Path);
        await AddAsync("unused");
        await store.PutAsync(JobFiles.Spec("job"), await AddAsync("running"), default);
        await store.WriteAsync(ScheduleStore.Container, "daily.json", CliRun.Text(await AddAsync("scheduled")), default, default);
        var hub = new Mock<DurableTaskClient>("hub");
        hub.Setup(client => client.GetAllInstancesAsync(It.IsAny<OrchestrationQuery>())).Returns(Pageable.Create(
            (_, _) => Task.FromResult(new Page<OrchestrationMetadata>([new OrchestrationMetadata(CommandOrchestrator.Name, "job")]))));
        var later = new FakeTimeProvider(DateTimeOffset.UtcNow.AddDays(days));
        var retention = new SnapshotRetention(store, _app.Host.Services.GetRequiredService<InPlaceAccess>(), later);

        await retention.SweepIfDueAsync(hub.Object, default);

        var chunks = await store.ListAsync(JobFiles.Container, SnapshotStore.Chunks, default).ToListAsync();
        Assert.Equal(kept.Split(' '), chunks.Select(blob => File.ReadAllText(store.LocalPath(blob.Container, blob.Path)!)).Order());

        async Task<string> AddAsync(string text)
        {
            var snapshots = new SnapshotStore(store);
            var content = Encoding.UTF8.GetBytes(text);
            var manifest = new Manifest { Files = [new("file", content.Length, default, default, "", [Manifest.Hash(content)], 0)] };
            await snapshots.AddChunkAsync(SnapshotStore.SharedArea, content, default);
            return (await snapshots.AddAsync(SnapshotStore.SharedArea, JsonSerializer.SerializeToUtf8Bytes(manifest), default)).Snapshot;
        }
    }

    private async Task<string[]> AddUserAsync(string name)
    {
        var user = await _app.Host.Services.GetRequiredService<UserKeys>().AddAsync(name, "submitter", null, default);
        return ["--url", _app.Host.BaseAddress.ToString(), "--key", user.Key];
    }

    private Task<CliRun> RunAsync(string folder, string[] app, params string[] args) => CliRun.OfAsync(environment => environment with
    {
        WorkingFolder = Directory.CreateDirectory(_app[folder]).FullName,
        VariableNames = () => ["WORD"],
        Variable = name => name == "WORD" ? $"{Secret}-{folder}" : null,
    }, [args[0], .. app, .. args[1..]]);
}
