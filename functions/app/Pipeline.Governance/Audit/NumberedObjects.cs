using System.Globalization;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Objects that are numbered from 1, in blocks that can be listed separately.</summary>
/// <param name="store">The store.</param>
/// <param name="folder">Their folder, with its slash.</param>
/// <param name="separator">What stands between the digits of a block and those within it.</param>
internal sealed class NumberedObjects(IObjectStore store, string folder, string separator = "/")
{
    public const int BlockLength = 1_000;

    public string PathOf(long number) =>
        string.Create(CultureInfo.InvariantCulture, $"{PrefixOf(number / BlockLength)}{number % BlockLength:D3}.json");

    public async Task<bool> ExistsAsync(long number, CancellationToken ct) =>
        await store.FindAsync(AuditLog.Container, PathOf(number), ct) is not null;

    /// <summary>
    /// The highest number in the block of <paramref name="from"/> and those after it; 0 if they are empty. It lists, because probing
    /// would take a deleted object for the end.
    /// </summary>
    public async Task<long> FindLastAsync(long from, CancellationToken ct)
    {
        var block = from / BlockLength;
        var last = await ListLastAsync(PrefixOf(block), ct);
        while (await ListLastAsync(PrefixOf(++block), ct) is > 0 and var later)
            last = later;
        return last;
    }

    /// <summary>The highest number of all, by a listing of all.</summary>
    public Task<long> ListLastAsync(CancellationToken ct) => ListLastAsync(folder, ct);

    private string PrefixOf(long block) => string.Create(CultureInfo.InvariantCulture, $"{folder}{block:D9}{separator}");

    private async Task<long> ListLastAsync(string prefix, CancellationToken ct)
    {
        var last = 0L;
        await foreach (var found in store.ListAsync(AuditLog.Container, prefix, ct))
        {
            var digits = Path.GetFileNameWithoutExtension(found.Path[folder.Length..].Replace("/", "", StringComparison.Ordinal));
            if (long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && found.Path == PathOf(number))
                last = Math.Max(last, number);
        }
        return last;
    }
}
