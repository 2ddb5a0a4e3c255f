using System.Globalization;
using Pipeline.Jobs;

namespace Pipeline.Tests.Jobs;

public class JobScheduleTests
{
    // Clocks in Berlin go from 2:00 to 3:00 on 29 March 2026, and from 3:00 back to 2:00 on 25 October.
    [Theory]
    [InlineData("0 6 * * *", "2026-03-28T12:00Z", "2026-03-30T12:00Z", "2026-03-29T04:00Z 2026-03-30T04:00Z")]
    [InlineData("30 2 * * *", "2026-03-28T12:00Z", "2026-03-29T12:00Z", "2026-03-29T01:00Z")] // 2:30 does not exist: at 3:00
    [InlineData("30 2 * * *", "2026-10-24T12:00Z", "2026-10-25T12:00Z", "2026-10-25T00:30Z")] // 2:30 is there twice: the first
    [InlineData("*/30 * * * *", "2026-10-25T00:15Z", "2026-10-25T01:30Z", "2026-10-25T00:30Z 2026-10-25T01:00Z 2026-10-25T01:30Z")]
    [InlineData("0 6 1 * *", "2026-03-28T12:00Z", "2026-03-28T12:00Z", "")]
    public void Due_WhenClocksChange_HasEachTimeOnce(string cron, string after, string now, string expected)
    {
        var due = new JobSchedule(cron, "Europe/Berlin", 30).Due(At(after), At(now), out var skipped);

        Assert.Equal(expected, string.Join(' ', due.Select(time => time.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm'Z'", CultureInfo.InvariantCulture))));
        Assert.Equal(0, skipped);
    }

    [Fact]
    public void Due_MoreThanAreMadeUpFor_GivesTheLatestAndCountsTheRest()
    {
        var due = new JobSchedule("0 * * * *", "UTC", 3).Due(At("2026-12-01T00:00Z"), At("2026-12-01T10:30Z"), out var skipped);

        Assert.Equal([8, 9, 10], due.Select(time => time.Hour));
        Assert.Equal(7, skipped);
    }

    private static DateTimeOffset At(string time) => DateTimeOffset.Parse(time, CultureInfo.InvariantCulture);
}
