using System.Text;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Jobs;

public sealed class JobSpecsTests
{
    private static readonly byte[] s_json = Encoding.UTF8.GetBytes("""{ "kind": "batch", "name": "a" }""");

    private static readonly DataUse s_use = new("job a", [], []);

    private readonly FakeTimeProvider _time = new();
    private readonly JobSpecs _specs;

    public JobSpecsTests() => _specs = new JobSpecs(new MemoryStore(), _time);

    [Fact]
    public async Task Read_RightAfterTheJobWasAccepted_HasWhatWasMadeOfItThen()
    {
        var plan = await AddAsync("a");

        Assert.Same(plan, (await _specs.ReadAsync("a", default)).Find<StringBuilder>());
        // A task that is tried again plans anew.
        Assert.Null((await _specs.ReadAsync("a", default)).Find<StringBuilder>());
    }

    [Fact]
    public async Task Read_LongAfterTheJobWasAccepted_IsTheDocumentAlone()
    {
        await AddAsync("a");
        _time.Advance(TimeSpan.FromMinutes(1));

        var spec = await _specs.ReadAsync("a", default);

        Assert.Equal(("batch", "a"), (spec.Kind, spec.Name));
        Assert.Null(spec.Find<StringBuilder>());
    }

    [Fact]
    public async Task Add_UnderAnIdInUse_TakesTheSameSpecAlone()
    {
        await AddAsync("a");

        Assert.True(await _specs.AddAsync("a", JobSpec.Parse(s_json, null), s_json, s_use, default));
        Assert.False(await _specs.AddAsync("a", JobSpec.Parse(s_json, null), Encoding.UTF8.GetBytes("""{ "kind": "batch", "name": "b" }"""), s_use, default));
    }

    private async Task<StringBuilder> AddAsync(string id)
    {
        var spec = JobSpec.Parse(s_json, ["batch"]);
        var plan = spec.Keep(new StringBuilder("a plan"));
        Assert.True(await _specs.AddAsync(id, spec, s_json, s_use, default));
        return plan;
    }
}
