using System.Runtime.ExceptionServices;

namespace Pipeline.Storage;

/// <summary>Walks names in their order and in parts, so that the walk can pause, and another process can continue it.</summary>
/// <param name="after">The last name that an earlier walk has finished; null to start at the first.</param>
/// <param name="saveAsync">Stores the cursor between two parts, and returns whether to go on. Null never pauses.</param>
internal sealed class NameCursor(string? after = null, Func<NameCursor, Task<bool>>? saveAsync = null)
{
    public const int NamesPerPart = 16;

    private Exception? _error;

    /// <summary>The last name that is finished; null before the first.</summary>
    public string? After { get; private set; } = after;

    /// <summary>Whether the walk has ended its last part.</summary>
    public bool IsAtEnd { get; private set; }

    /// <summary>Whether the walk has stopped because it was told to.</summary>
    public bool IsPaused { get; private set; }

    /// <summary>Whether the work has failed for a name.</summary>
    public bool HasErrors => _error is not null;

    /// <summary>Runs the names of a part concurrently. An error holds up no other name, and is thrown at the pause or the end.</summary>
    public async Task ForEachAsync(IEnumerable<string> names, Func<string, Task> run, CancellationToken ct)
    {
        var parts = names.Where(name => string.CompareOrdinal(name, After) > 0).Order(StringComparer.Ordinal).Chunk(NamesPerPart).ToList();
        foreach (var part in parts)
        {
            await Concurrent.ForEachAsync(part, RunAsync, ct);
            After = part[^1];
            IsPaused = part != parts[^1] && saveAsync is not null && !await saveAsync(this);
            if (IsPaused) break;
        }

        IsAtEnd = !IsPaused;
        if (_error is not null) ExceptionDispatchInfo.Throw(_error);

        async Task RunAsync(string name)
        {
            try
            {
                await run(name);
            }
            catch (Exception e) when (!ct.IsCancellationRequested)
            {
                Interlocked.CompareExchange(ref _error, e, null);
            }
        }
    }
}
