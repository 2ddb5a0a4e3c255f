using System.Text.Json;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.EndToEnd.Governance;

namespace Pipeline.EndToEnd.Faults;

/// <summary>A host dies while jobs of its work on data that may be in Europe alone: whatever it leaves is bound to Europe, too.</summary>
public sealed class GovernedCrashTests(ITestOutputHelper output) : IDisposable
{
    private const int Files = 6;
    private const int RowsAFile = 200;

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("pipeline-governed-");
    private readonly TestData _data = new();

    public void Dispose()
    {
        _data.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Jobs_HostKilledAtAnyMoment_LeaveNothingUnbound()
    {
        var random = new Random(Seeds.Next(output));
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(Kills.All ? 10 : 3));
        var root = _folder.FullName;
        await using var store = await HostStore.OpenAsync(blobs: false, root);
        var kills = Kills.Of(24);
        for (var round = 0; round <= kills; round++)
        {
            await using var host = ServedHost.Start(root, store, ("PipelineRegion", "West Europe"));
            using var http = await host.ConnectAsync(root, limit.Token);
            if (round == 0) await UploadAsync(http, limit.Token);
            else Assert.Equal(Files * RowsAFile, (await http.RowsAsync($"copy{round - 1}", limit.Token)).Count);

            if (round < kills)
            {
                await http.EnsureSubmittedAsync($"copy{round}", Spec($"copies{round}"), limit.Token);
                for (var i = random.Next(1, Files + 3); i > 0; i--) await host.Process.HearAsync("Activity '", limit.Token);
                await Task.Delay(random.Next(30), limit.Token);
            }

            await host.Process.KillAsync();
            Canary.AssertBound(root, wasKilled: true);
            Assert.DoesNotContain(Canary.Value, host.Process.Said, StringComparison.Ordinal);
        }
    }

    private async Task UploadAsync(HttpClient http, CancellationToken cancellationToken)
    {
        for (var file = 0; file < Files; file++)
        {
            await http.UploadAsync("patients", $"part{file}.parquet", _data.Parquet($"SELECT range AS id, '{Canary.Value}' || range AS name FROM range({file * RowsAFile}, {(file + 1) * RowsAFile})"), cancellationToken);
        }

        using var put = await http.PutAsync(BatchClient.Address("api/datasets/patients/policy"), new StringContent(RegionalApps.Policy), cancellationToken);
        Assert.True(put.IsSuccessStatusCode, await put.Content.ReadAsStringAsync(cancellationToken));
    }

    // Several tasks leave states for one that makes the result.
    private static string Spec(string dataset) =>
        $$"""{ "kind": "batch", "name": "copy", "tables": { "patients": "patients" }, "query": {{JsonSerializer.Serialize("select id, max(name) as name from patients group by id")}}, "options": { "taskSize": "1KB" }, "output": { "dataset": "{{dataset}}" } }""";
}
