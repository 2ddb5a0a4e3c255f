using System.Globalization;
using System.Text.Json.Nodes;
using Pipeline.Tests.Infra;

namespace Pipeline.Tests.Streams.Billing;

/// <summary>What a workload costs, and how long its events take until they are in the table or at a subscriber.</summary>
/// <param name="Dollars">The whole bill of a month.</param>
/// <param name="Median">The median latency, in seconds.</param>
/// <param name="Longest">The longest latency.</param>
/// <param name="Meter">The counts.</param>
/// <param name="Time">The time in which they were counted.</param>
internal sealed record Bill(double Dollars, double Median, double Longest, Meter Meter, TimeSpan Time)
{
    public IReadOnlyList<string> Warnings { get; init; } = [];

    public double Hourly(Item item, string cause = "") => Meter.Sum(item, cause) / Time.TotalHours;
}

/// <summary>Running totals of 1,000 keys over a steady flow.</summary>
/// <param name="PerSecond">The events a second.</param>
internal sealed record Workload(double PerSecond)
{
    // The guide's idle app with its hubs, which IdleCostTests holds, less the two timers a minute that the simulation runs itself.
    private const double IdleApp = 34.10 - (2 * 60 * 730 * ((2 * 0.000026) + 0.0000004));

    public bool InRounds { get; init; }

    public int Partitions { get; init; } = 4;

    public bool HasKey { get; init; }

    public int Levels { get; init; } = 1;

    public int Subscribers { get; init; }

    public bool HasAlert { get; init; }

    private string Top => $"v{Levels}";

    public static IReadOnlyDictionary<string, string> Settings(bool inRounds) =>
        (inRounds ? Deployment.Of(new Scenario("one-instance", ("PIPELINE_STREAM_SCALE_OUT", "false"))) : Deployment.OfScenario("public"))
        .Settings;

    public Task<Bill> MeasureAsync()
    {
        var (clock, settings) = (new SimulatedClock(), Settings(InRounds));
        return clock.RunAsync(async () =>
        {
            await using var app = new FlexApp(clock, settings, Partitions);
            return await MeasureAsync(app);
        });
    }

    private async Task<Bill> MeasureAsync(FlexApp app)
    {
        var latencies = new Latencies(app.Clock);
        await DefineAsync(app);
        app.Start();
        // The streams begin, and come to rest.
        await app.DelayAsync(TimeSpan.FromSeconds(140));
        if (Subscribers == 0) app.AfterCommit = async table => latencies.Seen(table == Top ? await CountAsync(app) : 0);
        if (PerSecond > 0) app.Loop("Sender", () => SendAsync(app, latencies));
        for (var i = 0; i < Subscribers; i++)
        {
            Action<long> report = i == 0 ? latencies.Seen : _ => { };
            app.Loop("Subscriber", () => app.SubscribeAsync(Top, report));
        }

        // Whole numbers of minutes, cycles and rounds.
        var (warmUp, time) = PerSecond >= 1
            ? (TimeSpan.FromSeconds(45), TimeSpan.FromMinutes(2)) : (TimeSpan.FromMinutes(2), TimeSpan.FromMinutes(6));
        await app.DelayAsync(warmUp);
        app.Bill();
        app.Meter.Reset();
        latencies.Reset();
        await app.DelayAsync(time);
        app.Bill();
        var (median, longest) = latencies.Summarize();
        return new Bill(IdleApp + app.Meter.Monthly(time), median, longest, app.Meter.Copy(), time) { Warnings = [.. app.Warnings] };
    }

    private async Task DefineAsync(FlexApp app)
    {
        await app.DefineSourceAsync();
        await app.DefineViewAsync(
            "v1", "select k, count(*) as n, sum(v) as total from s group by k",
            HasKey ? new JsonObject { ["key"] = new JsonArray("k") } : []);
        for (var level = 2; level <= Levels; level++)
            await app.DefineViewAsync($"v{level}", $"select left(k, {4 - level}) as k, sum(n)::bigint as n from v{level - 1} group by all");
        if (HasAlert) await app.DefineAlertAsync(Top, "n < 0");
    }

    private async Task<long> CountAsync(FlexApp app) =>
        (await app.ReadAsync(Top, "n")).Sum(count => long.Parse(count, CultureInfo.InvariantCulture));

    private async Task SendAsync(FlexApp app, Latencies latencies)
    {
        for (var sent = 0; ; sent++)
        {
            latencies.Sent();
            app.Send(sent, $"{sent * 7 % 1_000:D3}", 1);
            await app.DelayAsync(TimeSpan.FromSeconds(1 / PerSecond));
        }
    }

    private sealed class Latencies(SimulatedClock clock)
    {
        private readonly List<TimeSpan> _sentAt = [];
        private readonly List<double> _seconds = [];
        private int _seen;

        public void Sent()
        {
            lock (_sentAt) _sentAt.Add(clock.Elapsed);
        }

        public void Seen(long events)
        {
            lock (_sentAt)
            {
                for (; _seen < events; _seen++) _seconds.Add((clock.Elapsed - _sentAt[_seen]).TotalSeconds);
            }
        }

        public void Reset()
        {
            lock (_sentAt) _seconds.Clear();
        }

        // An event that is still on its way counts for the longest latency.
        public (double Median, double Longest) Summarize()
        {
            lock (_sentAt)
            {
                var waiting = _seen < _sentAt.Count ? (clock.Elapsed - _sentAt[_seen]).TotalSeconds : 0;
                return (_seconds.Order().ElementAtOrDefault(_seconds.Count / 2), _seconds.Append(waiting).Max());
            }
        }
    }
}
