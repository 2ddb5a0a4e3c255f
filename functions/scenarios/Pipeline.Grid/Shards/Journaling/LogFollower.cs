using Pipeline.Grid.Log;
using Pipeline.Grid.State;

namespace Pipeline.Grid.Journaling;

/// <summary>Reads a shard's log apart from its writer, so that no call waits for a commit.</summary>
internal sealed class LogFollower(LogReader reader) : IDisposable
{
    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>Reads the new commits, and lends the state and the number of its last commit.</summary>
    public async Task ReadAsync(Action<GridState, long> use, CancellationToken ct)
    {
        await _turn.WaitAsync(ct);
        try
        {
            await reader.CatchUpAsync(ct);
            use(reader.State, reader.Number);
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();
}
