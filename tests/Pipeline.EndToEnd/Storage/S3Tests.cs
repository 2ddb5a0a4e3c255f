using Microsoft.Extensions.DependencyInjection;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.EndToEnd.Interop;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Storage;

/// <summary>Tables in an S3-compatible store are read in place, and exported to it. One test, as the server starts slowly.</summary>
public sealed class S3Tests
{
    private const string Rows = "select range as id, md5(range::varchar) as text, range % 2 as part from range(200000)";

    [Fact]
    public async Task Bucket_InSeaweedFs_IsReadAndWritten()
    {
        await using var s3 = await SeaweedFs.StartAsync();
        var settings = new Dictionary<string, string?>();
        Connect("lake", ("path", "data"), ("writable", "true"));
        Connect("denied", ("secretAccessKey", "wrong-secret-key"));
        Connect("typo", ("bucket", "laek"));
        await using var app = await RunningApp.StartAsync(settings: settings);

        await ReadsTablesAsync(s3, app);
        await ReadsRangesOfOneVersionAsync(s3, app.Services.GetRequiredService<IObjectStore>());
        await ExportsAsync(s3, app);

        Assert.Contains("Check the keys in PipelineConnections__denied", await app.QueryAsync("from 'denied:data/plain'"));
        Assert.Contains("no such bucket", await app.QueryAsync("from 'typo:data/plain'"));
        Assert.Contains("has no Delta table", await app.QueryAsync("from 'lake:nothing'"));
        await s3.StopAsync();
        Assert.Contains("is reachable", await app.QueryAsync("from 'lake:plain'"));

        void Connect(string name, params (string Key, string Value)[] own)
        {
            (string, string)[] shared =
                [("bucket", SeaweedFs.Bucket), ("serviceUrl", s3.Url),
                 ("accessKeyId", SeaweedFs.AccessKey), ("secretAccessKey", SeaweedFs.SecretKey)];
            foreach (var (key, value) in shared.Concat(own)) settings[$"PipelineConnections:{name}:{key}"] = value;
        }
    }

    private static async Task ReadsTablesAsync(SeaweedFs s3, RunningApp app)
    {
        using var data = new TestData();
        using var folder = new TemporaryFolder();
        using var engines = await DeltaEngines.StartAsync();
        data.Execute($"""
            copy ({Rows}) to '{folder["rows.parquet"]}' (row_group_size 20000);
            copy ({Rows}) to '{folder["plain"]}' (format parquet, partition_by (part));
            copy ({Rows}) to '{folder["text"]}' (format csv, partition_by (part))
            """);
        for (var version = 0; version < 2; version++)
            await engines.RunAsync("delta-rs append", folder["delta"], folder["rows.parquet"], "part");
        foreach (var file in Directory.EnumerateFiles(folder.Path, "*", SearchOption.AllDirectories))
            await PutAsync(s3, $"data/{Path.GetRelativePath(folder.Path, file)}", await File.ReadAllBytesAsync(file));

        const string Totals = "select count(*), sum(id)::bigint, max(text), sum(part)::bigint from";
        var expected = await app.QueryAsync($"{Totals} ({Rows})");
        foreach (var table in new[] { "'lake:rows.parquet'", "'lake:plain'", "'lake:text'", "'lake:delta' at (version => 0)" })
            Assert.Equal(expected, await app.QueryAsync($"{Totals} {table}"));
        Assert.Equal("[2]", await app.QueryAsync("select count(*) from 'lake:delta' where id = 7"));

        var job = await app.EndAsync(await app.SubmitAsync("""
            { "kind": "batch", "name": "point", "query": "select id from 'lake:rows.parquet' where id = 7" }
            """));
        Assert.InRange(job.Output!.Statistics["bytesRead"], 1, new FileInfo(folder["rows.parquet"]).Length / 20);
    }

    private static async Task ReadsRangesOfOneVersionAsync(SeaweedFs s3, IObjectStore store)
    {
        const string Path = "lake:many/a b+é.txt";
        await Parallel.ForAsync(0, 1_001, async (i, _) => await PutAsync(s3, $"data/many/{i}", []));
        await PutAsync(s3, "data/many/a b+é.txt", "0123456789"u8.ToArray());
        var (listed, buffer) = (await store.ListAsync("datasets", "lake:many/", default).ToListAsync(), new byte[4]);
        var file = Assert.Single(listed, file => file.Path == Path);

        Assert.Equal((1_002, file.ETag), (listed.Count, (await store.FindAsync("datasets", Path, default))!.ETag));
        Assert.Equal((2, (byte)'8'), (await store.ReadRangeAsync("datasets", Path, 8, buffer, file.ETag, default), buffer[0]));
        Assert.Equal(0, await store.ReadRangeAsync("datasets", Path, 10, buffer, null, default));
        await PutAsync(s3, "data/many/a b+é.txt", "9876543210"u8.ToArray());
        await Assert.ThrowsAsync<ConditionFailedException>(() => store.ReadRangeAsync("datasets", Path, 0, buffer, file.ETag, default));
        await Assert.ThrowsAsync<ObjectNotFoundException>(() => store.OpenReadAsync("datasets", "lake:many/none", default));
    }

    private static async Task ExportsAsync(SeaweedFs s3, RunningApp app)
    {
        // The CSV file has two parts.
        await app.ExecuteAsync(
            "copy (select repeat(md5(range::varchar), 30) as text from range(40000)) to 'lake:out/large.csv'",
            "copy (select 1 as n where false) to 'lake:out/small.parquet'",
            "copy (select part, count(*) as n from 'lake:plain' group by part) to 'lake:out/small.parquet'");

        Assert.Equal(6 + (962 * 40_000), (await s3.Client.GetObjectMetadataAsync(SeaweedFs.Bucket, "data/out/large.csv")).ContentLength);
        Assert.Equal("[0,100000] [1,100000]", await app.QueryAsync("from 'lake:out/small.parquet' order by part"));
        Assert.Contains("is a Delta table", await app.QueryAsync("copy (select 1) to 'lake:delta/more.parquet'"));
    }

    private static Task<Amazon.S3.Model.PutObjectResponse> PutAsync(SeaweedFs s3, string key, byte[] content) =>
        s3.Client.PutObjectAsync(new() { BucketName = SeaweedFs.Bucket, Key = key, InputStream = new MemoryStream(content) });
}
