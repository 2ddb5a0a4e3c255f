using Pipeline.EndToEnd.Fixtures;
using static Pipeline.EndToEnd.Install.Packages;

namespace Pipeline.EndToEnd.Install;

/// <summary>The programs that need no .NET: the folder, which is also the container's content, and the volunteers' single file.</summary>
[Collection(Packages.Collection)]
[Trait("Tier", "Long")]
public sealed class PublishedProgramTests(Packages packages)
{
    private static readonly string s_extension = OperatingSystem.IsWindows() ? ".exe" : "";

    [Fact]
    public async Task Folder_ReadOnly_TrainsWithoutADownload()
    {
        // Compiling it ahead of time, together with .NET, takes minutes.
        using var folder = new ReadOnlyFolder(await packages.PublishAsync("Pipeline.Embedded", "-p:PublishReadyToRun=false"));
        var (program, user) = (Path.Combine(folder.Path, $"pipeline{s_extension}"), packages.Folder("folder-user"));

        var doctor = await packages.RunWithoutCacheAsync(program, user, "doctor");
        await TinyTable.TrainAndPredictAsync(user, async args => (await packages.RunWithoutCacheAsync(program, user, args)).Out);

        Assert.Matches("ok +PyTorch .*trained a tiny model", doctor.Out);
        Assert.Empty(Directory.GetFiles(folder.Path, "*torch_python*"));
        folder.AssertUnchanged();
    }

    [Fact]
    public async Task Volunteer_ComputesAWebAssemblyUnit()
    {
        var program = Path.Combine(await packages.PublishAsync("Pipeline.Volunteer.Cli"), $"pipeline-volunteer{s_extension}");
        await using var app = await RunningApp.StartAsync();
        var module = await File.ReadAllBytesAsync(Path.Combine(Repository.Root, "samples/collatz/data/collatz/collatz.wasm"));
        await app.UploadAsync("collatz", "collatz.wasm", module);
        var id = await app.SubmitAsync(Collatz.Spec(quorum: 1));

        var user = packages.Folder("volunteer-user");
        await RunAsync(program, user, "--url", app.Http.BaseAddress!.AbsoluteUri, "--folder", user, "--count", "2", "--normal-priority");

        var rows = (await app.ResultAsync(id)).Rows.Select(row => string.Join(',', row.EnumerateArray()));
        Assert.Contains(rows, row => row.Contains(Collatz.Longest, StringComparison.Ordinal));
    }
}
