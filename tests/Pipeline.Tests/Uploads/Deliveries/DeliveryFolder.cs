using System.IO.Compression;
using System.Net;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.InProcess;
using Pipeline.Uploads;

namespace Pipeline.Tests.Uploads.Deliveries;

/// <summary>A table's folder in a cluster, as those who copy files into it and those who read reports see it.</summary>
internal sealed class DeliveryFolder(TestCluster cluster, string table)
{
    private IObjectStore Blobs => cluster.Storage.Objects;

    public static byte[] Gzip(string text)
    {
        using var bytes = new MemoryStream();
        using (var gzip = new GZipStream(bytes, CompressionLevel.Fastest)) gzip.Write(Encoding.UTF8.GetBytes(text));
        return bytes.ToArray();
    }

    public static byte[] Zip(params string[] csvFiles) => ZipOf([.. csvFiles.Select((text, i) => ($"{i}.csv", text))]);

    public static byte[] ZipOf(params (string Name, string Text)[] files)
    {
        using var bytes = new MemoryStream();
        using (var zip = new ZipArchive(bytes, ZipArchiveMode.Create))
        {
            foreach (var (name, text) in files)
            {
                using var entry = zip.CreateEntry(name).Open();
                entry.Write(Encoding.UTF8.GetBytes(text));
            }
        }

        return bytes.ToArray();
    }

    public Task CopyAsync(string name, string text) => CopyAsync(name, Encoding.UTF8.GetBytes(text));

    public Task CopyAsync(string name, byte[] content) =>
        Blobs.WriteAsync(DatasetFolders.Container, $"{table}/{name}", new MemoryStream(content), WriteCondition.None, default);

    public Task DeleteBlobAsync(string name) => Blobs.DeleteAsync(DatasetFolders.Container, $"{table}/{name}", default);

    /// <summary>Deletes a file with its rows.</summary>
    public async Task DeleteFileAsync(string name) =>
        Assert.Equal(new Reply.Done(), await new ClusterSession(cluster).SendAsync(HttpMethod.Delete, $"datasets/{table}/files/{name}"));

    /// <summary>Copies a file, and loads it.</summary>
    public async Task DeliverAsync(string name, string text)
    {
        await CopyAsync(name, text);
        await LoadAsync();
    }

    /// <summary>Delivers the notification of a blob. Its dataset's watch then waits for the end of the delivery.</summary>
    public Task NotifyAsync(string name) => Create<UploadWatch>().NoticeAsync(Stream.Null, $"{table}/{name}", cluster.Hub.Client, default);

    /// <summary>Sweeps the folder until nothing is left to load.</summary>
    public Task LoadAsync() => Poll.UntilAsync(async () =>
    {
        cluster.Clock.Advance(UploadWatch.QuietPeriod);
        var swept = await Create<DatasetSweep>().RunAsync(cluster.Hub.Client, [table], default);
        await RunImportsAsync();
        return swept.Unfinished;
    }, unfinished => unfinished.Count == 0);

    /// <summary>Lets the watch end after its quiet period, and runs its import, without a sweep.</summary>
    public async Task LoadNotifiedAsync()
    {
        cluster.Clock.Advance(UploadWatch.QuietPeriod);
        await cluster.SettleAsync();
        await RunImportsAsync();
    }

    public async Task SubscribeAsync(string name, string query)
    {
        var spec = JsonSerializer.Serialize(new { kind = "batch", name, query });
        Assert.Equal(new Reply.Done(), await new ClusterSession(cluster).SendAsync(HttpMethod.Put, $"subscriptions/{name}", spec));
        await cluster.SettleAsync();
    }

    /// <summary>Runs the subscriptions that are due, and the timer that looks at their jobs.</summary>
    public async Task RunSubscriptionsAsync()
    {
        await Create<JobSweep>().RunAsync(cluster.Hub.Client, DateTimeOffset.UnixEpoch, default);
        await cluster.SettleAsync();
        await Create<HealthWatch>().UpdateAsync(cluster.Hub.Client, await HealthAlarms.ReadAsync(Blobs, default), default);
        cluster.Clock.Advance(TableHealth.CachedFor);
    }

    /// <summary>Each current file with its state.</summary>
    public Task<string> StatesAsync() =>
        new ClusterSession(cluster).RunAsync(
            $"select file_name, state from information_schema.files where table_name = '{table}' and is_current");

    public Task<DatasetView> DescribeAsync(string? other = null) => SendAsync<DatasetView>(HttpMethod.Get, $"datasets/{other ?? table}");

    public async Task<string?> LineageStateAsync(string name) => (await SendAsync<JsonElement>(HttpMethod.Get, "lineage"))
        .GetProperty("nodes").EnumerateArray().Single(node => node.GetProperty("name").ValueEquals(name)).GetProperty("state").GetString();

    public Task<JobResult> QueryAsync(string sql, string? key = null) => SendAsync<JobResult>(HttpMethod.Post, "query", sql, key);

    public async Task<T> SendAsync<T>(HttpMethod method, string route, string? body = null, string? key = null)
    {
        var response = await cluster.AnyHost().SendAsync(method, route, body, key);
        Assert.True(response.Status == HttpStatusCode.OK, response.Body);
        return JsonSerializer.Deserialize<T>(response.Body, Responses.Json)!;
    }

    private async Task RunImportsAsync()
    {
        foreach (var spec in await Blobs.ListAsync(JobFiles.Container, InboxFunctions.Folder, default).ToListAsync())
            await Create<InboxFunctions>().TakeAsync(cluster.Hub.Client, spec, isOutdated: false, default);
        await cluster.SettleAsync();
    }

    private T Create<T>() => ActivatorUtilities.CreateInstance<T>(cluster.AnyHost().Services);
}
