using System.Text.Json.Serialization;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Extensions.DependencyInjection;

namespace Pipeline.Jobs;

/// <summary>What an orchestration asks for.</summary>
/// <param name="Name">Names the orchestration within its job.</param>
/// <param name="Width">How many tasks are ready; 0 ends its claim.</param>
/// <param name="Since">Since when it has asked.</param>
/// <param name="TaskSeconds">How long a task is expected to take.</param>
public sealed record SlotDemand(string Name, int Width, DateTime Since, double TaskSeconds)
{
    [JsonInclude]
    internal JobShare Share { get; init; } = JobShare.None;

    [JsonInclude]
    internal TaskClass Class { get; init; }
}

/// <summary>Tells orchestrations their share of the slots of several instances.</summary>
public sealed class SlotActivities(IServiceProvider services)
{
    // Jobs end their claims. Only those of an orchestration that was terminated directly have to expire.
    private const int MinClaimSeconds = 600;

    private SlotLedger Ledger => services.GetRequiredService<SlotLedger>();

    /// <summary>Replaces an orchestration's claim, and returns how many slots it may use. Peers get all that they need, or none.</summary>
    [Function(nameof(ClaimSlots))]
    public async Task<double> ClaimSlots([ActivityTrigger] SlotDemand demand, CancellationToken cancellationToken)
    {
        var claim = SlotClaim.Create(demand.Share, demand.Name, demand.Class, demand.Width, demand.Since) with
        {
            Seconds = MinClaimSeconds + (int)(2 * demand.TaskSeconds),
        };
        var claims = await Ledger.ReadAsync(cancellationToken);
        var outdated = claims.FindAll(IsOwn);
        if (demand.Width == 0 || await Ledger.ReadPoolAsync(cancellationToken) is not { } pool)
        {
            await Ledger.DeleteAsync(outdated);
            return demand.Width;
        }
        if (demand.Class == TaskClass.Short)
        {
            await ReplaceAsync(claim);
            return UsageOf(claims).AllotShort(claim);
        }
        if (UsageOf(claims).AdmitsPeers(claim))
        {
            // Of two that claim the last slots at once, at least one sees the other now.
            await ReplaceAsync(claim);
            if (UsageOf(await Ledger.ReadAsync(cancellationToken)).AdmitsPeers(claim))
                return demand.Width;
        }
        await ReplaceAsync(claim with { Task = SlotClaim.Waiting });
        return 0;

        bool IsOwn(SlotClaim other) => other.Share.Job == claim.Share.Job && (other.Task == claim.Task || other.IsWaiting);

        SlotUsage UsageOf(List<SlotClaim> all) => new(pool, all.FindAll(other => !IsOwn(other)));

        async Task ReplaceAsync(SlotClaim next)
        {
            await Ledger.WriteAsync(next, cancellationToken);
            await Ledger.DeleteAsync(outdated.Where(old => old != next));
            outdated = [next];
        }
    }
}
