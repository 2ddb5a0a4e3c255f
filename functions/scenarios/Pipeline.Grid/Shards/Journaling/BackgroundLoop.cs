using System.Threading.Channels;
using Microsoft.Extensions.Logging;

namespace Pipeline.Grid.Journaling;

/// <summary>Runs an operation in the background, once for all the times that it was woken since its last start.</summary>
internal sealed class BackgroundLoop
{
    private readonly Channel<bool> _wakeups =
        Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { FullMode = BoundedChannelFullMode.DropWrite });

    public BackgroundLoop(Func<Task> operation, ILogger logger, CancellationToken stopping)
    {
        // It outlives the request, so it must not act as its caller.
        using (ExecutionContext.SuppressFlow()) Ended = Task.Run(() => RunAsync(operation, logger, stopping), CancellationToken.None);
    }

    public Task Ended { get; }

    public void Wake() => _wakeups.Writer.TryWrite(true);

    private async Task RunAsync(Func<Task> operation, ILogger logger, CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested)
        {
            try
            {
                await _wakeups.Reader.ReadAsync(stopping);
                await operation();
            }
            catch (Exception e)
            {
                if (e is not JournalClosedException && !stopping.IsCancellationRequested)
                    logger.LogWarning(e, "Maintenance of the grid's journal failed, and is tried again. No acknowledged call is lost.");
            }
        }
    }
}
