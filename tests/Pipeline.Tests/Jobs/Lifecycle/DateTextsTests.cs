using System.Globalization;
using System.Text;
using Pipeline.Jobs;

namespace Pipeline.Tests.Jobs;

public class DateTextsTests
{
    [Theory]
    [InlineData("{today}", "2026-12-24")] // in Berlin it is tomorrow already
    [InlineData("{yesterday}", "2026-12-23")]
    [InlineData("{now}", "2026-12-24T00:30:00+01:00")]
    [InlineData("{now-1h}", "2026-12-23T23:30:00+01:00")]
    [InlineData("{now-6M-30m}", "2026-06-24T00:00:00+02:00")]
    [InlineData("{today-7d}", "2026-12-17")]
    [InlineData("{ today + 1w }", "2026-12-31")]
    [InlineData("{today-1M+1d}", "2026-11-25")]
    [InlineData("{yesterday-1y}", "2025-12-23")]
    [InlineData("from {today-1d} to {today}", "from 2026-12-23 to 2026-12-24")]
    [InlineData("{intervalStart} {intervalEnd}", "2026-12-23T00:00:00+01:00 2026-12-24T00:00:00+01:00")]
    [InlineData("[a-z]{2} {new} {} {interval}", "[a-z]{2} {new} {} {interval}")]
    public void At_Parameter_HasTheDateOfTheTimeInTheZone(string text, string expected)
    {
        var spec = Spec($$"""{ "kind": "batch", "name": "{today}", "timeZone": "Europe/Berlin", "parameters": { "a": "{{text}}", "b": [1, "{{text}}"] }, "output": { "dataset": "{{text}}" } }""");

        Assert.Equal(expected, spec.Document.GetProperty("parameters").GetProperty("a").GetString());
        Assert.Equal(expected, spec.Document.GetProperty("parameters").GetProperty("b")[1].GetString());
        Assert.Equal(expected, spec.Document.GetProperty("output").GetProperty("dataset").GetString());
        Assert.Equal("{today}", spec.Name);
        Assert.Empty(spec.Faults);
    }

    [Theory]
    [InlineData("{toady}", "Did you mean {today}?")]
    [InlineData("{yesterdy-1d}", "Did you mean {yesterday-1d}?")]
    [InlineData("{today-7}", "as in {today-7d}")]
    [InlineData("{today-1h}", "such as {now}, also hours")]
    [InlineData("{today-9999y}", "before the year 1")]
    public void At_TextThatIsNoDateButWasMeantToBe_SaysWhereAndHow(string text, string expected)
    {
        var fault = Assert.Single(Spec($$"""{ "kind": "batch", "name": "n", "parameters": { "a": { "b/c": "{{text}}" } } }""").Faults);

        Assert.Equal("/parameters/a/b~1c", fault.Pointer);
        Assert.Contains(expected, fault.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("30 2 * * *", "Europe/Berlin", true)] // Skipped in March, twice in October.
    [InlineData("0 2 * * *", "America/New_York", true)]
    [InlineData("30 1 * * *", "America/New_York", true)]
    [InlineData("0 0 * * *", "America/Santiago", true)] // A day without midnight.
    [InlineData("15 2 * * *", "Australia/Lord_Howe", true)] // The clocks move by half an hour.
    [InlineData("20 * * 3,10 *", "Europe/Berlin", false)]
    [InlineData("30 2,3 * * SAT,SUN", "Europe/Berlin", false)]
    [InlineData("0 6 L * *", "UTC", false)]
    public void At_EveryTimeOfAYear_HasAnIntervalThatMeetsTheOneBefore(string cron, string zone, bool isDaily)
    {
        var spec = JobSpec.Parse(Encoding.UTF8.GetBytes($$"""
            { "kind": "batch", "name": "n", "schedule": "{{cron}}", "timeZone": "{{zone}}",
              "parameters": { "start": "{intervalStart}", "end": "{intervalEnd}", "now": "{now}", "dayAgo": "{now-1d}" } }
            """), ["batch"]);
        var first = new DateTimeOffset(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

        var runs = (spec.Schedule! with { CatchUp = 10_000 }).Due(first, first.AddYears(1), out _)
            .Select(time => spec.At(time).Document.GetProperty("parameters")).ToList();

        Assert.True(runs.Count >= 12);
        Assert.All(runs.Zip(runs.Skip(1)), pair =>
        {
            var (before, run) = pair;
            Assert.Equal(run.GetProperty("now").GetString(), run.GetProperty("end").GetString());
            Assert.Equal(before.GetProperty("end").GetString(), run.GetProperty("start").GetString());
            if (isDaily) Assert.Equal(before.GetProperty("now").GetString(), run.GetProperty("dayAgo").GetString());
        });
    }

    [Theory]
    [InlineData("0 6 13 * FRI", true)]
    [InlineData("0 6 13 * *", false)]
    [InlineData("0 6 ? * FRI", false)]
    [InlineData("@daily", false)]
    public void Schedule_ThatRestrictsDayAndWeekday_Warns(string cron, bool warns) =>
        Assert.Equal(warns, new JobSchedule(cron, "UTC", 1).Warning is not null);

    private static JobSpec Spec(string json) =>
        JobSpec.Parse(Encoding.UTF8.GetBytes(json), ["batch"]).At(DateTimeOffset.Parse("2026-12-23T23:30Z", CultureInfo.InvariantCulture));
}
