using System.Text.Json.Serialization;

namespace Pipeline.Jobs;

/// <summary>Slots that a job uses or waits for.</summary>
/// <param name="Share">The job, with a hash in place of its owner.</param>
/// <param name="Task">Names the claim within its job; or <see cref="Waiting"/>.</param>
/// <param name="Class">The kind of its tasks.</param>
/// <param name="Width">How many tasks it stands for. Of short ones, these are all that are ready.</param>
/// <param name="Since">When it first asked, in Unix milliseconds.</param>
internal sealed record SlotClaim(JobShare Share, string Task, TaskClass Class, int Width, long Since)
{
    public const string Waiting = "waiting";

    public static readonly TimeSpan RenewInterval = TimeSpan.FromSeconds(30);

    /// <summary>A hash of the labels that a program requires.</summary>
    public string Labels { get; init; } = "";

    /// <summary>Whether it needs cores or memory.</summary>
    public bool Reserves { get; init; }

    /// <summary>For how long it counts without a renewal, unless it waits.</summary>
    public int Seconds { get; init; } = 3 * (int)RenewInterval.TotalSeconds;

    /// <summary>When it was last stored.</summary>
    public DateTimeOffset Renewed { get; init; }

    [JsonIgnore]
    public bool IsWaiting => Task == Waiting;

    public static SlotClaim Create(JobShare share, string task, TaskClass kind, int width, DateTime since) =>
        new(share with { Owner = Fingerprint.Of(share.Owner) }, task, kind, width, (long)(since - DateTime.UnixEpoch).TotalMilliseconds);

    /// <summary>When to ask again. The pause grows with the wait, so that a day of it leaves a short history.</summary>
    public static TimeSpan PauseAfter(TimeSpan waited) => TimeSpan.FromSeconds(Math.Clamp(waited.TotalSeconds / 10, 1, 120));

    public bool IsOfSameTask(SlotClaim other) => other.Share.Job == Share.Job && other.Task == Task;

    public bool HasExpired(DateTimeOffset now)
    {
        var waited = TimeSpan.FromMilliseconds(Renewed.ToUnixTimeMilliseconds() - Since);
        var lifetime = IsWaiting ? PauseAfter(waited) + RenewInterval : TimeSpan.FromSeconds(Seconds);
        // Its writer's clock may be ahead.
        return (now - Renewed).Duration() >= lifetime;
    }
}
