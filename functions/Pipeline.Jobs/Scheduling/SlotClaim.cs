using System.Globalization;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Slots that a job uses or waits for, as an empty blob. Its name holds all of it, so that one listing reads all claims.</summary>
/// <param name="Share">The job, with a hash in place of its owner.</param>
/// <param name="Task">Names the claim within its job, without a dot; or <see cref="Waiting"/>.</param>
/// <param name="Class">The kind of its tasks.</param>
/// <param name="Width">How many tasks it stands for. Of short ones, these are all that are ready.</param>
/// <param name="Since">When it first asked, in Unix milliseconds.</param>
internal sealed record SlotClaim(JobShare Share, string Task, TaskClass Class, int Width, long Since)
{
    public const string Waiting = "waiting";
    public const string Prefix = $"{JobFiles.Slots}/";

    public static readonly TimeSpan RenewInterval = TimeSpan.FromSeconds(30);

    /// <summary>A hash of the labels that a program requires.</summary>
    public string Labels { get; init; } = "";

    /// <summary>Whether it needs cores or memory.</summary>
    public bool Reserves { get; init; }

    /// <summary>For how long it counts without a renewal, unless it waits.</summary>
    public int Seconds { get; init; } = 3 * (int)RenewInterval.TotalSeconds;

    public bool IsWaiting => Task == Waiting;

    public string Path => string.Create(CultureInfo.InvariantCulture,
        $"{Prefix}{Share.Job}.{Share.Owner}.{Share.Priority}.{Task}.{Class}.{Width}.{Labels}.{Reserves}.{Seconds}.{Since}");

    public static SlotClaim Create(JobShare share, string task, TaskClass kind, int width, DateTime since) =>
        new(share with { Owner = Fingerprint.Of(share.Owner) }, task, kind, width, (long)(since - DateTime.UnixEpoch).TotalMilliseconds);

    /// <summary>When to ask again. The pause grows with the wait, so that a day of it leaves a short history.</summary>
    public static TimeSpan PauseAfter(TimeSpan waited) => TimeSpan.FromSeconds(Math.Clamp(waited.TotalSeconds / 10, 1, 120));

    /// <summary>Reads a blob's name; null if it is no claim, or was not renewed in time.</summary>
    public static SlotClaim? Read(ObjectInfo blob, DateTimeOffset now)
    {
        if (Parse(blob.Path[Prefix.Length..].Split('.')) is not { } claim)
            return null;
        var waited = TimeSpan.FromMilliseconds(blob.LastModified.ToUnixTimeMilliseconds() - claim.Since);
        var lifetime = claim.IsWaiting ? PauseAfter(waited) + RenewInterval : TimeSpan.FromSeconds(claim.Seconds);
        return now - blob.LastModified < lifetime ? claim : null;
    }

    private static SlotClaim? Parse(string[] parts)
    {
        if (parts is not [.. var job, var owner, var priority, var task, var kind, var width, var labels, var reserves, var life, var since]
            || !int.TryParse(priority, CultureInfo.InvariantCulture, out var points)
            || !Enum.TryParse<TaskClass>(kind, out var taskClass)
            || !int.TryParse(width, CultureInfo.InvariantCulture, out var tasks)
            || !int.TryParse(life, CultureInfo.InvariantCulture, out var seconds)
            || !long.TryParse(since, CultureInfo.InvariantCulture, out var milliseconds))
            return null;
        return new SlotClaim(new JobShare(string.Join('.', job), owner, points), task, taskClass, tasks, milliseconds)
        {
            Labels = labels,
            Reserves = reserves == bool.TrueString,
            Seconds = seconds,
        };
    }
}
