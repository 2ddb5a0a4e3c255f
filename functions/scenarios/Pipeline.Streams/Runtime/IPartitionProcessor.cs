namespace Pipeline.Streams;

/// <summary>Processes one partition from a commit on. Its members are called one at a time.</summary>
internal interface IPartitionProcessor
{
    /// <summary>Advances time where no events arrive.</summary>
    /// <param name="isFirst">Whether the stream has just started or resumed on this host.</param>
    /// <param name="isBehind">Whether the last call failed, so that events that were delivered are missing.</param>
    /// <param name="cancellationToken">Cancels the work.</param>
    Task TickAsync(bool isFirst, bool isBehind, CancellationToken cancellationToken);

    /// <summary>Processes what waits for the query, unless more is expected first.</summary>
    Task FlushAsync(CancellationToken cancellationToken);

    /// <summary>Processes what the hub has, and emits what is due then, however recent the last output is.</summary>
    Task DrainAsync(CancellationToken cancellationToken);

    /// <summary>Processes what the hub has, and emits all open windows, as at the end of the input. Later events correct them.</summary>
    Task FinishAsync(CancellationToken cancellationToken);

    /// <summary>Processes what a round has for the partition, and what the clock has made due. Nothing waits for more afterwards.</summary>
    Task SettleAsync(RoundInput input, bool isBehind, CancellationToken cancellationToken);

    /// <summary>After <see cref="SettleAsync"/>: what the partition has read, and when the clock next gives it work.</summary>
    RestNote Describe();
}
