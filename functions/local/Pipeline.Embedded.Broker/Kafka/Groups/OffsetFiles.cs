using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Logging;

namespace Pipeline.Embedded.EventHubs.Kafka.Groups;

/// <summary>Keeps how far consumer groups have read: a file for each group below each hub's folder, so that it goes when the hub goes.</summary>
/// <param name="logger">Where is said that a file is damaged.</param>
internal sealed class OffsetFiles(ILogger logger)
{
    private static readonly JsonSerializerOptions s_json = new(JsonSerializerDefaults.Web) { WriteIndented = true };

    private readonly Lock _lock = new();

    /// <summary>How far a group has read a hub, by partition.</summary>
    public IReadOnlyDictionary<int, CommittedOffset> Read(EventHub hub, string group)
    {
        lock (_lock)
        {
            return ReadFile(PathOf(hub, group)).Partitions;
        }
    }

    /// <summary>Keeps how far a group has read some partitions; it is safe on the disk when this returns.</summary>
    public void Write(EventHub hub, string group, IEnumerable<KeyValuePair<int, CommittedOffset>> offsets)
    {
        var path = PathOf(hub, group);
        lock (_lock)
        {
            var partitions = ReadFile(path).Partitions;
            foreach (var (partition, offset) in offsets) partitions[partition] = offset;
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            AtomicFile.Write(path, JsonSerializer.SerializeToUtf8Bytes(new Content(group, partitions), s_json));
        }
    }

    // Names of groups may hold anything.
    private static string PathOf(EventHub hub, string group) =>
        Path.Combine(hub.Folder, "kafka-groups", $"{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(group)).AsSpan(0, 16))}.json");

    private Content ReadFile(string path)
    {
        try
        {
            if (AtomicFile.TryRead(path) is not { } bytes) return new Content("", []);
            if (JsonSerializer.Deserialize<Content>(bytes, s_json) is { Partitions: not null } content) return content;
            logger.LogWarning("{File} contains no offsets; the group starts as if none were committed.", path);
        }
        catch (JsonException e)
        {
            logger.LogWarning("{File} is corrupt: {Reason} The group starts as if no offsets were committed.", path, e.Message);
        }

        return new Content("", []);
    }

    private sealed record Content(string Group, Dictionary<int, CommittedOffset> Partitions);
}
