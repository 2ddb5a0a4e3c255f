using System.Formats.Tar;
using System.Net;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Commands;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Api;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Commands;

/// <summary>Who may run which native program.</summary>
public sealed class ProgramPolicyTests
{
    private const string Own = """ "kind": "command", "name": "own", "command": ["sh", "-c", "true"] """;

    [Fact]
    public async Task Submit_WithoutSettings_IsForbiddenEvenForOperators()
    {
        await using var app = new WholeApp();
        await app.InitializeAsync();
        using var http = app.Client(app.Host.MasterKey);

        using var response = await http.PostAsync("api/jobs", new StringContent($"{{ {Own} }}"));

        Assert.Equal(HttpStatusCode.Forbidden, response.StatusCode);
        Assert.Contains(ProgramPolicy.ProgramsSetting, await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Submit_WithoutTheRole_RunsListedProgramsOnly()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "The programs are Linux's shell and tools.");
        var settings = new Dictionary<string, string?>
        {
            [ProgramPolicy.ProgramsSetting] = "echo, /usr/bin/true",
            [ProgramPolicy.RoleSetting] = "operator",
            ["PipelineRoleKeys:submitter"] = Convert.ToHexStringLower(System.Security.Cryptography.SHA256.HashData("a-key"u8)),
        };
        await using var app = new WholeApp { Settings = settings };
        await app.InitializeAsync();
        using var bed = new CommandBed(app) { Key = app.Host.MasterKey };
        bed.Write("echo", "#!/bin/sh\n");
        var id = (await bed.RunAsync("submit", bed.Write("own.json", $"{{ {Own} }}"))).Out.Trim();
        bed.Key = "a-key";

        Assert.Equal("hello\n", (await bed.RunAsync("exec", "--", "echo", "hello")).Out);
        await bed.RunAsync("exec", "--", "true");
        bed.Write("later.json", $$"""
            { "kind": "workflow", "name": "w", "parameters": { "program": "sh" }, "steps": {
              "a": { "query": "select 1 as n", "output": { "dataset": "made" } },
              "b": { "kind": "command", "command": ["${program}"], "tables": { "made": "made" } } } }
            """);
        bed.Write("dated.json", $$"""{ {{Own}}, "parameters": { "day": "{today}" } }""");
        string[][] refused =
        [
            ["exec", "--", "sh"], ["exec", "--", "./echo"], ["exec", "--", "/bin/../bin/echo"],
            ["exec", "--env", "LD_PRELOAD=x", "--", "echo"],
            ["restart", id], ["submit", "later.json"], ["subscriptions", "add", "own.json"],
            ["submit", bed.Write("daily.json", $$"""{ {{Own}}, "schedule": "@daily" }""")],
            ["backfill", "dated.json", "--from", "2026-01-01", "--to", "2026-01-02"],
        ];
        foreach (var arguments in refused)
            Assert.Contains("not allowed without the operator role", (await bed.TryAsync(arguments)).Error, StringComparison.Ordinal);
        Assert.Contains("takes the role", (await bed.TryAsync("exec", "--in-place", "--", "echo")).Error, StringComparison.Ordinal);
        var second = await bed.TryAsync("exec", "--ranks", "1", "--mpi", "--", "echo", ":", "sh");
        Assert.Contains("cannot be ':'", second.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Prepare_ABundleThatWasReplaced_IsRefused()
    {
        using var folder = new TemporaryFolder();
        await using var services = Services(folder);
        var store = services.GetRequiredService<IObjectStore>();
        var path = $"files/{Manifest.Hash("original"u8)}.dat";
        await File.WriteAllTextAsync(folder["tool"], "replaced");
        await using (var tar = new TarWriter(File.Create(folder["bundle"])))
            await tar.WriteEntryAsync(folder["tool"], "tool");
        await store.WriteAsync(
            DatasetFolders.Container, path, new MemoryStream(await File.ReadAllBytesAsync(folder["bundle"])), WriteCondition.None, default);
        var spec = JsonSerializer.SerializeToUtf8Bytes(
            new { kind = "command", name = "c", command = (string[])["./tool"], bundles = new[] { path } });
        await store.WriteAsync(JobFiles.Container, JobFiles.Spec("job"), new MemoryStream(spec), WriteCondition.None, default);

        var shape = await ActivatorUtilities.CreateInstance<CommandActivities>(services)
            .PlanCommand(new JobRun("job", "0123456789ab"), default);

        Assert.Contains("does not have the checksum", shape.Error?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Plan_AGangOnAzure_IsRefusedWithTheReason()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Gangs need Linux.");
        using var folder = new TemporaryFolder();
        await using var services = Services(folder);
        var spec = Encoding.UTF8.GetBytes($$"""{ {{Own}}, "gang": { "launcher": "mpi", "ranks": 2 } }""");

        var error = await Assert.ThrowsAsync<SpecException>(() => services.GetRequiredService<JobService>().PlanAsync(spec, default));

        Assert.Contains("cannot run on Azure", error.Message, StringComparison.Ordinal);
    }

    /// <summary>The app's services as on Azure, with any program allowed.</summary>
    internal static ServiceProvider Services(TemporaryFolder folder, IObjectStore? store = null)
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(
            new Dictionary<string, string?> { [ProgramPolicy.RoleSetting] = "submitter" }).Build();
        var services = new ServiceCollection().AddSingleton<IConfiguration>(configuration).AddLogging()
            .AddSingleton(store ?? new DirectoryObjectStore(folder["store"]));
        PipelineApp.AddServices(services, configuration);
        return services.BuildServiceProvider();
    }
}
