using Pipeline.Jobs;

namespace Pipeline.Commands;

/// <summary>What an activity asks for before it starts a program.</summary>
/// <param name="Share">Whose it is.</param>
/// <param name="Needs">What it reserves on its instance.</param>
/// <param name="Labels">The labels that its job requires.</param>
/// <param name="Since">Since when its job has been refused; null if it was not.</param>
internal sealed record SlotRequest(JobShare Share, Resources Needs, IReadOnlyList<string> Labels, DateTime? Since = null)
{
    public SlotClaim ToClaim(string task, DateTime now) => SlotClaim.Create(Share, task, TaskClass.Program, 1, Since ?? now) with
    {
        Labels = Fingerprint.Of(Labels.Select(label => label.ToUpperInvariant()).Order(StringComparer.Ordinal)),
        Reserves = Needs != default,
    };
}

/// <summary>Why an activity has not started its program.</summary>
/// <param name="Note">What the job waits for.</param>
/// <param name="IsLocal">Whether another instance might have started it.</param>
internal sealed record SlotRefusal(string Note, bool IsLocal = false)
{
    private const int MaxInstances = 4;

    /// <summary>Calls an activity, and again at once for a few times while only the instance that received it is full.</summary>
    public static async Task<T> TryInstancesAsync<T>(Func<Task<T>> call, Func<T, SlotRefusal?> refusalOf)
    {
        var report = await call();
        for (var tried = 1; tried < MaxInstances && refusalOf(report) is { IsLocal: true }; tried++)
            report = await call();
        return report;
    }
}
