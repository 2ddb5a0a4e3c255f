using System.Net;
using System.Security.Cryptography;
using System.Text;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Governance.Releases;

/// <summary>Two regions with data of patients that may not leave them, and a wider one that may have its totals. All that passes between them is recorded.</summary>
public sealed class ThreeRegions : IAsyncLifetime
{
    /// <summary>What one person is told by, and nobody else.</summary>
    public static readonly IReadOnlyList<string> Canaries = ["canary-patient", "canary-ward", Canary.Value, "98765432.25"];

    /// <summary>A release of both regions. Each answer takes so little noise that few groups are lost to it.</summary>
    public const string Release = """
        {
          "query": "select ward, count(distinct patient) as patients, count(*) as visits, sum(cost) as cost, avg(age) as age from visits group by ward",
          "member": "patient", "to": ["eastus"], "k": 10, "epsilon": 8, "memberGroups": 1, "memberRows": 4, "bounds": { "cost": [0, 400], "age": [0, 100] },
          "budget": { "epsilon": 20, "period": "30d" }
        }
        """;

    private readonly List<RecordingProxy> _proxies = [];

    /// <summary>Has the data of 600 patients.</summary>
    public RunningApp West { get; private set; } = null!;

    /// <summary>Has the data of 300 patients.</summary>
    public RunningApp North { get; private set; } = null!;

    /// <summary>Has no data, and asks both.</summary>
    public RunningApp Wide { get; private set; } = null!;

    /// <summary>All that has passed between the regions.</summary>
    public byte[] Passed => [.. _proxies.SelectMany(proxy => proxy.Bytes())];

    /// <inheritdoc/>
    public async ValueTask InitializeAsync()
    {
        (West, North) = (await StartAsync("westeurope", 600), await StartAsync("northeurope", 300));
        _proxies.AddRange([new RecordingProxy(West.Http.BaseAddress!), new RecordingProxy(North.Http.BaseAddress!)]);
        Wide = await RunningApp.StartAsync(settings: new Dictionary<string, string?>
        {
            ["PipelineRegion"] = "eastus",
            ["PipelineRegionApps:westeurope:url"] = _proxies[0].Address.ToString(),
            ["PipelineRegionApps:northeurope:url"] = _proxies[1].Address.ToString(),
            ["PipelineRegionApps:westeurope:key"] = KeyOf("westeurope"),
            ["PipelineRegionApps:northeurope:key"] = KeyOf("northeurope"),
        });
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var proxy in _proxies)
            await proxy.DisposeAsync();
        foreach (var app in new[] { Wide, North, West })
            await app.DisposeAsync();
    }

    /// <summary>Approves a release, which must be valid.</summary>
    public static async Task ApproveAsync(RunningApp app, string name, string release)
    {
        using var answer = await app.Http.PutAsync(new Uri($"api/releases/{name}", UriKind.Relative), new StringContent(release));
        Assert.True(answer.StatusCode == HttpStatusCode.OK, await answer.Content.ReadAsStringAsync());
    }

    /// <summary>The key that the wide app shows in a region.</summary>
    public static string KeyOf(string region) => $"the-key-of-eastus-in-{region}";

    // Wards w0, w1 and w2 have a third of the patients each, and each patient has two visits, with the same values in any run.
    private static async Task<RunningApp> StartAsync(string region, int patients)
    {
        using var data = new TestData();
        var app = await RunningApp.StartAsync(settings: new Dictionary<string, string?>
        {
            ["PipelineRegion"] = region,
            ["PipelineReleaseKeys:eastus"] = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(KeyOf(region)))),
        });
        await app.UploadAsync("visits", "part.parquet", data.Parquet($"""
            select 'patient-' || r % {patients} as patient, 'w' || r % 3 as ward, 100.5 as cost, 40 + r % 3 as age, 'canary-note ' || r as note from range({2 * patients}) t(r)
            union all select 'canary-patient', 'canary-ward', 98765432.25, 50, '{Canary.Value}'
            """));
        using var put = await app.Http.PutAsync("api/datasets/visits/policy", new StringContent($$"""{"regions":["{{region}}"]}"""));
        Assert.True(put.IsSuccessStatusCode, await put.Content.ReadAsStringAsync());
        return app;
    }
}
