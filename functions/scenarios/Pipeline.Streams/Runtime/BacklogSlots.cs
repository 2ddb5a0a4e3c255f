namespace Pipeline.Streams;

/// <summary>Limits how many partitions of an instance read a backlog at a time: each holds about 50 MB of events.</summary>
internal sealed class BacklogSlots : IDisposable
{
    private readonly SemaphoreSlim _slots = new(Math.Max(8, Environment.ProcessorCount));

    /// <summary>Runs work in a slot.</summary>
    public async Task RunAsync(Func<Task> work)
    {
        await _slots.WaitAsync();
        try
        {
            await work();
        }
        finally
        {
            _slots.Release();
        }
    }

    /// <inheritdoc/>
    public void Dispose() => _slots.Dispose();
}
