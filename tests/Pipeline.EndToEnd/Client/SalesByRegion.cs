using System.Text.Json.Serialization;
using Pipeline.Client;
using Pipeline.Jobs;

namespace Pipeline.EndToEnd.Client;

/// <summary>The first example of functions/docs/guides/dotnet-client.md.</summary>
internal static class SalesByRegion
{
    public sealed record Region([property: JsonPropertyName("region")] string Name, decimal Total);

    public static async Task RunAsync(Uri address, string key, string file)
    {
        using var pipeline = new PipelineClient(address, key);

        await pipeline.UploadAsync("sales", file);
        var job = await pipeline.SubmitAsync(new BatchSpec(
            "Sales by region",
            "select region, sum(amount) as total from sales group by region order by region",
            new Dictionary<string, string> { ["sales"] = "sales" }));
        await pipeline.WaitAsync(job.Id, new Progress<JobView>(seen => Console.Error.WriteLine(seen.Status)));

        await foreach (var region in pipeline.GetRowsAsync<Region>(job.Id))
            Console.WriteLine($"{region.Name}: {region.Total}");
    }

    /// <summary>Keeps what the example prints, as all tests share the real console.</summary>
    internal static class Console
    {
        public static List<string> Lines { get; } = [];

        public static TextWriter Error => TextWriter.Null;

        public static void WriteLine(FormattableString line) => Lines.Add(FormattableString.Invariant(line));
    }
}
