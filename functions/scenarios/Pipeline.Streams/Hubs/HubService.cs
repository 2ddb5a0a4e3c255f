namespace Pipeline.Streams;

/// <summary>Lists the app's hubs, and creates and deletes those of the local runtime.</summary>
public sealed class HubService
{
    /// <summary>What to do where hubs cannot be created.</summary>
    internal const string TriggerLimit =
        "On Azure, in a cluster and with an external namespace, the app has four hub triggers: "
        + "the settings PipelineHub1 to PipelineHub4 list the hubs it listens to.";

    private readonly HubSlots _slots;
    private readonly IPartitionLog _log;
    private readonly DefinitionStore _streams;
    private readonly IEventHubSender _sender;
    private readonly IHubNamespace? _local;

    internal HubService(HubSlots slots, IPartitionLog log, DefinitionStore streams, IEventHubSender sender, IHubNamespace? local) =>
        (_slots, _log, _streams, _sender, _local) = (slots, log, streams, sender, local);

    /// <summary>Takes posted events.</summary>
    internal HubPosts Posts { get; init; } = null!;

    private IHubNamespace Local => _local is { IsInUse: true }
        ? _local
        : throw new ConflictException($"Only the local runtime on one machine creates and deletes hubs. {TriggerLimit}");

    /// <summary>The hubs that streams can read, by name.</summary>
    public async Task<HubList> ListAsync(CancellationToken cancellationToken)
    {
        var streams = (await _streams.ReadAllAsync(cancellationToken)).Definitions;
        var hubs = new List<HubView>();
        foreach (var name in NamesOf(_slots, _local).Order(StringComparer.OrdinalIgnoreCase))
            hubs.Add(await ViewAsync(name, streams, cancellationToken));
        return new HubList(hubs);
    }

    /// <summary>Creates a hub, unless it exists.</summary>
    /// <returns>The hub, and whether it is new.</returns>
    /// <exception cref="ConflictException">Hubs cannot be created here, or it exists with another partition count.</exception>
    public async Task<(HubView View, bool IsNew)> CreateAsync(
        string name, int? partitions, TimeSpan? retention, CancellationToken cancellationToken)
    {
        if (Local.FaultOf(name) is { } fault)
            throw new SpecException("", fault, ProblemTypes.InvalidRequest);
        var isNew = Local.Create(name, partitions, retention);
        var view = await ViewAsync(name, (await _streams.ReadAllAsync(cancellationToken)).Definitions, cancellationToken);
        if (partitions is not null && partitions != view.Partitions)
            throw new ConflictException($"Hub '{name}' exists with {view.Partitions} partitions. To change that, delete it first.");
        if (!isNew && retention is not null)
            throw new ConflictException($"Hub '{name}' exists. To change its retention, declare it in the settings, or delete it first.");
        return (view, isNew);
    }

    /// <summary>Deletes a hub with its events.</summary>
    /// <returns>False where there is none.</returns>
    /// <exception cref="ConflictException">Hubs cannot be deleted here, or a stream uses it.</exception>
    public async Task<bool> DeleteAsync(string name, CancellationToken cancellationToken)
    {
        var local = Local;
        if (UsersOf(name, (await _streams.ReadAllAsync(cancellationToken)).Definitions) is [_, ..] users)
            throw new ConflictException($"Hub '{name}' is used by these streams: {string.Join(", ", users)}. Change or delete them first.");
        if (!local.Delete(name))
            return false;
        (_sender as EventHubSender)?.Forget(name);
        return true;
    }

    /// <inheritdoc cref="HubPosts.ListSourcesAsync"/>
    internal async Task<HubSourceList> ListSourcesAsync(string name, CancellationToken ct) =>
        await Posts.ListSourcesAsync(Resolve(name), (await _streams.ReadAllAsync(ct)).Definitions, ct);

    /// <summary>The name of a hub that streams can read, in its own case.</summary>
    /// <exception cref="NotFoundException">There is no such hub.</exception>
    internal string Resolve(string name) =>
        NamesOf(_slots, _local).FirstOrDefault(hub => hub.Equals(name, StringComparison.OrdinalIgnoreCase))
        ?? throw new NotFoundException("hub", name, "/api/hubs");

    /// <summary>The names of the hubs that streams can read.</summary>
    internal static IReadOnlyList<string> NamesOf(HubSlots slots, IHubNamespace? local) => local is { IsInUse: true }
        ? [.. local.Names.Except([slots.ShuffleHub], StringComparer.OrdinalIgnoreCase).Order(StringComparer.OrdinalIgnoreCase)]
        : slots.Names;

    private static List<string> UsersOf(string hub, IReadOnlyList<StreamDefinition> streams) =>
    [
        .. streams.Where(stream => stream.Hubs.Concat(StreamDatasets.HubsOf(stream.Spec)).Contains(hub, StringComparer.OrdinalIgnoreCase))
            .Select(stream => stream.Name),
    ];

    private async Task<HubView> ViewAsync(string name, IReadOnlyList<StreamDefinition> streams, CancellationToken cancellationToken)
    {
        var partitions = await _log.CountPartitionsAsync(name, cancellationToken);
        var ranges =
            await Task.WhenAll(Enumerable.Range(0, partitions).Select(partition => _log.RangeAsync(name, partition, cancellationToken)));
        return new HubView(name, partitions, ranges.Sum(range => range.Last + 1 - range.First), UsersOf(name, streams));
    }
}
