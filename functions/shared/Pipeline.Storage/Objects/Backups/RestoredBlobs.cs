using System.Globalization;
using BitFaster.Caching.Lru;

namespace Pipeline.Storage;

/// <summary>
/// The ETags and times that restored blobs had before, which they carry as metadata. Stored documents refer to versions by ETag, so a
/// restored object keeps its own until it is written again.
/// </summary>
internal sealed class RestoredBlobs
{
    private const string Key = "pipelinerestored";

    private readonly Lazy<ConcurrentLru<(string Container, string Path, string ETag), string>> _actual = new(() => new(16_384));

    /// <summary>The metadata of a blob that stands for a version.</summary>
    public static Dictionary<string, string> MetadataOf(ObjectInfo version) => new()
    {
        [Key] = string.Create(
            CultureInfo.InvariantCulture, $"{version.Length} {version.LastModified.UtcTicks} {Uri.EscapeDataString(version.ETag)}"),
    };

    /// <summary>The version that a blob stands for.</summary>
    public ObjectInfo Apply(ObjectInfo blob, IDictionary<string, string>? metadata)
    {
        // Some tools keep the metadata of a blob that they overwrite.
        if (metadata is null || !metadata.TryGetValue(Key, out var value) || value.Split(' ') is not [var length, var time, var etag]
            || length != blob.Length.ToString(CultureInfo.InvariantCulture)
            || !long.TryParse(time, NumberStyles.None, CultureInfo.InvariantCulture, out var ticks) || ticks > DateTime.MaxValue.Ticks)
            return blob;
        var version = blob with { ETag = Uri.UnescapeDataString(etag), LastModified = new(ticks, TimeSpan.Zero), IsRestored = true };
        _actual.Value.AddOrUpdate((blob.Container, blob.Path, version.ETag), blob.ETag);
        return version;
    }

    /// <summary>The ETag by which the service knows a version, as far as its blob was seen lately.</summary>
    public string? Actual(string container, string path, string? etag) =>
        etag is not null && _actual.IsValueCreated && _actual.Value.TryGet((container, path, etag), out var actual) ? actual : etag;
}
