using System.Collections.Concurrent;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Governance;

/// <summary>An app in each region that a test asks for, with a dataset <c>patients</c> that may be in Europe alone.</summary>
public sealed class RegionalApps : IAsyncLifetime
{
    /// <summary>Where data of patients may be.</summary>
    public const string Policy = """{"regions":["westeurope","northeurope"]}""";

    private readonly ConcurrentDictionary<string, Task<RunningApp>> _apps = new(StringComparer.Ordinal);

    /// <summary>The app in a region, started at the first call.</summary>
    public Task<RunningApp> InAsync(string region) => _apps.GetOrAdd(region, StartAsync);

    /// <inheritdoc/>
    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var app in _apps.Values.Where(app => app.IsCompletedSuccessfully))
            await (await app).DisposeAsync();
    }

    private static async Task<RunningApp> StartAsync(string region)
    {
        using var data = new TestData();
        var app = await RunningApp.StartAsync(settings: new Dictionary<string, string?>
        {
            ["PipelineRegion"] = region,
            ["HOOK_SECRET"] = "a secret of the test",
            ["PipelineCommandPrograms"] = "cp",
        });
        await app.UploadAsync("patients", "part.parquet", data.Parquet($"select range as id, '{Canary.Value}' as name from range(1000)"));
        using var put = await app.Http.PutAsync("api/datasets/patients/policy", new StringContent(Policy));
        Assert.True(put.IsSuccessStatusCode, await put.Content.ReadAsStringAsync());
        return app;
    }
}
