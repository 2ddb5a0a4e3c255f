using System.Diagnostics;
using Pipeline.Client;
using Pipeline.EndToEnd.Cli;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Released;

/// <summary>Running streams of every kind that a release has stored continue with their state. See <c>record-streams.py</c>.</summary>
public sealed class ReleasedStreamTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("pipeline-released-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
    [Trait("Tier", "Long")]
    [InlineData("1.1", 14)]
    [InlineData("1.2", 18)]
    public async Task Streams_OfARelease_GiveTheRowsOfAllTheirEvents(string version, int count)
    {
        var archive = Path.Combine(Repository.Root, "tests", "Pipeline.EndToEnd", "Released", $"streams-{version}.tar.gz");
        using var unpack = Process.Start("tar", ["-xzf", archive, "-C", _folder.FullName]);
        await unpack.WaitForExitAsync();
        await using var app = await ServedApp.StartAsync(_folder.FullName);
        using var client = new PipelineClient(new Uri(app.Url), app.Key);
        var names = _folder.GetFiles("*.json").Select(spec => Path.GetFileNameWithoutExtension(spec.Name)).ToList();
        Assert.Equal(count, names.Count);

        foreach (var name in names)
        {
            await Poll.UntilAsync(() => client.GetStreamStateAsync(name), state => state.Alarms.Count == 0);
            var applied = await client.PutStreamAsync(name, await File.ReadAllBytesAsync(Path.Combine(_folder.FullName, $"{name}.json")));
            Assert.Equal((name, "It continues from its current position."), (name, applied.Change));
            Assert.Equal((name, version == "1.1" && name == "keyless" ? 2 : 1), (name, applied.Generation));
        }

        await RunAsync("send", "clicks", "clicks.jsonl");
        await RunAsync("send", "orders", "orders.jsonl");
        foreach (var name in names) await client.FlushStreamAsync(name);

        var differences = await File.ReadAllTextAsync(Path.Combine(_folder.FullName, "differences.sql"));
        Assert.Equal("name,a,b,surplus", await RunAsync("query", differences, "-o", "csv", "-q"));
    }

    private async Task<string> RunAsync(params string[] args) =>
        (await PipelineCommand.RunAsync(_folder.FullName, args)).Expect(0).Out.Trim();
}
