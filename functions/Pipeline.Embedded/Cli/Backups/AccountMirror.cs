using System.Collections.Concurrent;
using System.Diagnostics;
using Pipeline.Embedded.EventHubs.Trigger;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cli.Backups;

/// <summary>
/// Copies an app's blobs to files as they all were at one moment. An ETag never recurs, so if two listings in a row are equal, no blob has
/// changed between them. The instances are asked to pause their writes, so that this happens soon.
/// </summary>
/// <param name="accounts">The app's accounts.</param>
/// <param name="folder">Where to put the files.</param>
/// <param name="pseudonymKeys">Whether to copy those.</param>
internal sealed class AccountMirror(AppAccounts accounts, string folder, bool pseudonymKeys)
{
    private const int MinAttempts = 3;

    private static readonly TimeSpan s_maxPause = TimeSpan.FromMinutes(2);

    // Written without a pause, and right in any earlier version: charts, and the checkpoints of Event Hub triggers.
    private static readonly string[] s_unsynchronized = [WritePause.Container, HubObjects.Container];

    private readonly ConcurrentDictionary<ObjectInfo, string> _files = new();

    /// <summary>Copies the blobs.</summary>
    /// <param name="capture">Takes what else belongs to the moment. Only its last call counts.</param>
    /// <param name="ct">Cancels it.</param>
    /// <returns>The blobs, each with its file.</returns>
    /// <exception cref="CliException">Something keeps writing.</exception>
    public async Task<IReadOnlyDictionary<ObjectInfo, string>> CopyAsync(Func<Task> capture, CancellationToken ct)
    {
        await DownloadAsync(await ListAsync(s_unsynchronized, ct), ct);
        // The second pass takes what was written during the first, which may last hours.
        await UpdateAsync(await ListAsync(ct), ct);
        await UpdateAsync(await ListAsync(ct), ct);
        await new WritePause(accounts.Of(WritePause.Container)).HoldAsync(() => SettleAsync(capture, ct), ct);
        return _files;
    }

    private async Task SettleAsync(Func<Task> capture, CancellationToken ct)
    {
        var (clock, before) = (Stopwatch.StartNew(), await ListAsync(ct));
        for (var attempt = 1; ; attempt++)
        {
            await UpdateAsync(before, ct);
            await capture();
            var after = await ListAsync(ct);
            var changed = before.Except(after).Concat(after.Where(blob => !_files.ContainsKey(blob))).FirstOrDefault();
            if (changed is null) return;
            if (attempt >= MinAttempts && clock.Elapsed > s_maxPause)
            {
                throw new CliException(CliFault.Conflict(
                    $"The account keeps changing, most recently at {Rendering.Shown.Text($"{changed.Container}/{changed.Path}")}.",
                    "Stop other programs that write to it, and upgrade instances of earlier versions, which do not pause."));
            }

            before = after;
        }
    }

    private async Task<HashSet<ObjectInfo>> ListAsync(CancellationToken ct) => await ListAsync(
        (await accounts.ListContainersAsync(ct)).Except(s_unsynchronized).Where(name => pseudonymKeys || name != PseudonymKeys.Container),
        ct);

    private async Task<HashSet<ObjectInfo>> ListAsync(IEnumerable<string> containers, CancellationToken ct) =>
        [.. (await Task.WhenAll(containers.Select(name => accounts.ListAsync(name, ct).ToListAsync(ct).AsTask()))).SelectMany(all => all)];

    private Task UpdateAsync(HashSet<ObjectInfo> listed, CancellationToken ct)
    {
        foreach (var blob in _files.Keys.Where(blob => !listed.Contains(blob) && !s_unsynchronized.Contains(blob.Container)))
        {
            if (_files.TryRemove(blob, out var file)) PortableFile.Delete(file);
        }

        return DownloadAsync(listed, ct);
    }

    // The content may be newer than the listing. Then no later listing has that version, and the file is dropped.
    private Task DownloadAsync(HashSet<ObjectInfo> listed, CancellationToken ct) => Parallel.ForEachAsync(
        listed.Where(blob => !_files.ContainsKey(blob)),
        new ParallelOptions { MaxDegreeOfParallelism = AppAccounts.Parallelism, CancellationToken = ct },
        async (blob, token) =>
        {
            try
            {
                var file = Path.Combine(folder, $"{Guid.NewGuid():n}");
                await using var from = await accounts.Of(blob.Container).OpenReadAsync(blob.Container, blob.Path, token);
                await using var to = File.Create(file);
                await from.CopyToAsync(to, token);
                _files[blob] = file;
            }
            catch (ObjectNotFoundException)
            {
                // It was deleted since the listing.
            }
        });
}
