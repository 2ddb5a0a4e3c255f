using System.Text.Json;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Jobs;
using Pipeline.Monitoring;
using Pipeline.Storage;
using Pipeline.Tests.Streams.Sinks;

namespace Pipeline.EndToEnd.Uploads.Arrivals;

/// <summary>What people see of the blobs that they copy. No notification is delivered unless a test says so.</summary>
public sealed class ArrivalTests
{
    private const string Count = """{ "kind": "batch", "name": "count", "tables": { "t": "t" }, "query": "select count(*) from t" }""";

    [Fact]
    public async Task FlightsJob_OnAzurite_RunsOnThreeDaysByCopiedBlobsAlone()
    {
        await using var azurite = await Azurite.StartAsync();
        await using var app = await ArrivalApp.StartAsync(azurite.ConnectionString);
        await app.CopyAsync("jobs/subscriptions/flights.json", await SampleAsync("batch/flights-by-month.json"));
        string[] names = [$"part-00000-{Guid.NewGuid()}.c000.snappy", $"part-00000-{Guid.NewGuid()}.c000.snappy", "2001-03-31T23:00:00Z"];

        for (var day = 1; day <= 3; day++)
        {
            var month = $"flights/month=2001-0{day}";
            await app.CopyAsync($"datasets/{month}/{names[day - 1]}.parquet", await SampleAsync($"data/{month}/part-0.parquet"));
            await app.CopyAsync("datasets/flights/_SUCCESS", "");
            await app.SettleAsync();

            var runs = await app.JobsAsync("flights-by-month");
            Assert.Equal(day, runs.Count);
            Assert.Equal(day, runs[0].Output!.Rows);
            app.Advance(TimeSpan.FromDays(1));
        }

        static Task<byte[]> SampleAsync(string path) => File.ReadAllBytesAsync(Path.Combine(Repository.Root, "samples", path));
    }

    [Theory]
    [InlineData("/spec.json")]
    [InlineData("/plan.json")]
    public async Task CorruptParquet_ThatArrivesDuringTheFirstImport_IsListedAlone(string after)
    {
        await using var app = await ArrivalApp.StartAsync();
        app.Store.After = call => call.IsChange && call.Path.EndsWith(after, StringComparison.Ordinal)
            ? app.CopyAsync("datasets/t/bad.parquet", "no table") : Task.CompletedTask;

        await app.CopyAsync("datasets/t/good.csv", "id\n7\n");
        await app.SettleAsync();

        Assert.Equal("bad.parquet", Assert.Single(await app.UnloadedAsync("t")).Path);
        Assert.Equal([7], await app.IdsAsync("t"));
    }

    [Fact]
    public async Task Blobs_WithAnyLegalName_AreLoadedAndDeleted()
    {
        await using var azurite = await Azurite.StartAsync();
        await using var app = await ArrivalApp.StartAsync(azurite.ConnectionString);
        string[] names = ["10:00:00Z", "a?b*c", "<\"|>", "CON", "a./b", "a /b", "a//b", "50%25 #1", new string('é', 200)];
        foreach (var (id, name) in names.Index())
        {
            await app.CopyAsync($"datasets/t/{name}.parquet", app.Parquet($"select {2 * id}::bigint as id"));
            await app.CopyAsync($"datasets/t/{name}.csv", $"id\n{(2 * id) + 1}\n");
        }

        await app.CopyAsync($"datasets/t/{new string('x', 1_010)}.csv", "id\n99\n");
        await app.CopyAsync("jobs/inbox/at 10:00.json", """{ "kind": "batch", "name": "odd", "query": "select 1" }""");
        await app.SettleAsync();

        Assert.Contains("too long", Assert.Single(await app.UnloadedAsync("t")).Reason, StringComparison.Ordinal);
        Assert.Equal(Enumerable.Range(0, 2 * names.Length).Select(id => (long)id), await app.IdsAsync("t"));
        Assert.Equal(JobStatus.Completed, Assert.Single(await app.JobsAsync("odd")).Status);
        await app.SendAsync(HttpMethod.Delete, "api/datasets/t");

        // The emptied log stays, so that no number in it is used again.
        var left = await app.Blobs.ListAsync("datasets", "t/", default).ToListAsync();
        Assert.All(left, blob => Assert.StartsWith("t/_delta_log/", blob.Path, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Files_WithWildcardsInTheirNames_AreReadAndChangedAlone()
    {
        await using var app = await ArrivalApp.StartAsync();
        string[] names = OperatingSystem.IsWindows() ? ["a", "[a]"] : ["a", "[a]", "*", "?"];
        foreach (var (id, name) in names.Index())
            await app.CopyAsync($"datasets/t/p={name}/{name}.parquet", app.Parquet($"select unnest([{id}, -1])::bigint as id"));
        await app.SettleAsync();

        await app.QueryAsync("delete from t where id < 0");

        Assert.Equal(names, (await app.QueryAsync("select p from t order by id")).Rows.Select(row => row[0].GetString()));
    }

    [Fact]
    public async Task Sweep_OfALargeStore_ContinuesWhereItWasInterrupted()
    {
        await using var app = await ArrivalApp.StartAsync();
        app.MaxSweptObjects = 10;
        for (var i = 10; i < 30; i++) await app.CopyAsync($"datasets/d{i}/_notes", "");
        await app.CopyAsync("datasets/last/a.csv", "id\n1\n");
        var listed = new List<string>();
        app.Store.BeforeLookup = call =>
        {
            if (call.Path is not ("d10/" or "d29/")) return;
            listed.Add(call.Path);
            if (listed.Count == 2) throw new IOException("The instance was replaced.");
        };

        await app.SweepAsync();
        await app.SweepAsync();

        Assert.Equal(["d10/", "d29/", "d29/"], listed);
        await app.SettleAsync();
        Assert.Equal([1L], await app.IdsAsync("last"));
    }

    [Fact]
    public async Task ExportNamedByAUuid_IsLoadedByItsMarker()
    {
        await using var app = await ArrivalApp.StartAsync();
        await app.QueryAsync("create table t as select 1::bigint as id");
        await app.CopyAsync($"datasets/t/{Guid.NewGuid()}_11_0-1.parquet", app.Parquet("select 2::bigint as id"));
        await app.CopyAsync($"datasets/t/0-{Guid.NewGuid()}-0.parquet", app.Parquet("select 3::bigint as id"));
        await app.SettleAsync();
        Assert.Equal([1L], await app.IdsAsync("t"));

        await app.CopyAsync("datasets/t/_SUCCESS", "");
        await app.SettleAsync();

        Assert.Equal([1L, 2L], await app.IdsAsync("t"));
        Assert.Single(await app.UnloadedAsync("t"));
    }

    [Theory]
    [InlineData("on-azure")]
    [InlineData("")]
    public async Task Sweep_SkipsTheProbeOfDoctorOnlyOnAzure_AndListsATxtFileWithoutRows(string site)
    {
        await using var app = await ArrivalApp.StartAsync(null, ("WEBSITE_SITE_NAME", site), ("PipelineSweepInterval", "1s"));
        var probe = Pipeline.Uploads.ProbeDataset.CreateName();
        await app.CopyAsync(
            "jobs/subscriptions/doctor.json",
            $$"""{ "kind": "batch", "name": "doctor", "tables": { "t": "{{probe}}" }, "query": "from t" }""");
        await app.CopyAsync($"datasets/{probe}/a.csv", "id\n1\n");
        await app.CopyAsync("datasets/doctor-20261201/a.txt", "id,v\n1,2\n");
        await app.CopyAsync("datasets/doctor-20261201/notes.txt", "Visits by day");

        await app.SettleAsync();

        Assert.Equal(site.Length == 0 ? 1 : 0, (await app.JobsAsync("doctor")).Count);
        Assert.Equal([1L], await app.IdsAsync("\"doctor-20261201\""));
        Assert.Equal("notes.txt", Assert.Single(await app.UnloadedAsync("doctor-20261201")).Path);
    }

    [Fact]
    public async Task BadBlobs_AreShownEverywhere_UntilTheyAreCorrectedOrDeleted()
    {
        await using var receiver = await Receiver.StartAsync();
        await using var app = await ArrivalApp.StartAsync(
            null, ("PipelineWebhookHosts", "127.0.0.1"), ("PipelineNotifyWebhook", receiver.Url.AbsoluteUri),
            ("PipelineNotifySecret", "s"));
        await app.CopyAsync("jobs/subscriptions/count.json", Count);
        await app.CopyAsync("datasets/t/bad.parquet", "this is not Parquet");
        await app.SettleAsync();
        Assert.Equal(1, Assert.Single(await app.GetAsync<DatasetView[]>("api/datasets")).UnloadedCount);
        Assert.Contains("magic bytes", Assert.Single(await app.UnloadedAsync("t")).Reason, StringComparison.Ordinal);

        await app.CopyAsync("datasets/t/good.csv", "id\n1\n");
        await app.CopyAsync("datasets/t/unclear.csv", "id,day\n2,01/02/2026\n");
        await app.SettleAsync();
        await app.SendAsync(HttpMethod.Post, "tick");

        var warning = Assert.Single(Assert.Single(await app.JobsAsync("count")).Output!.Warnings!);
        Assert.StartsWith(
            "Rows may be missing: 2 files in the folder of 't' are not loaded. 'bad.parquet'", warning, StringComparison.Ordinal);
        Assert.Equal([warning], (await app.QueryAsync("from t")).Warnings!);
        var sent = receiver.Taken.Select(call => JsonSerializer.Deserialize<Notification>(call.Body, Responses.Json)!).ToList();
        Assert.Equal([("file.unloaded", "t"), ("file.unloaded", "t")], sent.Select(one => (one.Type, one.Subject)));
        Assert.Single(sent, one => one.Message!.Contains("day first or month first", StringComparison.Ordinal));

        await app.CopyAsync("datasets/t/unclear.csv", "id\n2\n");
        await app.SettleAsync();
        Assert.NotNull((await app.QueryAsync("from t")).Warnings);
        await app.SendAsync(HttpMethod.Delete, "api/datasets/t/files/bad.parquet");
        Assert.Null((await app.QueryAsync("from t")).Warnings);
        Assert.Equal([1, 2], await app.IdsAsync("t"));
    }

    [Fact]
    public async Task Inbox_RejectedSpecs_AreFailedJobs_AndNoSpecRunsTwice()
    {
        await using var app = await ArrivalApp.StartAsync();
        await app.CopyAsync("jobs/inbox/early.json", Count);
        await app.CopyAsync("jobs/inbox/broken.json", "{ not JSON");
        await app.SettleAsync();

        var early = Assert.Single(await app.JobsAsync("count"));
        var broken = await app.GetAsync<JobView>($"api/jobs/{Assert.Single(await app.JobsAsync("inbox/broken.json")).Id}");
        Assert.Contains("There is no dataset 't'", early.Error!.Message, StringComparison.Ordinal);
        Assert.Contains("jobs/receipts/inbox/broken.json", broken.Error!.Message, StringComparison.Ordinal);
        Assert.Equal("job.failed", Notification.OfFailure(early).Type);

        await app.SendAsync(HttpMethod.Delete, $"api/jobs/{early.Id}?purge=1");
        await app.NotifyAsync("jobs/inbox/early.json");
        // On Azure, receipts expire after 30 days.
        app.Advance(TimeSpan.FromDays(31));
        await app.Blobs.DeleteAsync("jobs", "receipts/inbox/early.json", default);
        await app.Blobs.DeleteAsync("monitoring", "arrivals/inbox.json", default);
        await app.SettleAsync();
        Assert.Empty(await app.JobsAsync("count"));
    }

    [Fact]
    public async Task Blobs_ThatAnEarlierVersionHasMissed_AreListedAndNotRun()
    {
        await using var app = await ArrivalApp.StartAsync();
        await app.CopyAsync("jobs/uploads/t/earlier.json", "{}");
        await app.CopyAsync("jobs/inbox/count.json", Count);
        await app.CopyAsync("datasets/t/a.parquet", app.Parquet("select 1::bigint as id"));
        await app.CopyAsync("datasets/t/source.csv", "id\n1\n");
        app.Advance(TimeSpan.FromDays(3));

        await app.SettleAsync();

        Assert.Equal("source.csv", Assert.Single(await app.UnloadedAsync("t")).Path);
        Assert.Equal([1], await app.IdsAsync("t"));
        Assert.Contains("earlier version", Assert.Single(await app.JobsAsync("count")).Error!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Sweep_StartsNoJobForACompaction_AndReadsNoOldReceipts()
    {
        await using var app = await ArrivalApp.StartAsync();
        await app.CopyAsync("jobs/subscriptions/count.json", Count);
        for (var id = 0; id < 20; id++) await app.CopyAsync($"datasets/t/{id}.csv", $"id\n{id}\n");
        await app.SettleAsync();
        await app.QueryAsync("optimize t");
        await app.SettleAsync();
        Assert.Equal(1, (await app.GetAsync<DatasetView>("api/datasets/t")).Files);
        Assert.Single(await app.JobsAsync("count"));

        var receipts = 0;
        app.Store.Before = call =>
        {
            if (call.Path.Contains("/_imports/done/1", StringComparison.Ordinal)) Interlocked.Increment(ref receipts);
            return Task.CompletedTask;
        };
        await app.CopyAsync("datasets/t/new.csv", "id\n20\n");
        await app.SettleAsync();

        Assert.Equal(0, receipts);
        Assert.Equal(2, (await app.JobsAsync("count")).Count);
    }

    [Fact]
    public async Task BadBlobs_OfAPseudonymisedDataset_AreDeletedAndListedWithoutValues()
    {
        await using var app = await ArrivalApp.StartAsync();
        await app.SendAsync(HttpMethod.Put, "api/datasets/t/pseudonyms", """{ "columns": ["email"] }""");
        await app.CopyAsync("datasets/t/a.parquet", app.Parquet("select 1::bigint as id, 'canary@example.org' as email"));
        await app.CopyAsync("datasets/t/b.parquet", "canary@example.org");
        await app.CopyAsync("datasets/t/c.csv", "id,email\n2,canary@example.org\n");
        await app.CopyAsync("datasets/t/d.jsonl", "{ canary@example.org");

        await app.SettleAsync();

        Assert.Equal([1, 2], await app.IdsAsync("t"));
        Assert.Equal(["b.parquet", "d.jsonl"], (await app.UnloadedAsync("t")).Select(file => file.Path));
        Assert.DoesNotContain(
            Directory.GetFiles(app.FolderOf("t"), "*", SearchOption.AllDirectories),
            file => File.ReadAllText(file).Contains("canary", StringComparison.Ordinal));
    }
}
