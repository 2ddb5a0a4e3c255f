namespace Pipeline.Streams;

/// <summary>
/// While events flow, a FLUSH of a stream over views waits until its inputs have passed a barrier together. The waits are by the real
/// clock, as the work of the other streams is.
/// </summary>
internal sealed class AlignmentWait(ActiveStream stream, ViewFollowers followers)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(100);

    private readonly long _started = TimeProvider.System.GetTimestamp();

    /// <summary>Waits before the next attempt, and has the views below publish at their fastest pace meanwhile.</summary>
    /// <exception cref="ConflictException">An input does not advance.</exception>
    public async Task NextAsync(CancellationToken ct)
    {
        if (TimeProvider.System.GetElapsedTime(_started) > s_timeout || !await followers.AreInputsRunningAsync(stream, ct))
        {
            throw new ConflictException($"The stream '{stream.Name}' reads its inputs at the same positions of their sources, and one of "
                + "its views is paused, failing or behind. Resume or repair that view.");
        }

        await followers.SubscribeAsync(stream.Name, ct);
        await Task.Delay(s_pollInterval, TimeProvider.System, ct);
    }
}
