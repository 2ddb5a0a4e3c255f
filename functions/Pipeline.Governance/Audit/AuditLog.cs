using System.Globalization;
using System.Security.Cryptography;
using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Decisions, each in an object of its own that is written only if it is absent. A record holds the hash of the one before, so
/// that none can be changed or taken away unnoticed.</summary>
public sealed class AuditLog : IDisposable
{
    internal const string Container = "audit";

    private const string Folder = "log/";
    private const string End = "end.json";
    private const int MaxBytes = 256 * 1024;

    // Records whose numbers differ in the last three digits are listed together.
    private const int BlockLength = 1_000;

    // What is marked late is found by a list of the last records.
    private static readonly TimeSpan s_untilMarked = TimeSpan.FromSeconds(1);

    private static readonly AuditEnd s_beginning = new(0, new('0', 64));

    private readonly IObjectStore _store;
    private readonly AppRegion _region;
    private readonly TimeProvider _time;
    private readonly SemaphoreSlim _turn = new(1, 1);
    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _ending = new();
    private AuditEnd? _end;
    private bool _isMarking;

    internal AuditLog(IObjectStore store, AppRegion region, TimeProvider time) => (_store, _region, _time) = (store, region, time);

    /// <summary>Ends when the log's end is marked in the store, as far as it is known by now. Nobody needs to wait for it.</summary>
    internal Task Marked { get; private set; } = Task.CompletedTask;

    /// <summary>Adds a decision. It is in the store when this returns.</summary>
    public async Task AppendAsync(AuditEntry entry, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken);
        try
        {
            var end = _end ?? await FindEndAsync(cancellationToken);
            for (var attempt = 1; ; attempt++)
            {
                var next = end.Number + 1;
                var json = JsonSerializer.SerializeToUtf8Bytes(new AuditRecord(next, _time.GetUtcNow(), _region.Name, entry, end.Hash), StoredJson.Options);
                try
                {
                    await _store.WriteAsync(Container, PathOf(next), new MemoryStream(json), WriteCondition.IfAbsent, cancellationToken);
                    Mark(new AuditEnd(next, Hash(json)));
                    return;
                }
                catch (ConditionFailedException)
                {
                    // Other instances have appended records. The mark skips all but those of the last second.
                    end = await SearchEndAsync(next, attempt == 1 ? await ReadEndAsync(cancellationToken) : null, cancellationToken);
                }
            }
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Reads records, newest first, and checks how they hang together.</summary>
    /// <param name="top">How many.</param>
    /// <param name="before">Only those before this one; null for the newest.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public async Task<AuditPage> ReadAsync(int top, long? before, CancellationToken cancellationToken)
    {
        var end = await FindEndAsync(cancellationToken);
        var next = Math.Min(before - 1 ?? end.Number, end.Number);
        var (records, broken, expected) = (new List<AuditRecord>(), (long?)null, next == end.Number ? end.Hash : null);
        for (var beyond = Math.Max(0, next - top); next > beyond; next--)
        {
            var (record, hash) = await ReadAsync(next, cancellationToken);
            // The newer record says what this one's hash was when it was written.
            if (record is null || record.Number != next || (expected is not null && hash != expected) || (next == 1 && record.Previous != s_beginning.Hash))
                broken ??= next;
            if (record is null)
            {
                expected = null;
                continue;
            }
            records.Add(record);
            expected = record.Previous;
        }
        if (broken is null && next > 0 && expected is not null && await HashOfAsync(next, cancellationToken) != expected)
            broken = next;
        return new AuditPage(records, broken, next > 0 ? next + 1 : null);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _ending.Cancel();
        Marked.GetAwaiter().GetResult();
        _turn.Dispose();
        _ending.Dispose();
    }

    private static string PathOf(long number) => string.Create(CultureInfo.InvariantCulture, $"{Folder}{number:D12}.json");

    private static string Hash(byte[] json) => Convert.ToHexStringLower(SHA256.HashData(json));

    private void Mark(AuditEnd end)
    {
        lock (_gate)
        {
            _end = end;
            if (_isMarking)
                return;
            _isMarking = true;
        }
        Marked = MarkAsync();
    }

    // One mark stands for all records of a second.
    private async Task MarkAsync()
    {
        while (true)
        {
            await Task.Delay(s_untilMarked, _ending.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var end = _end;
            try
            {
                await _store.WriteAsync(Container, End, new MemoryStream(JsonSerializer.SerializeToUtf8Bytes(end, StoredJson.Options)), WriteCondition.None, CancellationToken.None);
            }
            catch (Exception e) when (e is StorageException or IOException)
            {
                // The next record marks it, or whoever looks finds it.
            }
            lock (_gate)
            {
                if (end == _end)
                {
                    _isMarking = false;
                    return;
                }
            }
        }
    }

    // What marks the end may be a little behind, where an instance died or was overtaken. So the records from there on are listed; without
    // the mark, all are. Looking for the first that is absent would take a deleted one for the end.
    private async Task<AuditEnd> FindEndAsync(CancellationToken cancellationToken)
    {
        var marked = await ReadEndAsync(cancellationToken);
        var known = _end?.Number > (marked?.Number ?? 0) ? _end : marked;
        var last = known?.Number ?? 0;
        var block = last / BlockLength;
        if (known is null)
            await ListAsync(Folder);
        else
            while (await ListAsync(string.Create(CultureInfo.InvariantCulture, $"{Folder}{block:D9}")) || block == known.Number / BlockLength)
                block++;
        return last == 0 ? s_beginning : last == known?.Number ? known : new AuditEnd(last, await HashOfAsync(last, cancellationToken));

        async Task<bool> ListAsync(string prefix)
        {
            var isEmpty = true;
            await foreach (var record in _store.ListAsync(Container, prefix, cancellationToken))
            {
                isEmpty = false;
                if (long.TryParse(Path.GetFileNameWithoutExtension(record.Path), NumberStyles.None, CultureInfo.InvariantCulture, out var number))
                    last = Math.Max(last, number);
            }
            return !isEmpty;
        }
    }

    // Exponential search from a record that exists. Unlike a listing, it is quick enough to catch up with a busy writer.
    private async Task<AuditEnd> SearchEndAsync(long existing, AuditEnd? marked, CancellationToken cancellationToken)
    {
        var (last, step) = (Math.Max(existing, marked?.Number ?? 0), 1L);
        for (; await ExistsAsync(last + step); step *= 2)
            last += step;
        for (step /= 2; step > 0; step /= 2)
        {
            if (await ExistsAsync(last + step))
                last += step;
        }
        return last == marked?.Number ? marked : new AuditEnd(last, await HashOfAsync(last, cancellationToken));

        async Task<bool> ExistsAsync(long number) => await _store.FindAsync(Container, PathOf(number), cancellationToken) is not null;
    }

    private async Task<AuditEnd?> ReadEndAsync(CancellationToken cancellationToken)
    {
        try
        {
            return (await _store.FindJsonAsync<AuditEnd>(Container, End, StoredJson.Options, cancellationToken))?.Value;
        }
        catch (DamagedObjectException)
        {
            return null;
        }
    }

    private async Task<string> HashOfAsync(long number, CancellationToken cancellationToken) => (await ReadAsync(number, cancellationToken)).Hash;

    private async Task<(AuditRecord? Record, string Hash)> ReadAsync(long number, CancellationToken cancellationToken)
    {
        var path = PathOf(number);
        if (await _store.FindAsync(Container, path, cancellationToken) is not { Length: <= MaxBytes } || await _store.TryReadAllAsync(Container, path, cancellationToken) is not { } json)
            return (null, "");
        try
        {
            return (JsonSerializer.Deserialize<AuditRecord>(json, StoredJson.Options), Hash(json));
        }
        catch (JsonException)
        {
            return (null, Hash(json));
        }
    }
}

/// <summary>The last record that was written.</summary>
/// <param name="Number">Its place.</param>
/// <param name="Hash">Its SHA-256, in hex.</param>
internal sealed record AuditEnd(long Number, string Hash);
