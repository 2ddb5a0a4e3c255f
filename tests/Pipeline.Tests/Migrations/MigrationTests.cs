using System.Text;
using System.Text.Json.Nodes;
using Pipeline.Jobs;
using Pipeline.Migrations;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Migrations;

/// <summary>The steps from the forms of versions 1.0 to 1.4, under kills and beside each other.</summary>
public sealed class MigrationTests : IDisposable
{
    private const string OwnedJob = "20261230-101500-abcd1234-tw0123456789abcdef";
    private const string OwnerlessJob = "nightly--statement2-tr0123456789abcdef";

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Migrate_KilledAtAnyRequest_EndsAsWithoutTheKill()
    {
        var whole = new MortalStore(await CreateOldStoreAsync("whole"));
        await StoreMigrator.MigrateAsync(whole, default);
        await AssertMigratedAsync(whole.Inner);

        for (var request = 1; request <= whole.Requests; request++)
        {
            var store = await CreateOldStoreAsync($"killed-{request}");
            await Assert.ThrowsAsync<OperationCanceledException>(
                () => StoreMigrator.MigrateAsync(new MortalStore(store) { DiesAt = request }, default));

            await StoreMigrator.MigrateAsync(store, default);

            await AssertMigratedAsync(store);
        }
    }

    [Fact]
    public async Task Migrate_OnSeveralInstancesAtOnce_EndsAsOnOne()
    {
        var store = await CreateOldStoreAsync("shared");

        await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => Task.Run(() => StoreMigrator.MigrateAsync(store, default))));

        await AssertMigratedAsync(store);
    }

    [Fact]
    public async Task Migrate_ACurrentStore_OnlyReadsItsFormat()
    {
        var store = await CreateOldStoreAsync("current");
        await StoreMigrator.MigrateAsync(store, default);
        var again = new MortalStore(store);

        await StoreMigrator.MigrateAsync(again, default);

        Assert.InRange(again.Requests, 1, 2);
    }

    [Fact]
    public async Task Migrate_TenTimesTheObjects_TakesAtMostTenTimesTheRequests()
    {
        var (small, large) = (await CountAsync(5), await CountAsync(50));

        Assert.InRange(large, small + 1, 10 * small);

        async Task<int> CountAsync(int specs)
        {
            var store = new MortalStore(await CreateOldStoreAsync($"specs-{specs}"));
            for (var i = 0; i < specs; i++) await AddAnsweredSpecAsync(store.Inner, $"inbox/{i}.json");
            await StoreMigrator.MigrateAsync(store, default);
            return store.Requests;
        }
    }

    [Fact]
    public async Task Migrate_WithACorruptReceipt_MigratesTheRest()
    {
        var store = await CreateOldStoreAsync("corrupt");
        await WriteAsync(store, "jobs", "inbox/cut.json", "{}");
        await WriteAsync(store, "jobs", "receipts/inbox/cut.json", """{ "source": """);

        await StoreMigrator.MigrateAsync(store, default);

        await AssertMigratedAsync(store);
    }

    [Fact]
    public async Task EnsureCurrent_AfterAFailure_TriesAgain()
    {
        var store = await CreateOldStoreAsync("newer");
        await WriteAsync(store, StoreFormat.Container, StoreFormat.Path, $$"""{ "number": {{StoreFormat.Current + 1}} }""");
        var migrator = new StoreMigrator(store, TimeProvider.System);

        await Assert.ThrowsAsync<NewerStoreException>(migrator.EnsureCurrentAsync);
        Assert.NotNull(await store.FindAsync("subject-secrets", "requests/old.json", default));
        await store.DeleteAsync(StoreFormat.Container, StoreFormat.Path, default);
        await migrator.EnsureCurrentAsync();

        await AssertMigratedAsync(store);
    }

    private static Task<ObjectInfo> WriteAsync(IObjectStore store, string container, string path, string text) =>
        store.WriteAsync(container, path, new MemoryStream(Encoding.UTF8.GetBytes(text)), WriteCondition.None, default);

    private static async Task AddAnsweredSpecAsync(IObjectStore store, string path)
    {
        await WriteAsync(store, "jobs", path, "{}");
        var receipt = new JsonObject { ["source"] = path, ["accepted"] = true, ["errors"] = new JsonArray() };
        await WriteAsync(store, "jobs", $"receipts/{path}", receipt.ToJsonString());
    }

    private static async Task AssertMigratedAsync(IObjectStore store)
    {
        Assert.Equal(StoreFormat.Current, (await StoreFormat.ReadAsync(store, default)).Format.Number);
        Assert.True((await new UserStore(store, TimeProvider.System).ReadAsync(default)).WasRemoved("Ida"));
        Assert.Equal(["keys.json"], await store.ListAsync("subject-secrets", "", default).Select(file => file.Path)
            .Where(path => path.EndsWith(".json", StringComparison.Ordinal)).ToListAsync());
        var receipts = new JobReceipts(store, TimeProvider.System);
        Assert.True(await receipts.HasAsync(await store.GetAsync("jobs", "inbox/answered.json", default), default));
        Assert.False(await receipts.HasAsync(await store.GetAsync("jobs", "inbox/changed.json", default), default));
        var (owned, ownerless) =
            (await JobOwnerFile.FindAsync(store, OwnedJob, default), await JobOwnerFile.FindAsync(store, OwnerlessJob, default));
        Assert.Equal(["secret"], owned!.Hidden);
        Assert.Equal(new JobTransaction("0123456789abcdef", Stages: true), owned.Transaction);
        Assert.Equal(new JobTransaction("0123456789abcdef", Stages: false), ownerless!.Transaction);
        Assert.Null(await JobOwnerFile.FindAsync(store, "plain", default));
    }

    private async Task<IObjectStore> CreateOldStoreAsync(string name)
    {
        var store = new DirectoryObjectStore(_folder[name]);
        await WriteAsync(store, "access", "users.json", """{ "salt": "", "users": [], "removedKeys": [{ "hash": "0", "user": "ida" }] }""");
        await WriteAsync(store, "subject-secrets", "keys.json", "{}");
        await WriteAsync(store, "subject-secrets", "requests/old.json", """{ "keys": [{ "column": "id", "value": "7" }] }""");
        await AddAnsweredSpecAsync(store, "inbox/answered.json");
        await AddAnsweredSpecAsync(store, "inbox/changed.json");
        File.SetLastWriteTimeUtc(store.LocalPath("jobs", "receipts/inbox/changed.json")!, DateTime.UtcNow.AddHours(-1));
        foreach (var job in new[] { OwnedJob, OwnerlessJob, "plain" }) await WriteAsync(store, "jobs", JobFiles.Spec(job), "{}");
        await WriteAsync(store, "jobs", JobOwnerFile.PathOf(OwnedJob), """{ "at": "2026-12-30T10:15:00Z", "hidden": ["secret"] }""");
        return store;
    }

    // Counts requests, and sends none from a given one on.
    private sealed class MortalStore(IObjectStore inner) : IObjectStore
    {
        private int _requests;

        public IObjectStore Inner => inner;

        public int Requests => _requests;

        public int DiesAt { get; init; } = int.MaxValue;

        public Task<ObjectInfo?> FindAsync(string container, string path, CancellationToken ct) => Next().FindAsync(container, path, ct);

        public IAsyncEnumerable<ObjectInfo> ListAsync(string container, string prefix, CancellationToken ct) =>
            Next().ListAsync(container, prefix, ct);

        public Task<Stream> OpenReadAsync(string container, string path, CancellationToken ct) => Next().OpenReadAsync(container, path, ct);

        public Task<int> ReadRangeAsync(
            string container, string path, long offset, Memory<byte> buffer, string? ifMatch, CancellationToken ct) =>
            Next().ReadRangeAsync(container, path, offset, buffer, ifMatch, ct);

        public Task<ObjectInfo> WriteAsync(string container, string path, Stream content, WriteCondition condition, CancellationToken ct) =>
            Next().WriteAsync(container, path, content, condition, ct);

        public Task<bool> DeleteAsync(string container, string path, CancellationToken ct) => Next().DeleteAsync(container, path, ct);

        public string? LocalPath(string container, string path) => null;

        private IObjectStore Next() => Interlocked.Increment(ref _requests) < DiesAt ? inner : throw new OperationCanceledException();
    }
}
