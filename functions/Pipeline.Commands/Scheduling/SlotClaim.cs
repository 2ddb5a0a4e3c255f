using System.Globalization;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>A running task or a waiting job, as an empty blob. Its name holds all of it, so that one listing reads all claims.</summary>
/// <param name="Share">The job, with a hash in place of its owner.</param>
/// <param name="Task">The task, or <see cref="Waiting"/>.</param>
/// <param name="Labels">A hash of the labels that the job requires.</param>
/// <param name="Reserves">Whether it needs cores or memory.</param>
/// <param name="Since">When it first asked, in Unix milliseconds.</param>
internal sealed record SlotClaim(JobShare Share, string Task, string Labels, bool Reserves, long Since)
{
    public const string Waiting = "waiting";
    public const string Prefix = $"{JobFiles.Slots}/";

    public static readonly TimeSpan RenewInterval = TimeSpan.FromSeconds(30);

    public bool IsWaiting => Task == Waiting;

    public string Path => string.Create(
        CultureInfo.InvariantCulture, $"{Prefix}{Share.Job}.{Share.Owner}.{Share.Priority}.{Task}.{Labels}.{Reserves}.{Since}");

    public static SlotClaim For(SlotRequest request, string task, DateTime now) => new(
        request.Share with { Owner = Fingerprint.Of(request.Share.Owner) },
        task,
        Fingerprint.Of(request.Labels.Select(label => label.ToUpperInvariant()).Order(StringComparer.Ordinal)),
        request.Needs != default,
        (long)((request.Since ?? now) - DateTime.UnixEpoch).TotalMilliseconds);

    /// <summary>Reads a blob's name; null if it is no claim, or was not renewed in time.</summary>
    public static SlotClaim? Read(ObjectInfo blob, DateTimeOffset now)
    {
        if (blob.Path[Prefix.Length..].Split('.') is not [var job, var owner, var priority, var task, var labels, var reserves, var since]
            || !int.TryParse(priority, CultureInfo.InvariantCulture, out var points)
            || !long.TryParse(since, CultureInfo.InvariantCulture, out var milliseconds))
            return null;
        var claim = new SlotClaim(new JobShare(job, owner, points), task, labels, reserves == bool.TrueString, milliseconds);
        var waited = TimeSpan.FromMilliseconds(blob.LastModified.ToUnixTimeMilliseconds() - milliseconds);
        var lifetime = claim.IsWaiting ? SlotRequest.PauseAfter(waited) + RenewInterval : 3 * RenewInterval;
        return now - blob.LastModified < lifetime ? claim : null;
    }
}
