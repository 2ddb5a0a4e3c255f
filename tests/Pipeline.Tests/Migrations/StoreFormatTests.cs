using System.Net;
using Pipeline.Embedded.Cli.Doctor;
using Pipeline.Migrations;
using Pipeline.Storage;
using Pipeline.Tests.Cli;
using Pipeline.Tests.InProcess;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Migrations;

/// <summary>What users see of a store whose format is not the current one.</summary>
public sealed class StoreFormatTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private DirectoryObjectStore Store => new(_folder[".pipeline", "store"]);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Doctor_BeforeAMigration_ListsThePendingStepsAndRunsNone()
    {
        await RecordAsync(Store, StoreFormat.Unrecorded + 2);

        var run = await RunAsync("doctor", "--port", $"{DoctorTests.FreePort()}", "-o", "csv");

        Assert.Contains($"to {StoreFormat.Current}: record the versions of specs", run.Out, StringComparison.Ordinal);
        Assert.Equal(StoreFormat.Unrecorded + 2, (await StoreFormat.ReadAsync(Store, default)).Format.Number);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Upload_WithoutAHost_RecordsTheFormatOfANewStore()
    {
        await File.WriteAllTextAsync(_folder["t.csv"], "n\n1\n");

        Assert.Equal(0, (await RunAsync("upload", "t.csv", "t")).ExitCode);

        Assert.Equal(StoreFormat.Current, (await StoreFormat.ReadAsync(Store, default)).Format.Number);
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("query", "create table t as select 1 n")]
    [InlineData("query", "select 1")]
    [InlineData("upload", "t.csv", "t")]
    [InlineData("jobs")]
    public async Task Command_OnANewerStore_IsRejectedAndWritesNothingThere(params string[] command)
    {
        await RecordAsync(Store, StoreFormat.Current + 1);
        await File.WriteAllTextAsync(_folder["t.csv"], "n\n1\n");

        var run = await RunAsync(command);

        Assert.NotEqual(0, run.ExitCode);
        Assert.Contains($"The store has format {StoreFormat.Current + 1}", run.Error, StringComparison.Ordinal);
        Assert.Equal(["store.json"], Directory.GetFiles(Store.Root, "*.json", SearchOption.AllDirectories).Select(Path.GetFileName));
        Assert.Equal(FindingLevel.Fault, (await FormatChecks.InspectAsync("storage", Store, default)).Level);
    }

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Request_ToAnInstanceThatStartedInAnOutage_WaitsForTheFormatsCheck()
    {
        await using var cluster = await TestCluster.StartAsync(seed: 2, hosts: 1);
        await cluster.Storage.Objects.WriteAsync(
            StoreFormat.Container, StoreFormat.Path, new MemoryStream("{"u8.ToArray()), WriteCondition.None, default);
        await cluster.AddHostAsync(HostRoles.All);
        var late = cluster.Hosts[^1];

        var unreadable = await late.SendAsync(HttpMethod.Get, "datasets");
        await RecordAsync(cluster.Storage.Objects, StoreFormat.Current + 1);
        var newer = await late.SendAsync(HttpMethod.Get, "datasets");
        await RecordAsync(cluster.Storage.Objects, StoreFormat.Current);
        var current = await late.SendAsync(HttpMethod.Get, "datasets");

        Assert.Equal((HttpStatusCode.ServiceUnavailable, HttpStatusCode.ServiceUnavailable), (unreadable.Status, newer.Status));
        Assert.DoesNotContain(StoreFormat.Path, unreadable.Body, StringComparison.Ordinal);
        Assert.Contains("Run the later version again", newer.Body, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.OK, current.Status);
    }

    private static Task<ObjectInfo> RecordAsync(IObjectStore store, int format) =>
        store.WriteJsonAsync(StoreFormat.Container, StoreFormat.Path, new StoreFormat(format), StoredJson.Options, default);

    private Task<CliRun> RunAsync(params string[] args) =>
        CliRun.OfAsync(e => e with { WorkingFolder = _folder.Path, Machine = () => new Machine { Libraries = [] } }, args);
}
