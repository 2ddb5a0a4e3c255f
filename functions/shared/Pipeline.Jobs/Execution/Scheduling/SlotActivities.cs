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
        if (demand.Width == 0 || await Ledger.ReadPoolAsync(cancellationToken) is not { } pool)
        {
            await Ledger.Jobs.RemoveAsync(IsOwn, cancellationToken);
            return demand.Width;
        }
        var programs = await Ledger.ReadShardedAsync(pool, cancellationToken);
        return await Ledger.Jobs.UpdateAsync(claims =>
        {
            var usage = new SlotUsage(pool, [.. claims.Where(other => !IsOwn(other)), .. programs]);
            if (demand.Class == TaskClass.Short)
            {
                Ledger.Jobs.Replace(claims, IsOwn, claim);
                return usage.AllotShort(claim);
            }
            var isAdmitted = usage.AdmitsPeers(claim);
            Ledger.Jobs.Replace(claims, IsOwn, isAdmitted ? claim : claim with { Task = SlotClaim.Waiting });
            return isAdmitted ? demand.Width : 0;
        }, cancellationToken);

        bool IsOwn(SlotClaim other) => other.Share.Job == claim.Share.Job && (other.Task == claim.Task || other.IsWaiting);
    }
}
