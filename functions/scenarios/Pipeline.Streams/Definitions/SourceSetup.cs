using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Configuration;
using Pipeline.Jobs;

namespace Pipeline.Streams;

/// <summary>What applying a spec needs from its sources: connections, columns from schemas, new hubs, and start offsets.</summary>
internal sealed class SourceSetup(
    IPartitionLog log, HubSlots slots, IConfiguration configuration, IKafkaLog? kafka = null, ISchemaRegistries? registries = null,
    IHubNamespace? local = null)
{
    private const string NoConnector = "This app does not include the Kafka connector.";

    private static readonly SourceFields s_fields = new(new SpecTable());

    /// <summary>The hubs that a spec may read; null for any.</summary>
    public IReadOnlyCollection<string>? Hubs => local is { IsInUse: true } ? null : slots.Names;

    /// <summary>The schema registries; null without the connector.</summary>
    public ISchemaRegistries? Registries => registries;

    /// <summary>Finds connections that the settings lack, and names that no hub can have.</summary>
    public void Check(StreamSpec spec, List<SpecFault> faults)
    {
        foreach (var (index, source) in spec.Sources.Index().Where(source => !ViewHub.Is(source.Item.Hub)))
        {
            var at = index == 0 ? "" : $"/join/{SpecReader.Escape(spec.Joins[index - 1].Name)}";
            if (KafkaTopic.Of(source.Hub) is { } topic)
                Add($"{at}/kafka", kafka is null ? NoConnector : kafka.FaultOf(topic.Connection));
            else if (Hubs is null && source.Hub.Equals(slots.ShuffleHub, StringComparison.OrdinalIgnoreCase))
                Add($"{at}/hub", $"The hub '{source.Hub}' is internal. Use another name.");
            else if (Hubs is null && source.Hub.Length > 0)
                Add($"{at}/hub", local!.FaultOf(source.Hub));
            if (source.Registry is { } registry)
                Add($"{at}/registry", registries is null ? NoConnector : registries.FaultOf(registry.Connection));
        }

        void Add(string pointer, string? fault)
        {
            if (fault is not null)
                faults.Add(new SpecFault(pointer, fault));
        }
    }

    /// <summary>The spec with the columns and the version of each schema from which it takes its columns.</summary>
    /// <exception cref="SpecException">A subject does not exist, or gives no columns.</exception>
    public async Task<JsonElement> ResolveAsync(JsonElement document, CancellationToken cancellationToken)
    {
        if (registries is null || document.ValueKind != JsonValueKind.Object)
            return document;
        var root = JsonObject.Create(document)!;
        var isChanged = await ResolveAsync(root, "", cancellationToken);
        foreach (var (name, joined) in root["join"] as JsonObject ?? [])
            isChanged |= joined is JsonObject source && await ResolveAsync(source, $"/join/{SpecReader.Escape(name)}", cancellationToken);
        return isChanged ? JsonSerializer.SerializeToElement(root) : document;
    }

    /// <summary>Creates the local hubs that a stream needs, and makes sure that its other sources and sinks exist.</summary>
    /// <returns>The hubs that are new; in a dry run, that would be.</returns>
    /// <exception cref="SpecException">The stream needs the timer, which is disabled.</exception>
    /// <exception cref="EventHubException">One does not exist, or cannot be reached.</exception>
    public async Task<IReadOnlyList<string>> PrepareAsync(CompiledStream stream, bool isTrial, CancellationToken cancellationToken)
    {
        var sources = stream.Spec.Sources.Select(source => source.Hub).ToList();
        EnsureTimer(sources);
        var sinks = stream.Sinks.SelectMany(sink => sink is HubSink { Topic: { } topic } ? [topic.Hub] : sink.Hubs).ToList();
        var missing = sources.Union(sinks, StringComparer.OrdinalIgnoreCase).Where(IsNew).ToList();
        if (missing.Select(hub => local!.FaultOf(hub)).OfType<string>().FirstOrDefault() is { } fault)
            throw new SpecException("/sinks", fault);
        foreach (var hub in sources.Where(hub => KafkaTopic.Of(hub) is not null).Concat(sinks)
            .Except(missing, StringComparer.OrdinalIgnoreCase))
            await log.CountPartitionsAsync(hub, cancellationToken);
        return isTrial ? missing : missing.FindAll(hub => local!.Create(hub));
    }

    /// <summary>Whether a hub is a local one that does not exist yet.</summary>
    public bool IsNew(string hub) =>
        local is { IsInUse: true } && KafkaTopic.Of(hub) is null && !ViewHub.Is(hub)
        && !local.Names.Contains(hub, StringComparer.OrdinalIgnoreCase);

    /// <summary>Says that a hub is new, as its name may be a typo.</summary>
    public string DescribeNew(string hub) =>
        $" The hub '{hub}' is new.{(NearestName.Find(hub, local!.Names.Except([hub])) is { } near ? $" Did you mean '{near}'?" : "")}";

    /// <summary>
    /// Turns a start time into offsets for Kafka partitions. Their timestamps come from producers, so a record that is written after the
    /// start may well have an earlier one.
    /// </summary>
    public async Task<StreamDefinition> PinStartAsync(StreamDefinition stream, DateTimeOffset now, CancellationToken cancellationToken)
    {
        if (stream.From.Time is not { } time || time > now || stream.Hubs.All(hub => KafkaTopic.Of(hub) is null))
            return stream;
        var after = stream.From.After?.ToDictionary() ?? [];
        foreach (var number in await HubPartition.AllAsync(log, stream.Hubs, cancellationToken))
        {
            var (source, partition) = HubPartition.Of(number);
            if (after.ContainsKey(number) || KafkaTopic.Of(stream.Hubs[source]) is null)
                continue;
            after[number] = time == now
                ? (await log.RangeAsync(stream.Hubs[source], partition, cancellationToken)).Last
                : await log.FirstSinceAsync(stream.Hubs[source], partition, time, cancellationToken) - 1;
        }

        return stream with { From = stream.From with { After = after } };
    }

    // Only the timer starts reading a source that no trigger delivers, such as a Kafka topic.
    private void EnsureTimer(List<string> sources)
    {
        var isDisabled = FunctionSettings.IsDisabled(configuration, "StreamTick");
        if (isDisabled && sources.Except(slots.Names, StringComparer.OrdinalIgnoreCase).Any())
        {
            throw new SpecException("", "Streams are disabled in this app, so this one would never read its source. "
                + "On Azure, run 'azd env set PIPELINE_STREAMS true' and 'azd provision'. "
                + "Elsewhere, remove the setting AzureWebJobs.StreamTick.Disabled.");
        }
    }

    // Faults in the fields are left to the compiler, which reports all of them together.
    private async Task<bool> ResolveAsync(JsonObject source, string at, CancellationToken cancellationToken)
    {
        if (source["registry"] is null)
            return false;
        var faults = new List<SpecFault>();
        var (_, registry) = s_fields.Read(SpecReader.Open(JsonSerializer.SerializeToElement(source), faults), null);
        var hasColumns = source["columns"] is not null;
        if (faults.Count > 0 || registry is null || (hasColumns && registry.Version is null)
            || registries!.FaultOf(registry.Connection) is not null)
            return false;
        try
        {
            var (version, columns) = await registries.ColumnsAsync(registry, cancellationToken);
            if (hasColumns)
                return false;
            source["columns"] = SchemaColumns.ToSpec(columns, source);
            var pinned = source["registry"] is JsonObject given
                ? given.DeepClone()
                : new JsonObject { ["connection"] = registry.Connection };
            (pinned["subject"], pinned["version"]) = (registry.Subject, version);
            source["registry"] = pinned;
            return true;
        }
        catch (FormatException e)
        {
            throw new SpecException($"{at}/registry", e.Message);
        }
    }
}
