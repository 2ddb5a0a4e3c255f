using Microsoft.Extensions.Logging;
using Pipeline.Jobs;

namespace Pipeline.Embedded.Cluster;

/// <summary>Reports this member and its tasks: within a second of a change, and three times per failover timeout otherwise.</summary>
internal sealed class Heartbeat(
    ClusterDirectory directory, TaskJournal journal, Func<ClusterMember> describe, TimeSpan timeout, ILogger logger) : IAsyncDisposable
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_leaveTimeout = TimeSpan.FromSeconds(3);

    private readonly PeriodicTimer _timer = new(s_interval);
    private readonly CancellationTokenSource _abort = new();
    private ClusterMember? _reported;
    private Task _loop = Task.CompletedTask;

    /// <summary>Sends the first heartbeat, and starts the loop.</summary>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await ReportAsync(cancellationToken);
        _loop = RunAsync();
    }

    /// <summary>Reports the last tasks, and removes the member from the list.</summary>
    public async ValueTask DisposeAsync()
    {
        _timer.Dispose();
        _abort.CancelAfter(s_leaveTimeout);
        await _loop;
        _abort.Dispose();
    }

    private async Task RunAsync()
    {
        var failing = false;
        while (await _timer.WaitForNextTickAsync())
            failing = !await TryAsync(() => ReportAsync(_abort.Token), log: !failing);
        await TryAsync(() => directory.ReportAsync(journal.TakeFinished(), _abort.Token), log: !failing);
        await TryAsync(() => directory.RemoveMemberAsync(describe().Name, _abort.Token), log: !failing);
    }

    private async Task ReportAsync(CancellationToken cancellationToken)
    {
        var member = describe();
        await directory.ReportAsync(journal.TakeFinished(), cancellationToken);
        if (_reported is { } last && (member.SeenAt - last.SeenAt).Duration() < timeout / 3 && member.Status == last.Status
            && member.Leases.SequenceEqual(last.Leases) && member.Tasks.SequenceEqual(last.Tasks))
        {
            return;
        }

        await directory.ReportAsync(member, cancellationToken);
        _reported = member;
    }

    private async Task<bool> TryAsync(Func<Task> report, bool log)
    {
        try
        {
            await report();
            return true;
        }
        catch (Exception e)
        {
            if (log)
                logger.LogWarning("Cannot send this member's heartbeat: {Message}", e.Message);
            return false;
        }
    }
}
