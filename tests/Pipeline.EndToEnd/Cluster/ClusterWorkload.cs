using Pipeline.EndToEnd.Fixtures;
using Pipeline.EndToEnd.Streams;
using Pipeline.EndToEnd.Training;
using Pipeline.Storage;

namespace Pipeline.EndToEnd.Cluster;

/// <summary>The data and specs that the tests of three members share.</summary>
internal static class ClusterWorkload
{
    /// <summary>A window over all partitions of a hub, so it needs a shuffle.</summary>
    public const string StreamQuery =
        "select window_end, count(*) as n, sum(price) as total from trades group by tumble(time, interval '20 seconds')";

    public const string StreamAsBatch =
        "select time_bucket(interval '20 seconds', time) + interval '20 seconds' as w, count(*), sum(price) from trades group by all";

    public const string Shuffle = """
        { "kind": "batch", "name": "shuffle", "tables": { "sales": "sales" }, "options": { "taskSize": "1KB", "shufflePartitions": 3 },
          "query": "select price, count(distinct shop) as shops, sum(id) as ids from sales group by price" }
        """;

    public const string Simulation = """
        { "kind": "simulation", "name": "water", "program": "shallow-water", "parameters": { "case": 5, "rows": 24, "columns": 48 },
          "ranks": 4, "hosts": 2, "steps": 60, "outputs": { "every": 20, "fields": true } }
        """;

    public static string Training => Shapes.Spec(epochs: 3);

    // Partitions must not count as idle while members restart and leases expire.
    public static string Stream(string sinks) => TradeStream.Spec(StreamQuery, $""" "sinks": [{sinks}] """)
        .Replace("\"idle\": \"1s\"", "\"idle\": \"20m\"", StringComparison.Ordinal);

    public static async Task UploadAsync(ThreeMembers cluster)
    {
        using var data = new TestData();
        var sales = data.Parquet("select range as id, range % 7 as shop, range * 7919 % 100 as price from range(6 * 2048)", rowGroup: 2048);
        await cluster.UploadAsync("sales", "part.parquet", sales);
        await cluster.UploadAsync("shapes", "part.parquet", data.Parquet(Shapes.Rows));
        foreach (var http in new[] { cluster.Front.Http, cluster.Single.Http })
        {
            foreach (var dataset in (string[])["sales", "shapes"])
                (await http.PostAsync(new Uri($"api/datasets/{dataset}/complete", UriKind.Relative), null, cluster.Token))
                    .EnsureSuccessStatusCode();
        }
    }

    /// <summary>Asserts that the cluster's model has the weights that the single process trains.</summary>
    public static async Task AssertSameWeightsAsync(ThreeMembers cluster)
    {
        await cluster.Single.RunAsync(Training);
        var expected = Path.Combine(cluster.Single.Root, "store", "models", "shapes", "1", "model.safetensors");
        Assert.Equal(
            await File.ReadAllBytesAsync(expected, cluster.Token),
            await cluster.Store.ReadAllAsync("models", "shapes/1/model.safetensors", cluster.Token));
    }
}
