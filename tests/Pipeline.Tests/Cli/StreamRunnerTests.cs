namespace Pipeline.Tests.Cli;

/// <summary><c>run --events</c> with a stream that cannot continue.</summary>
public sealed class StreamRunnerTests
{
    [Fact]
    [Trait("Tier", "Full")]
    public async Task Run_SinkWhoseDatasetHasOtherColumns_FailsWithTheSinksError()
    {
        await using var app = new AppFolder { Time = new FastTime() };
        await app.RunAsync("upload", app.Write("other.csv", "n\nx\n"), "copied");
        app.Write("stream.json", """
            { "name": "copy", "hub": "events", "columns": { "n": "BIGINT", "time": "TIMESTAMP" }, "eventTime": "time",
              "query": "select n from events", "sinks": [{ "dataset": "copied" }] }
            """);

        // Few events are read before the sink holds the stream back, and many are not.
        foreach (var count in new[] { 1, 20_000 })
        {
            await File.WriteAllLinesAsync(app["events.jsonl"], Enumerable.Repeat("""{"n":1,"time":"2026-12-01T10:00:00Z"}""", count));

            var run = await app.TryAsync("run", "stream.json", "--events", "events.jsonl").WaitAsync(TimeSpan.FromMinutes(3));

            Assert.NotEqual(0, run.ExitCode);
            Assert.Contains("do not match the schema of dataset 'copied'", run.Error, StringComparison.Ordinal);
        }
    }

    // Its stopwatch runs ten times as fast.
    private sealed class FastTime : TimeProvider
    {
        public override long TimestampFrequency => base.TimestampFrequency / 10;
    }
}
