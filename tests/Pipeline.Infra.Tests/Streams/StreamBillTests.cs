using System.Globalization;
using System.Text.RegularExpressions;
using Pipeline.Tests.Architecture;

namespace Pipeline.Tests.Streams.Billing;

/// <summary>The guide's costs and latencies of streams are those of a simulated app with the deployed settings.</summary>
[Collection(nameof(SimulatedClock))]
[Trait("Tier", "Full")]
public sealed partial class StreamBillTests(ITestOutputHelper output)
{
    private const string Flow = "100 events a second";
    private const string Subscribed = "the same, with 100 subscribers";
    private const double NoGoal = double.MaxValue;

    // The order in which threads reach the simulated clock moves a few steps of 100 ms.
    private const double Tolerance = 0.03;

    private static readonly Dictionary<string, Workload> s_rows = new()
    {
        ["at rest"] = new(0),
        ["one event a minute"] = new(1 / 60.0),
        ["one event a second"] = new(1),
        ["one event a second, with an alert"] = new(1) { HasAlert = true },
        [Flow] = new(100),
        [Subscribed] = new(100) { Subscribers = 100 },
        ["the same, with a `key`"] = new(100) { HasKey = true },
        ["the same, with three levels of views"] = new(100) { Levels = 3 },
        ["the same, in 32 partitions"] = new(100) { Partitions = 32 },
        ["the same, with an alert"] = new(100) { HasAlert = true },
    };

    [Theory]
    [InlineData("at rest", false, 40)]
    [InlineData("one event a minute", false, 80)]
    [InlineData(Flow, false, 240)]
    [InlineData(Flow, true, 100)]
    [LongData("at rest", true, NoGoal)]
    [LongData("one event a minute", true, 80)]
    [LongData("one event a second", false, 240)]
    [LongData("one event a second", true, 100)]
    [LongData("one event a second, with an alert", false, NoGoal)]
    [LongData("one event a second, with an alert", true, NoGoal)]
    [LongData("the same, with three levels of views", false, NoGoal)]
    [LongData("the same, with three levels of views", true, NoGoal)]
    [LongData("the same, in 32 partitions", false, NoGoal)]
    [LongData("the same, in 32 partitions", true, NoGoal)]
    [LongData("the same, with an alert", false, NoGoal)]
    [LongData("the same, with an alert", true, NoGoal)]
    public async Task View_CostsWhatTheGuideSays(string row, bool inRounds, double goal) =>
        Assert.InRange((await MeasureAsync(row, inRounds)).Dollars, 0, goal);

    [Theory]
    [InlineData(false)]
    [LongData(true)]
    public async Task Subscribers_ShareOneRead_AndAddAtMost60Dollars(bool inRounds)
    {
        var bill = await MeasureAsync(Subscribed, inRounds);

        Assert.InRange(bill.Dollars - ReadGuide(Flow, inRounds).Dollars, 0, 60);
        Assert.InRange(bill.Hourly(Item.Reads, "http") / bill.Hourly(Item.Executions, "GetViewChanges"), 0, 0.25);
    }

    [Theory]
    [Trait("Tier", "Long")]
    [InlineData(false, 8)]
    [InlineData(true, 10)]
    public async Task View_WithAKey_CommitsItsTableOnceACycle(bool inRounds, int cycleSeconds)
    {
        var bill = await MeasureAsync("the same, with a `key`", inRounds);

        Assert.InRange(bill.Hourly(Item.Writes, "PUT datasets log") * cycleSeconds / 3_600, 0.9, 1.1);
    }

    private async Task<Bill> MeasureAsync(string row, bool inRounds)
    {
        var bill = await (s_rows[row] with { InRounds = inRounds }).MeasureAsync();

        var (guide, found) = (ReadGuide(row, inRounds), FormattableString.Invariant(
            $"{row}, rounds {inRounds}: ${bill.Dollars:F1}, latency {bill.Median:F1} s, at most {bill.Longest:F1} s"));
        output.WriteLine($"{found}\ndollars a month, count an hour\n{string.Join('\n', bill.Meter.Describe(bill.Time))}");
        Assert.Empty(bill.Meter.Outside);
        Assert.Empty(bill.Warnings);
        Assert.Equal(0, bill.Hourly(Item.LogBytes, "Stream") + bill.Hourly(Item.LogBytes, "GetViewChanges"));
        Assert.True(Math.Abs(bill.Dollars - guide.Dollars) <= 0.5 + (Tolerance * guide.Dollars), $"The guide has another price: {found}");
        Assert.True(
            Math.Abs(bill.Median - guide.Median) <= 1 && Math.Abs(bill.Longest - guide.Longest) <= 1.5,
            $"The guide has another latency: {found}");
        return bill;
    }

    // A row has the dollars and the latency with triggers, and then those in rounds.
    private static (double Dollars, double Median, double Longest) ReadGuide(string row, bool inRounds)
    {
        var line = Repository.Read("functions/docs/operate/azure-costs.md").Split('\n')
            .Single(one => one.StartsWith($"| {row} |", StringComparison.Ordinal));
        var numbers = Number().Matches(string.Join(' ', line.Split('|').Skip(inRounds ? 4 : 2).Take(2)))
            .Select(number => double.Parse(number.Value, CultureInfo.InvariantCulture)).ToList();
        return (numbers[0], numbers.ElementAtOrDefault(1), numbers.Skip(1).LastOrDefault());
    }

    [GeneratedRegex(@"\d+")]
    private static partial Regex Number();
}
