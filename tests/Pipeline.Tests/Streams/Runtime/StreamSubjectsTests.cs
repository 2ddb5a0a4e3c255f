using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Tests.Streams.Runtime;

/// <summary>A person is erased from a stream while it runs: from open windows, results, alerts and quarantine. All others stay as they are.</summary>
[Trait("Tier", "Full")]
public abstract class StreamSubjectsTests(bool hasLeases) : IDisposable
{
    private const string Canary = "canary-4711";

    private static readonly DataSubject s_subject = new([new SubjectKey("Symbol", Canary)]);

    private readonly StreamBed _bed = new(1, hasLeases);

    public void Dispose()
    {
        _bed.Dispose();
        GC.SuppressFinalize(this);
    }

    [Theory]
    [InlineData(null)]
    [LongData(0)]
    [LongData(1_000)]
    public async Task Erase_KeyOfOpenWindows_GivesTheResultsOfTheOthersAlone(int? heldResults)
    {
        await using var host = _bed.Host(heldResults: heldResults);
        await host.PutAsync("bars", StreamBed.Spec(StreamBed.Bars, StreamBed.Local).Replace("""{ "record": "all" }""", """{ "record": "all" }, { "alert": { "name": "seen", "when": "n > 0" } }""", StringComparison.Ordinal));
        foreach (var second in new[] { 0, 1, 70, 71, 130, 131 })
        {
            _bed.Trade(0, second, Canary, 1, second);
            _bed.Trade(0, second, "S2", 1, second);
        }

        _bed.Hubs.Append("trades", 0, $"{{ \"symbol\": \"{Canary}\", nonsense");
        await host.DeliverAsync(0, 0, 6);
        await host.DeliverAsync(0, 6, 7);
        // It notes that the sinks have the first results, and where these are kept.
        await host.TickAsync();
        Assert.Contains(_bed.Sink.Rows(), row => row.Contains(Canary, StringComparison.Ordinal));
        var copied = new StringWriter();
        Assert.InRange(await host.Subjects.FindAsync("bars", s_subject, copied, default), 3, 15);
        Assert.Equal(heldResults == 1_000, await HasPackAsync());

        Assert.Empty(await host.Subjects.EraseAsync("bars", s_subject, default));

        Assert.Equal(0, await host.Subjects.FindAsync("bars", s_subject, null, default));
        Assert.False(await HasPackAsync());
        var before = _bed.Sink.Rows();
        _bed.Flush();
        await host.DeliverAsync(0, 13, 1);
        var after = _bed.Sink.Rows().Except(before).ToList();
        Assert.Equal(["S2"], after.Select(row => JsonElement.Parse(row)[0].GetString()!));
        var windows = JsonSerializer.Serialize(await host.WindowsAsync("bars"));
        Assert.Contains("S2", windows, StringComparison.Ordinal);
        Assert.DoesNotContain(Canary, windows, StringComparison.Ordinal);
        foreach (var container in new[] { "stream-alerts", "quarantine" })
        {
            foreach (var path in await _bed.ListAsync(container)) Assert.DoesNotContain(Canary, await _bed.ReadAsync(container, path), StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Erase_ResultsInAFileThatNoCommitNamesYet_RemovesIt()
    {
        await using var host = _bed.Host(heldResults: 1_000);
        await host.PutAsync("bars", StreamBed.Spec(StreamBed.Bars, StreamBed.Local));
        foreach (var second in new[] { 0, 70, 130 }) _bed.Trade(0, second, Canary, 1, second);
        await host.DeliverAsync(0, 0, 2);
        await host.DeliverAsync(0, 2, 1);
        Assert.True(await HasPackAsync());

        Assert.Empty(await host.Subjects.EraseAsync("bars", s_subject, default));

        Assert.False(await HasPackAsync());
    }

    // A file that holds several results.
    private async Task<bool> HasPackAsync() => (await _bed.ListAsync("stream-state")).Any(path => path.EndsWith(".pack", StringComparison.Ordinal));

    public sealed class InOneProcess() : StreamSubjectsTests(hasLeases: false);

    [Trait("Tier", "Full")]
    public sealed class WithLeases() : StreamSubjectsTests(hasLeases: true);
}
