using System.Threading.Channels;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Embedded.Volunteer;
using Pipeline.Embedded.Volunteer.Availability;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Grid;

/// <summary>A volunteer computes only in its hours, when idle and when plugged in.</summary>
public sealed class ConditionsTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly FakeTimeProvider _time = new(GridRuns.Start);

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("22:00-07:00", 23, true)]
    [InlineData("22-7", 6, true)]
    [InlineData("22-7", 7, false)]
    [InlineData("9:30-24:00", 9, false)]
    [InlineData("9:30-24:00", 23, true)]
    [InlineData("7-7", 7, null)]
    [InlineData("7-25", 7, null)]
    public void Hours_AnHour_IsInsideOrNot(string text, int hour, bool? inside) =>
        Assert.Equal(inside, Hours.TryParse(text)?.Contains(new TimeOnly(hour, 0)));

    [Fact]
    public async Task Watch_TheHoursBegin_ResumesByLocalTime()
    {
        _time.SetLocalTimeZone(TimeZoneInfo.CreateCustomTimeZone("east", TimeSpan.FromHours(9), "east", "east"));
        var (pause, events) = (new PauseSwitch(), Channel.CreateUnbounded<string>());
        using var stop = new CancellationTokenSource(TimeSpan.FromMinutes(2));

        var watching = new Conditions(Hours.TryParse("22-7"), null, false, Machine())
            .WatchAsync(pause, what => events.Writer.TryWrite(what.Text), _time, stop.Token);

        Assert.True(pause.IsPaused);
        Assert.Equal("Paused outside of 22:00-07:00", await events.Reader.ReadAsync(stop.Token));
        _time.Advance(TimeSpan.FromHours(1));
        Assert.Equal("Resumed", await events.Reader.ReadAsync(stop.Token));
        Assert.False(pause.IsPaused);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => watching);
    }

    [Theory]
    [InlineData("BAT0/type=Battery BAT0/status=Discharging AC/type=Mains AC/online=0", "while on battery")]
    [InlineData("BAT0/type=Battery BAT0/status=Discharging AC/type=Mains AC/online=1", null)]
    [InlineData("BAT0/type=Battery BAT0/status=Full", null)]
    [InlineData("mouse/type=Battery mouse/status=Discharging mouse/scope=Device", null)]
    public void Obstacle_PowerSuppliesOfLinux_TellOfTheBattery(string files, string? obstacle)
    {
        foreach (var file in files.Split(' ').Select(file => file.Split('=')))
            Write($"sys/class/power_supply/{file[0]}", file[1] + "\n");

        if (OperatingSystem.IsLinux())
            Assert.Equal(obstacle, new Conditions(null, null, true, Machine()).Obstacle(_time));
    }

    [Theory]
    [InlineData(9, true)]
    [InlineData(10, false)]
    public void Obstacle_TerminalsOfLinux_TellOfInput(int minutesAgo, bool pauses)
    {
        File.SetLastAccessTimeUtc(Write("dev/pts/0", ""), GridRuns.Start.UtcDateTime.AddHours(-5));
        File.SetLastAccessTimeUtc(Write("dev/tty1", ""), GridRuns.Start.UtcDateTime.AddMinutes(-minutesAgo));

        if (OperatingSystem.IsLinux())
            Assert.Equal(pauses, new Conditions(null, TimeSpan.FromMinutes(10), false, Machine()).Obstacle(_time) is not null);
    }

    private Machine Machine() => new(_time, _folder.Path, _ => null);

    private string Write(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_folder[path])!);
        File.WriteAllText(_folder[path], text);
        return _folder[path];
    }
}
