using Pipeline.Governance;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Governance;

/// <summary>Random histories of several instances that append, read, seal, fail and crash; then ways to tamper with them.</summary>
public sealed class AuditPropertyTests
{
    private const int Instances = 3;
    private const int Steps = 60;

    // Each history is tampered with in one of this many ways, which saves seconds.
    private const int Sample = 5;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 4)];

    [Theory]
    [Trait("Tier", "Full")]
    [MemberData(nameof(Seeds))]
    public async Task Log_OfAnyHistory_HasEachAcknowledgedRecordOnceAndShowsTampering(int seed)
    {
        var history = new History(new Random(seed));
        await history.RunAsync();
        Assert.NotEmpty(await history.CheckAsync(history.Bed.Start()));

        foreach (var (name, tamper) in (await TamperingsAsync(history.Bed)).Where((_, index) => index % Sample == seed % Sample))
        {
            var copy = new AuditBed(history.Bed.Store.Copy());
            copy.Time.SetUtcNow(history.Bed.Time.GetUtcNow());
            await tamper(copy);
            // The log goes on, and that covers nothing up.
            await copy.Start().AppendAsync("later");

            var log = await copy.Start().VerifyAsync(history.NextPageSize());

            Assert.True(log.Broken.Count > 0, $"Unnoticed: {name}");
            Assert.Contains("later", log.Details);
        }
    }

    private static async Task<List<(string Name, Func<AuditBed, Task> Tamper)>> TamperingsAsync(AuditBed bed)
    {
        var all = new List<(string, Func<AuditBed, Task>)>();
        var batches = await bed.Paths("batches/").ToAsyncEnumerable().Where(async (path, ct) =>
            (await HashedObjects.FindAsync<AuditBatch>(bed.Store, path, ct))!.Value.Records.Count > 0).ToListAsync();
        List<string> records = [.. bed.Paths("log/"), .. batches];
        foreach (var path in records)
        {
            all.Add(($"change {path}", copy => copy.ReplaceAsync(path, "somebody", "another")));
            all.Add(($"delete {path}", copy => copy.DeleteAsync(path)));
        }
        foreach (var (one, other) in records.Zip(records.Skip(1)))
            all.Add(($"swap {one} with the next", copy => SwapAsync(copy, one, other)));
        foreach (var path in batches)
            all.Add(($"forge {path}", copy => copy.ForgeAsync<AuditBatch>(path, batch => batch with { Region = "elsewhere" })));
        foreach (var chain in batches.Select(path => path[..path.IndexOf('/', "batches/".Length)]).Distinct())
            all.Add(($"delete {chain}", copy => copy.DeleteAsync(copy.Paths(chain))));

        var seals = bed.Paths("seals/");
        foreach (var path in seals)
            all.Add(($"change {path}", copy => copy.ReplaceAsync(path, "\"after\":", "\"after\":1")));
        foreach (var path in seals.SkipLast(1))
        {
            all.Add(($"delete {path}", copy => copy.DeleteAsync(path)));
            all.Add(($"forge {path}", copy => copy.ForgeAsync<AuditSeal>(path, seal => seal with { Chains = seal.Chains + 1 })));
        }
        return all;
    }

    private static async Task SwapAsync(AuditBed bed, string one, string other)
    {
        var first = await bed.ReadAsync(one);
        await bed.WriteAsync(one, await bed.ReadAsync(other));
        await bed.WriteAsync(other, first);
    }

    private sealed class History(Random random)
    {
        private readonly HashSet<string> _acknowledged = [];
        private List<string> _read = [];
        private int _records;

        public AuditBed Bed { get; } = new();

        public int NextPageSize() => random.Next(1, 40);

        public async Task RunAsync()
        {
            var instances = Enumerable.Range(0, Instances).Select(_ => Bed.Start()).ToArray();
            for (var old = random.Next(4); old > 0; old--)
                await AppendLegacyAsync();
            for (var step = 0; step < Steps; step++)
            {
                Bed.Time.Advance(TimeSpan.FromMinutes(random.Next(10) == 0 ? 12 : random.NextDouble()));
                var index = random.Next(Instances);
                var instance = instances[index];
                switch (random.Next(10))
                {
                    case 0:
                        await CheckAsync(instance);
                        break;
                    case 1:
                        await Task.WhenAll(instances.Select(one => Task.Run(() => one.Log.SealAsync(default))));
                        break;
                    case 2:
                        await FailAsync(instance, () => instance.Log.SealAsync(default));
                        instances[index] = Bed.Start();
                        break;
                    case 3:
                        await FailAsync(instance, () => AppendAsync([instance]));
                        break;
                    case 4:
                        instance.Log.Dispose();
                        instances[index] = Bed.Start(sealsOnDispose: random.Next(2) == 0);
                        break;
                    case 5:
                        await AppendLegacyAsync();
                        break;
                    case 6:
                        await Task.WhenAll(Task.Run(() => instance.Log.SealAsync(default)), AppendAsync([.. instances, .. instances]));
                        break;
                    default:
                        await AppendAsync([instance]);
                        break;
                }
            }
        }

        /// <summary>Every acknowledged record is there once, and none that was read before has moved.</summary>
        public async Task<List<string>> CheckAsync(AuditInstance instance)
        {
            var details = (await instance.VerifyAsync(NextPageSize())).AssertIntact();
            Assert.Distinct(details);
            Assert.Superset(_acknowledged, details.ToHashSet());
            Assert.Equal(_read, details.Take(_read.Count));
            return _read = details;
        }

        private async Task AppendAsync(List<AuditInstance> instances)
        {
            var details = instances.ConvertAll(_ => $"{++_records}");
            await Task.WhenAll(instances.Zip(details, (instance, detail) => instance.AppendAsync(detail)));
            _acknowledged.UnionWith(details);
        }

        private Task AppendLegacyAsync()
        {
            _acknowledged.Add($"{++_records}");
            return Bed.AppendLegacyAsync($"{_records}");
        }

        // Its first or second write fails, before or after it is stored.
        private async Task FailAsync(AuditInstance instance, Func<Task> work)
        {
            var remaining = random.Next(1, 3);
            if (random.Next(2) == 0)
                instance.Faults.Before = Fail;
            else
                instance.Faults.After = Fail;
            var error = await Record.ExceptionAsync(work);
            Assert.True(error is null or StorageException, error?.ToString());
            instance.Faults.Before = instance.Faults.After = _ => Task.CompletedTask;

            Task Fail(StorageRequest call) =>
                call.IsChange && Interlocked.Decrement(ref remaining) == 0 ? throw new StorageException("Lost.") : Task.CompletedTask;
        }
    }
}
