using Microsoft.Extensions.Logging;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>What the workers of all streams share.</summary>
internal sealed record WorkerServices(
    DefinitionStore Definitions, StateStore States, ReferenceTables References, IObjectStore Store, IPartitionLog Log,
    IShuffleChannel Shuffle, TimeProvider Time, ILogger<StreamRuntime> Logger, PseudonymKeys Keys, StateCompactor Compactor,
    BacklogSlots Backlogs, BatchInterval Batches, StreamOptions Options, DatasetSinkServices Datasets, MemoryBudget Memory,
    SenderTasks Senders, Changelog Changelog, ChangelogStore Changelogs, ChangeSignals Signals, ViewFollowers Followers, ViewHeads Heads,
    ViewRouter Router, InvocationGate Gate, WorkingPartitions Working);

/// <summary>Parameters of the runtime that are not settings.</summary>
internal sealed record StreamOptions
{
    /// <summary>How often an instance ticks its partitions.</summary>
    public TimeSpan TickInterval { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Whether instances are billed while a function runs, and removed when none does.</summary>
    public bool ScalesToZero { get; init; }

    /// <summary>Whether timers read the hubs, in place of triggers.</summary>
    public bool InRounds { get; init; }

    /// <summary>A partition's result of up to so many rows is emitted whole, so that <c>pipeline stream</c> can show it.</summary>
    public long MaxWholeResult { get; init; } = 10_000;
}
