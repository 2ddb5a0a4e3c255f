using System.Globalization;
using Pipeline.Storage;

namespace Pipeline.Uploads;

/// <summary>
/// Files that are too large for one request come in parts, each an object of its own: <c>_parts/{sha256}/{offset}</c> in the dataset's folder, by the checksum of the
/// whole file. What has arrived before a connection broke is kept; a file that joins them has that checksum, or is not written.
/// </summary>
public sealed class FileParts(IObjectStore store)
{
    /// <summary>How much of a file has arrived without a gap, in bytes.</summary>
    public async Task<long> LengthAsync(string dataset, string sha256, CancellationToken cancellationToken) =>
        (await ListAsync(dataset, sha256, cancellationToken)).Sum(p => p.Length);

    /// <summary>Takes one part. The same one again changes nothing.</summary>
    /// <param name="dataset">The dataset.</param>
    /// <param name="sha256">The checksum of the whole file, in lower-case hexadecimal.</param>
    /// <param name="offset">Where in the file the part begins.</param>
    /// <param name="content">Its bytes.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public Task<ObjectInfo> WriteAsync(string dataset, string sha256, long offset, Stream content, CancellationToken cancellationToken) =>
        store.WriteIdenticalAsync(
            DatasetFolders.Container, string.Create(CultureInfo.InvariantCulture, $"{Folder(dataset, sha256)}{offset:D15}"), content,
            cancellationToken);

    /// <summary>The whole file. Reading it fails at its end if the checksum is another.</summary>
    internal async Task<Stream> OpenAsync(string dataset, string sha256, CancellationToken cancellationToken) =>
        new VerifiedStream(store, DatasetFolders.Container, [.. (await ListAsync(dataset, sha256, cancellationToken)).Select(p => p.Path)], sha256);

    /// <summary>Removes the parts of a file.</summary>
    public async Task RemoveAsync(string dataset, string sha256, CancellationToken cancellationToken)
    {
        foreach (var path in await store.ListAsync(DatasetFolders.Container, Folder(dataset, sha256), cancellationToken).Select(p => p.Path).ToListAsync(cancellationToken))
            await store.DeleteAsync(DatasetFolders.Container, path, cancellationToken);
    }

    private async Task<List<ObjectInfo>> ListAsync(string dataset, string sha256, CancellationToken cancellationToken)
    {
        var (parts, end) = (new List<ObjectInfo>(), 0L);
        await foreach (var part in store.ListSortedAsync(DatasetFolders.Container, Folder(dataset, sha256), cancellationToken))
        {
            var offset = long.Parse(part.Path[(part.Path.LastIndexOf('/') + 1)..], CultureInfo.InvariantCulture);
            if (offset < end) continue; // Clients with different part sizes overlap.
            if (offset > end) break;
            parts.Add(part);
            end += part.Length;
        }

        return parts;
    }

    private static string Folder(string dataset, string sha256)
    {
        ObjectName.CheckSegment(dataset);
        return sha256 is { Length: 64 } && sha256.All(char.IsAsciiHexDigitLower) ? $"{dataset}/{DatasetFolders.Parts}/{sha256}/"
            : throw new SpecException("",
                "The checksum must be the file's SHA-256 as 64 lower-case hexadecimal digits.", ProblemTypes.InvalidRequest);
    }
}
