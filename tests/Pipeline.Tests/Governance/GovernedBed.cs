using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Governance;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Governance;

/// <summary>A store under the rules about data, as an app in one region has it; several may share a folder.</summary>
internal sealed class GovernedBed : IDisposable
{
    private readonly TemporaryFolder? _own;

    public GovernedBed(string? region, GovernedBed? shared = null)
    {
        _own = shared is null ? new TemporaryFolder() : null;
        Time = shared?.Time ?? new FakeTimeProvider(new DateTimeOffset(2026, 1, 31, 12, 0, 0, TimeSpan.Zero));
        Inner = shared?.Inner ?? new DirectoryObjectStore(_own!.Path, Time);
        Faults = new StorageClient(Inner);
        Policies = new PolicyStore(Faults, new AppRegion(region), Time);
        Audit = new AuditLog(Inner, new AppRegion(region), Time);
        Rules = new ResidencyRules(Policies, new ResidencyJudge(Policies, new AppRegion(region)), Audit, (id, _) => Task.FromResult(Jobs.GetValueOrDefault(id)), Time);
        Store = new GovernedStore(Inner, Rules);
        Datasets = new DatasetPolicies(Policies, new DerivedPolicies(Policies, new Lineage(Inner, [new Specs()])), Rules, new AppRegion(region));
    }

    public FakeTimeProvider Time { get; }

    public IObjectStore Inner { get; }

    /// <summary>The store as this app looks for policies in it.</summary>
    public StorageClient Faults { get; }

    public PolicyStore Policies { get; }

    public AuditLog Audit { get; }

    public ResidencyRules Rules { get; }

    public IObjectStore Store { get; }

    public DatasetPolicies Datasets { get; }

    /// <summary>What jobs read, by their ids.</summary>
    public Dictionary<string, DataUse> Jobs { get; } = [];

    public async Task PolicyTextAsync(string subject, string json)
    {
        await PutAsync(Inner, subject, "_policy.json", json);
        Time.Advance(PolicyStore.KeptFor);
    }

    public Task PolicyAsync(string subject, params string[] regions) => PolicyTextAsync(subject, $$"""{"regions":[{{string.Join(",", regions.Select(r => $"\"{r}\""))}}]}""");

    public Task DataAsync(string subject) => PutAsync(Inner, subject, "part.parquet", "rows");

    public static async Task PutAsync(IObjectStore store, string subject, string file, string text)
    {
        var slash = subject.IndexOf('/', StringComparison.Ordinal);
        await store.WriteAsync(subject[..slash], $"{subject[(slash + 1)..]}/{file}", new MemoryStream(Encoding.UTF8.GetBytes(text)), WriteCondition.None, default);
    }

    /// <summary>Writes a file as a task of a job does.</summary>
    public async Task WriteAsJobAsync(string jobId, string subject)
    {
        DataFlow.EnterJob(jobId);
        await PutAsync(Store, subject, $"{Guid.NewGuid():n}.parquet", "rows");
    }

    /// <summary>Has a job on record that read and wrote data, some of which is there.</summary>
    public async Task JobAsync(string jobId, string[] inputs, string output)
    {
        await PutAsync(Inner, $"jobs/{jobId}", "spec.json", JsonSerializer.Serialize(new { Inputs = inputs, Outputs = new[] { output } }));
        await DataAsync(output);
    }

    public async Task<string?> RegionsAsync(string subject) => (await Policies.FindAsync(subject, fresh: true, default)).Policy?.ToString();

    public async Task<IReadOnlyList<AuditEntry>> DecisionsAsync() => [.. (await Audit.ReadAsync(1_000, null, default)).Records.Select(r => r.Entry).Reverse()];

    public void Dispose()
    {
        Audit.Dispose();
        _own?.Dispose();
    }

    private sealed class Specs : IDataUses
    {
        public string Container => "jobs";

        public string? OwnerOf(string path) => path.Split('/') is [var id, "spec.json"] ? $"job {id}" : null;

        public DataUse? Read(string owner, ReadOnlyMemory<byte> json) => JsonSerializer.Deserialize<DataUse>(json.Span)! with { By = owner };
    }
}
