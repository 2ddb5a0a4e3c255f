using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Governance;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Governance;

/// <summary>An audit log in memory, and the instances that share it. One that is not disposed has crashed.</summary>
internal sealed class AuditBed(MemoryStore? store = null)
{
    private int _legacyRecords;
    private string _legacyHash = new('0', 64);

    public FakeTimeProvider Time { get; } = new(new DateTimeOffset(2026, 1, 31, 12, 0, 0, TimeSpan.Zero));

    public MemoryStore Store { get; } = store ?? new MemoryStore();

    public static string BatchPath(int chain, int batch) => $"batches/{chain:D9}/{batch / 1_000:D9}/{batch % 1_000:D3}.json";

    public static string SealPath(int seal) => $"seals/{seal / 1_000:D9}/{seal % 1_000:D3}.json";

    public static string LegacyPath(int number) => $"log/{number:D12}.json";

    public AuditInstance Start(bool sealsOnDispose = false) => new(Store, Time, sealsOnDispose);

    public List<string> Paths(string prefix) =>
        [.. Store.Paths(AuditLog.Container).Where(path => path.StartsWith(prefix, StringComparison.Ordinal))];

    public Task<byte[]> ReadAsync(string path) => Store.ReadAllAsync(AuditLog.Container, path, default);

    public Task WriteAsync(string path, byte[] content) =>
        Store.WriteAsync(AuditLog.Container, path, new MemoryStream(content), WriteCondition.None, default);

    public async Task DeleteAsync(params IEnumerable<string> paths)
    {
        foreach (var path in paths)
            Assert.True(await Store.DeleteAsync(AuditLog.Container, path, default), path);
    }

    public async Task ReplaceAsync(string path, string text, string replacement)
    {
        var stored = Encoding.UTF8.GetString(await ReadAsync(path));
        Assert.Contains(text, stored, StringComparison.Ordinal);
        await WriteAsync(path, Encoding.UTF8.GetBytes(stored.Replace(text, replacement, StringComparison.Ordinal)));
    }

    /// <summary>Changes a batch or a seal as somebody would who also corrects the hash in it.</summary>
    public async Task ForgeAsync<T>(string path, Func<T, T> change)
    {
        var stored = await HashedObjects.FindAsync<T>(Store, path, default);
        await DeleteAsync(path);
        await HashedObjects.TryAddAsync(Store, path, HashedObjects.Create(change(stored!.Value)), default);
    }

    /// <summary>Appends records as version 1.3 does.</summary>
    public async Task AppendLegacyAsync(params IEnumerable<string> details)
    {
        foreach (var detail in details)
        {
            var entry = $$"""{"who":"somebody","for":"","what":"change","allowed":true,"subjects":[],"detail":"{{detail}}"}""";
            var json = Encoding.UTF8.GetBytes(
                $$"""{"number":{{++_legacyRecords}},"at":"{{Time.GetUtcNow():O}}","entry":{{entry}},"previous":"{{_legacyHash}}"}""");
            _legacyHash = Convert.ToHexStringLower(SHA256.HashData(json));
            await WriteAsync(LegacyPath(_legacyRecords), json);
            await WriteAsync("end.json", Encoding.UTF8.GetBytes($$"""{"number":{{_legacyRecords}},"hash":"{{_legacyHash}}"}"""));
        }
    }
}

/// <summary>A process with its own way to the store.</summary>
internal sealed class AuditInstance
{
    private readonly ConcurrentQueue<StorageRequest> _requests = new();

    public AuditInstance(IObjectStore store, TimeProvider time, bool sealsOnDispose)
    {
        Faults = new StorageClient(store);
        var counted = new StorageClient(Faults)
        {
            Before = call =>
            {
                _requests.Enqueue(call);
                return Task.CompletedTask;
            },
            BeforeLookup = _requests.Enqueue,
        };
        Log = new AuditLog(new PatientStore(counted, time), new AppRegion("westeurope"), time) { SealsOnDispose = sealsOnDispose };
    }

    public StorageClient Faults { get; }

    public AuditLog Log { get; }

    /// <summary>The requests since the last call.</summary>
    public List<StorageRequest> TakeRequests()
    {
        List<StorageRequest> requests = [.. _requests];
        _requests.Clear();
        return requests;
    }

    /// <summary>Appends records one after another, so each in a batch of its own.</summary>
    public async Task AppendAsync(params IEnumerable<string> details)
    {
        foreach (var detail in details)
            await Log.AppendAsync(new AuditEntry("somebody", "", "change", true, null, [], detail), default);
    }

    /// <summary>Reads all pages, as <c>audit verify</c> does.</summary>
    public async Task<WholeLog> VerifyAsync(int pageSize = 1_000)
    {
        var (records, broken) = (new List<AuditRecord>(), new SortedSet<long>());
        long? before = null;
        do
        {
            var page = await Log.ReadAsync(pageSize, before, default);
            records.AddRange(page.Records);
            if (page.Broken is { } number)
                broken.Add(number);
            before = page.Before;
        }
        while (before is not null);
        records.Reverse();
        return new WholeLog(records, [.. broken]);
    }
}

/// <summary>All records, oldest first, and the numbers that were reported as broken.</summary>
internal sealed record WholeLog(List<AuditRecord> Records, List<long> Broken)
{
    public List<string> Details => Records.ConvertAll(record => record.Entry.Detail);

    /// <summary>The details of a log that is intact and numbered without gaps.</summary>
    public List<string> AssertIntact()
    {
        Assert.Empty(Broken);
        Assert.Equal(Enumerable.Range(1, Records.Count), Records.Select(record => (int)record.Number));
        return Details;
    }
}
