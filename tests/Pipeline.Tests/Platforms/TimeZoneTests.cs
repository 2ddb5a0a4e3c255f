using System.Globalization;
using Cronos;
using Pipeline.Jobs;

namespace Pipeline.Tests.Platforms;

/// <summary>Zones come from a library's database, and schedules fire when Cronos fires them with the system's zones.</summary>
public sealed class TimeZoneTests
{
    // Clocks that change at midnight, by half an hour, and south of the equator, and one that never changes.
    private static readonly string[] s_zones =
    [
        "Europe/Berlin", "Europe/London", "America/New_York", "America/Havana", "America/Santiago", "Australia/Lord_Howe",
        "Pacific/Auckland", "Asia/Kathmandu",
    ];

    private static readonly string[] s_minutes = ["0", "30", "45", "0,30", "*/20", "10-12", "5/25"];
    private static readonly string[] s_hours = ["0", "1", "2", "3", "23", "1,2", "0-3", "*", "*/2"];
    private static readonly string[] s_macros = ["@hourly", "@daily", "@weekly"];

    [Theory]
    [InlineData("Europe/Berlin", "Europe/Berlin", 2)]
    [InlineData("europe/berlin", "Europe/Berlin", 2)]
    [InlineData("posix/Europe/Berlin", "Europe/Berlin", 2)]
    [InlineData("W. Europe Standard Time", "Europe/Berlin", 2)]
    [InlineData("US/Pacific", "US/Pacific", -7)]
    [InlineData("Asia/Calcutta", "Asia/Calcutta", 5.5)]
    [InlineData("Etc/UTC", "Etc/UTC", 0)]
    [InlineData("Etc/GMT+3", "Etc/GMT+3", -3)]
    [InlineData("utc", "UTC", 0)]
    public void Find_AName_GivesTheSameZoneOnEverySystem(string name, string id, double hoursInJuly)
    {
        var zone = IanaZone.Find(name)!;

        Assert.Equal((id, hoursInJuly), (zone.Id, zone.OffsetAt(Moment("2026-07-01T00:00Z")).TotalHours));
    }

    [Theory]
    [InlineData("")]
    [InlineData("localtime")]
    [InlineData("Europe")]
    [InlineData("../zoneinfo/UTC")]
    public void Find_NoZonesName_GivesNull(string name) => Assert.Null(IanaZone.Find(name));

    [Theory]
    [InlineData("30 2 * * *", "2026-03-28T12:00Z", "2026-03-29T03:00+02:00 2026-03-30T02:30+02:00")]
    [InlineData("30 2 * * *", "2026-10-24T12:00Z", "2026-10-25T02:30+02:00 2026-10-26T02:30+01:00")]
    [InlineData("30 * * * *", "2026-10-25T00:00Z", "2026-10-25T02:30+02:00 2026-10-25T02:30+01:00")]
    [InlineData("0 6 1 7 *", "2026-01-01T00:00Z", "2026-07-01T06:00+02:00 2027-07-01T06:00+02:00")]
    public void Next_AcrossAClockChange_FiresEachTimeOnce(string cron, string after, string expected)
    {
        var schedule = new JobSchedule(cron, "Europe/Berlin", 1);

        var first = schedule.Next(Moment(after))!.Value;

        Assert.Equal(expected, $"{Text(first)} {Text(schedule.Next(first))}");
    }

    [Fact]
    public void Next_NearClockChanges_EqualsCronosWithTheSystemsZones()
    {
        Assert.SkipUnless(TimeZoneInfo.TryFindSystemTimeZoneById(s_zones[0], out _), "This system has no IANA time zones to compare with.");
        var random = new Random(TestTier.Seed(76));
        for (var round = 0; round < TestTier.Count(gate: 3_000, inLongRun: 100_000); round++)
        {
            var name = Pick(s_zones);
            var cron = random.Next(10) == 0 ? Pick(s_macros) : $"{Pick(s_minutes)} {Pick(s_hours)} * * *";
            var day = Moment("2020-01-01T00:00Z").AddDays(random.Next(4 * 365));
            var after = (IanaZone.Find(name)!.ChangeAfter(day)?.At ?? day).AddMinutes(5 * random.Next(-40, 40));

            var expected = CronExpression.Parse(cron).GetNextOccurrence(after, TimeZoneInfo.FindSystemTimeZoneById(name));
            var actual = new JobSchedule(cron, name, 1).Next(after);

            Assert.True(Text(expected) == Text(actual), $"'{cron}' in {name} after {after:O}: {Text(actual)}, not {Text(expected)}");
        }

        string Pick(string[] choices) => choices[random.Next(choices.Length)];
    }

    private static DateTimeOffset Moment(string text) => DateTimeOffset.Parse(text, CultureInfo.InvariantCulture);

    private static string? Text(DateTimeOffset? time) => time?.ToString("yyyy-MM-dd'T'HH:mmzzz", CultureInfo.InvariantCulture);
}
