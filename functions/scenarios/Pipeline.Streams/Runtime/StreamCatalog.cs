using Microsoft.Extensions.Logging;
using Pipeline.Sql;

namespace Pipeline.Streams;

/// <summary>The streams as this host knows them: it looks for changes at most every second.</summary>
internal sealed partial class StreamCatalog(
    DefinitionStore definitions, StreamCompiler compiler, InvocationGate gate, TimeProvider time, ILogger<StreamCatalog> logger)
    : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    // On Azure, each listing is billed as a write. A change of a stream takes its partitions away, and so shortens this time.
    private static readonly TimeSpan SteadyInterval = TimeSpan.FromSeconds(4);

    // What keeps a stream from running may be mended elsewhere: a dataset that is missing comes.
    private static readonly TimeSpan RetryBroken = TimeSpan.FromSeconds(10);

    // By then nobody works with a version any more that was replaced.
    private static readonly TimeSpan Retirement = TimeSpan.FromMinutes(2);

    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly Dictionary<string, (string ETag, string Reason, long At)> _broken = new(StringComparer.Ordinal);
    private readonly Queue<(ActiveStream Stream, long At)> _retired = new();
    private IReadOnlyList<ActiveStream> _streams = [];
    private long _lookedAt;
    private int _changes;
    private int _seen = -1;

    /// <summary>All streams that can run, as they were at most a second ago.</summary>
    public async Task<IReadOnlyList<ActiveStream>> StreamsAsync(CancellationToken cancellationToken)
    {
        if (IsFresh())
            return _streams;
        await _turn.WaitAsync(cancellationToken);
        try
        {
            if (!IsFresh())
            {
                // A change that comes while it looks may be one that it does not see.
                var changes = Volatile.Read(ref _changes);
                _streams = await LookAsync(cancellationToken);
                _lookedAt = time.GetTimestamp();
                _seen = changes;
            }
            return _streams;
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Makes the next call look for changes: this host has just made one.</summary>
    public void Invalidate() => Interlocked.Increment(ref _changes);

    /// <summary>Why a stream cannot run; null where it can.</summary>
    public string? FaultOf(string name)
    {
        lock (_broken)
            return _broken.TryGetValue(name, out var fault) ? fault.Reason : null;
    }

    /// <inheritdoc/>
    public void Dispose() => _turn.Dispose();

    private bool IsFresh() => _seen == Volatile.Read(ref _changes)
        && time.GetElapsedTime(_lookedAt) < (gate.IsSteadySince(_lookedAt) ? SteadyInterval : Interval);

    private async Task<IReadOnlyList<ActiveStream>> LookAsync(CancellationToken cancellationToken)
    {
        Storage.AccessContext.Leave();
        var known = _streams.ToDictionary(s => s.Name, StringComparer.Ordinal);
        var streams = new List<ActiveStream>();
        foreach (var (name, etag) in await definitions.ListAsync(cancellationToken))
        {
            if (known.GetValueOrDefault(name) is { } same && same.ETag == etag)
                streams.Add(same);
            else if (await LoadAsync(name, etag, cancellationToken) is { } loaded)
                streams.Add(loaded);
        }
        foreach (var gone in _streams.Except(streams))
            _retired.Enqueue((gone, time.GetTimestamp()));
        while (_retired.TryPeek(out var oldest) && time.GetElapsedTime(oldest.At) > Retirement)
            await _retired.Dequeue().Stream.Compiled.DisposeAsync();
        return streams;
    }

    private async Task<ActiveStream?> LoadAsync(string name, string etag, CancellationToken cancellationToken)
    {
        lock (_broken)
        {
            if (_broken.TryGetValue(name, out var known) && known.ETag == etag && time.GetElapsedTime(known.At) < RetryBroken)
                return null;
        }
        try
        {
            if (await definitions.FindAsync(name, cancellationToken) is not var (definition, version))
                return null;
            var compiled = await compiler.CompileAsync(
                name, definition.Spec, definition.Model, cancellationToken, definition, checksOutputs: false);
            var stream = new ActiveStream(definition, version, compiled with { GathersEvents = definition.GathersEvents });
            lock (_broken)
                _broken.Remove(name);
            return stream;
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            // It was sound when it was put: a dataset or a setting that it names has changed since, or cannot be read right now. The others go on.
            lock (_broken)
                _broken[name] = (etag, e.Message, time.GetTimestamp());
            LogBroken(name, e.Message);
            return null;
        }
    }

    [LoggerMessage(1, LogLevel.Error, "Stream '{Stream}' cannot run: {Reason}")]
    private partial void LogBroken(string stream, string reason);
}

/// <summary>A stream that runs on this host: one version of its definition, compiled.</summary>
internal sealed record ActiveStream(StreamDefinition Definition, string ETag, CompiledStream Compiled)
{
    /// <summary>The stream's name.</summary>
    public string Name => Definition.Name;

    /// <summary>The spec.</summary>
    public StreamSpec Spec => Compiled.Spec;

    /// <summary>The query.</summary>
    public StreamQuery Query => Compiled.Query;

    /// <summary>What this generation must not send again; null for nothing.</summary>
    public DeliveredRows? DeliveredRows => Definition.DeliveredRows?.Generation == Definition.Generation ? Definition.DeliveredRows : null;

    /// <summary>How far the generation before this one had emitted its results; null if that is nothing to catch up with.</summary>
    public long? EmittedBefore => Definition.Emitted?.Generation == Definition.Generation ? Definition.Emitted.Watermark : null;

    /// <summary>How long after its end the state holds a window for corrections, in microseconds.</summary>
    public long AllowedLateness => Math.Max(Micros.Of(Spec.Late.Allowed), LatePolicy.HoldOf(this));

    /// <summary>How this version lays out its state.</summary>
    public StoredLayout Layout => field ??= StoredLayout.Of(this);

    /// <summary>Whether several partitions write the same key of a sink, so that one may delete what another has inserted.</summary>
    public bool SplitsSinkKeys => Definition.StateLayout <= StateLayout.Release11 && Query is { IsTotal: true, HasHistory: false }
        && Query.Shuffle([]) == ShuffleBy.Keys && !Query.ShuffleKeys.SequenceEqual(Query.ForSinks(KeysOfSinks, false).ShuffleKeys);

    private List<IEnumerable<int>> KeysOfSinks =>
        [.. Compiled.Sinks.Where(sink => sink.Key is not null).Select(sink => TotalsChanges.PositionsOf(sink.Key!, Compiled.Result))];

    /// <summary>The partitions of its hubs, by <see cref="HubPartition"/>.</summary>
    public Task<IReadOnlyList<int>> InputsAsync(IPartitionLog log, CancellationToken cancellationToken) =>
        HubPartition.AllAsync(log, Compiled.ReadsViewsTogether ? [Spec.Hub] : Spec.Sources.Select(s => s.Hub), cancellationToken);

    /// <summary>Whether one of its sources is a Kafka topic.</summary>
    public bool ReadsTopics => Spec.Sources.Any(source => KafkaTopic.Of(source.Hub) is not null);

    /// <summary>Whether a partition reads a live view.</summary>
    public bool ReadsViewAt(StreamPlace place) =>
        place.Stage == StreamStage.Input && ViewHub.Is(Spec.Sources[HubPartition.Of(place.Partition).Source].Hub);

    /// <summary>The stage whose partitions emit its results.</summary>
    public StreamStage LastStage => Compiled.IsShuffled ? StreamStage.Shuffle : StreamStage.Input;

    /// <summary>The partitions of its shuffle; none if it has none.</summary>
    public IEnumerable<StreamPlace> Shuffles => Enumerable.Range(0, Compiled.IsShuffled ? Definition.ShufflePartitions : 0)
        .Select(partition => Place(StreamStage.Shuffle, partition));

    /// <summary>One of its partitions.</summary>
    public StreamPlace Place(StreamStage stage, int partition) => new(Name, Definition.Generation, stage, partition);
}
