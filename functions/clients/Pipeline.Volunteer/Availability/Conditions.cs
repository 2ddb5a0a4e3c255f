namespace Pipeline.Embedded.Volunteer.Availability;

/// <summary>When the volunteer allows computing.</summary>
/// <param name="Hours">The daily period; null for all day.</param>
/// <param name="Idle">The time that must have passed without input; null for none.</param>
/// <param name="PauseOnBattery">Whether the machine must be plugged in.</param>
/// <param name="Machine">The machine.</param>
internal sealed record Conditions(Hours? Hours, TimeSpan? Idle, bool PauseOnBattery, Machine Machine)
{
    /// <summary>How often they are checked.</summary>
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    /// <summary>Why computing is not allowed now; null if it is.</summary>
    public string? Obstacle(TimeProvider time)
    {
        if (Hours is not null && !Hours.Contains(TimeOnly.FromDateTime(time.GetLocalNow().DateTime)))
            return $"outside of {Hours}";
        if (PauseOnBattery && Machine.IsOnBattery())
            return "while on battery";
        return Idle is { } idle && !(Machine.IdleTime() >= idle) ? $"until the machine has been idle for {Duration.Format(idle)}" : null;
    }

    /// <summary>Pauses and resumes until it is cancelled. The first check is done before it yields.</summary>
    public async Task WatchAsync(PauseSwitch pause, Action<VolunteerEvent> tell, TimeProvider time, CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(Interval, time);
        string? last = null;
        do
        {
            var obstacle = Obstacle(time);
            if (obstacle == last)
                continue;
            last = obstacle;
            pause.SetByConditions(obstacle is not null);
            tell(obstacle is null ? new VolunteerEvent("resumed", "Resumed") : new VolunteerEvent("paused", $"Paused {obstacle}"));
        }
        while (await timer.WaitForNextTickAsync(cancellationToken));
    }
}
