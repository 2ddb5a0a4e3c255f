using System.Text.Json;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Governance;
using Pipeline.Jobs;
using Pipeline.Tests.Storage.Subjects;

namespace Pipeline.EndToEnd.Faults;

/// <summary>A person is erased though the host dies meanwhile, and nothing of the value is left in any file of the app, nor in what it says.</summary>
public sealed class SubjectCrashTests(ITestOutputHelper output) : IDisposable
{
    private const int Datasets = 6;
    private const string Email = "zoë.canary@example.org";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("pipeline-subject-");
    private readonly TestData _data = new();

    public void Dispose()
    {
        _data.Dispose();
        _folder.Delete(recursive: true);
    }

    [Fact]
    public async Task Forget_HostKilledInTheMiddle_LeavesNoTrace()
    {
        var random = new Random(Seeds.Next(output));
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(3));
        var root = _folder.FullName;
        await using var store = await HostStore.OpenAsync(blobs: false, root);
        string id;
        await using (var first = ServedHost.Start(root, store))
        {
            using var http = await first.ConnectAsync(root, limit.Token);
            using var hidden = await http.PutAsJsonAsync(BatchClient.Address("api/datasets/people1/pseudonyms"), new { columns = new[] { "email" } }, limit.Token);
            hidden.EnsureSuccessStatusCode();
            for (var i = 0; i < Datasets; i++)
            {
                await http.UploadAsync($"people{i}", "a.parquet", _data.Parquet($"SELECT if(range % 50 = {i}, '{Email}', 'p' || range || '@example.org') AS email, range AS n FROM range(500)"), limit.Token);
            }

            using var closed = await http.PostAsync(BatchClient.Address("api/datasets/people1/complete"), null, limit.Token);
            closed.EnsureSuccessStatusCode();
            await http.EnsureSubmittedAsync("about", $$"""{"kind":"batch","name":"about","tables":{"p":"people0"},"query":"select * from p where email = '{{Email}}'"}""", limit.Token);
            Assert.Equal(10, (await http.RowsAsync("about", limit.Token)).Count);
            using var answer = await http.PostAsJsonAsync(BatchClient.Address("api/subjects/forget"), new SubjectQuery([$"EMAIL={Email}"]), limit.Token);
            id = (await answer.Content.ReadFromJsonAsync<SubjectStarted>(Responses.Json, limit.Token))!.Id;
            for (var i = random.Next(1, Datasets); i > 0; i--) await first.HearBeginAsync(nameof(SubjectActivities.SearchSubject), limit.Token);
            await Task.Delay(random.Next(50), limit.Token);
            await first.Process.KillAsync();
            Assert.DoesNotContain(Email, first.Process.Said, StringComparison.Ordinal);
        }

        await using var second = ServedHost.Start(root, store);
        using var again = await second.ConnectAsync(root, limit.Token);
        var job = await again.EndAsync(id, limit.Token);

        Assert.True(job.Status == JobStatus.Completed, $"{job.Status} {job.Error}");
        var report = (await again.GetFromJsonAsync<SignedSubjectReport>(BatchClient.Address($"api/jobs/{id}/artifacts/report.json"), Responses.Json, limit.Token))!.Report.Deserialize<SubjectReport>(Responses.Json)!;
        Assert.Equal(10 * Datasets, report.Found.Where(f => f.Place == "datasets").Sum(f => f.Rows));
        Assert.True(report.Found.Single(f => f.Place == "jobs").Rows > 10, "The spec of the job is not among what was found.");
        for (var i = 0; i < Datasets; i++)
        {
            await again.EnsureSubmittedAsync($"rest{i}", $$"""{"kind":"batch","name":"rest","tables":{"p":"people{{i}}"},"query":"select count(*), sum(n) from p"}""", limit.Token);
            Assert.Equal(_data.Ask($"SELECT count(*) || ', ' || sum(range) AS x FROM range(500) WHERE range % 50 <> {i}").Select(row => JsonElement.Parse(row).GetProperty("x").GetString()!), await again.RowsAsync($"rest{i}", limit.Token));
        }

        // It holds some files as long as it runs.
        await second.Process.KillAsync();
        Assert.Empty(StoreSearch.Find(root, Email));
        Assert.DoesNotContain(Email, second.Process.Said, StringComparison.Ordinal);
    }
}
