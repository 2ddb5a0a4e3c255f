using Pipeline.Tests.Governance;

namespace Pipeline.Tests.Streams;

/// <summary>Base class of tests that define streams in SQL, from the command line.</summary>
public abstract class StreamingApp : GovernedApp
{
    private protected Task<string> SendAsync(params string[] events) =>
        App.RunAsync("send", "events", App.Write("events.jsonl", string.Join('\n', events)), "--raw");

    private protected async Task<string> NoticesAsync(string sql)
    {
        var run = await App.TryAsync("query", sql);
        Assert.True(run.ExitCode == 0, run.Error);
        return run.Error;
    }

    private protected async Task RejectsAsync(string message, string sql)
    {
        var run = await App.TryAsync("query", sql);
        Assert.True(run.ExitCode != 0 && run.Error.Contains(message, StringComparison.Ordinal), $"{sql}: {run.Error}");
    }

    // A sink's dataset exists once it has rows.
    private protected Task<string> ExpectAsync(string expected, string sql) => Poll.UntilAsync(
        async () => string.Join(' ', (await App.TryAsync("query", sql, "-o", "csv")).Out.TrimEnd().Split("\r\n").Skip(1)),
        rows => rows == expected);
}
