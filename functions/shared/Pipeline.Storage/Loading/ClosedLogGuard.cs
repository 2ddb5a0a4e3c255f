using System.Text;
using System.Text.Json;
using BitFaster.Caching.Lru;

namespace Pipeline.Storage;

/// <summary>Keeps uploaded log files from changing a closed table. A history that closes a table and reopens it can be uploaded.</summary>
internal sealed class ClosedLogGuard(DeltaLog log)
{
    // A larger commit is taken to change rows, and is not held in memory.
    private const long MaxParsedBytes = 16 << 20;

    // The last commit that was uploaded to each open table. Reading the log before each of its commits would take quadratic time.
    private readonly ConcurrentLru<string, long> _open = new(capacity: 16);

    /// <summary>Writes a file of a log, unless the table is closed and the file would change its rows or columns.</summary>
    /// <exception cref="StorageException">The table is closed.</exception>
    public async Task<ObjectInfo> WriteAsync(
        string dataset, string target, FileStream local, Func<Task<ObjectInfo>> write, CancellationToken ct)
    {
        if (DeltaPath.Parse(target) is not { } file) return await write();
        var followsOpen = _open.TryRemove(dataset, out var last) && last == file.Version - 1;
        var table = followsOpen ? null : await FindAsync(dataset, ct);
        var commit = file.IsCheckpoint || local.Length > MaxParsedBytes ? null : Parse(local.Name);
        var keepsContent = commit is { ChangesRows: false } && DeltaOperations.KeepsContent(commit.Operation);
        if (file.Version > table?.Version && !keepsContent) ClosedTable.EnsureIsOpen(table);
        var written = await write();
        var isClosed = commit?.Metadata is { Configuration: { } properties } ? ClosedTable.Is(properties) : ClosedTable.Is(table);
        if (commit is not null && !isClosed) _open.AddOrUpdate(dataset, file.Version);
        return written;
    }

    private static TableCommit? Parse(string file)
    {
        try
        {
            using var reader = PortableFile.OpenText(file);
            var lines = reader.ReadToEnd().Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
            return new TableCommit([.. lines.Select(line => DeltaAction.Parse(Encoding.UTF8.GetBytes(line)))]);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private async Task<DeltaSnapshot?> FindAsync(string dataset, CancellationToken ct)
    {
        try
        {
            return await log.FindAsync(dataset, ct);
        }
        catch (DeltaException)
        {
            return null; // The log is not complete yet.
        }
    }
}
