using System.Diagnostics;
using System.Text.Json;
using Azure.Storage.Blobs;
using Pipeline.Benchmarks.Measuring;
using Pipeline.Client;

namespace Pipeline.Benchmarks.Queries;

/// <summary>
/// Sorts and deduplicates 10 GB on a <see cref="FlexInstance"/>. Rows have 512 bytes that do not compress, and one in five repeats another.
/// Their keys are the numbers from 0 in a scattered order, so each row of the result must have its position as its key.
/// </summary>
internal sealed class SortBenchmark : IBenchmark
{
    private const int RowsPerFile = 200_000;
    private const int Columns = 64;
    private const int CheckedRows = 100;
    private const long Prime = 1_000_003;

    public string Name => "sort";

    public string Summary => "sort and deduplicate 10 GB on Azurite, within the memory and disk of an Azure Flex instance";

    public Task<Figures> RunAsync(Run run, CancellationToken cancellationToken) =>
        FlexInstance.RunAsync(flex => MeasureAsync(flex, run, cancellationToken), run.Output, cancellationToken);

    private static async Task<Figures> MeasureAsync(FlexInstance flex, Run run, CancellationToken ct)
    {
        var (client, monitor, account) = flex;
        var files = run.Quick ? 3 : 98;
        var distinct = files * RowsPerFile * 4L / 5;
        var bytes = await UploadAsync(new BlobContainerClient(account, "datasets"), files, distinct, ct);

        using var ended = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var (watching, clock) = (monitor.WatchAsync(ended.Token), Stopwatch.StartNew());
        var spec = new { kind = "batch", name = "sort", tables = new { t = "t" }, query = "SELECT DISTINCT * FROM t ORDER BY k" };
        var id = (await client.SubmitAsync(JsonSerializer.Serialize(spec), ct)).Id;
        await client.WaitAsync(id, null, ct);
        var seconds = clock.Elapsed.TotalSeconds;
        await ended.CancelAsync();
        var (peak, job) = (await watching, await client.GetJobAsync(id, ct));
        if (job.Output is not { Statistics: var statistics }) throw new BenchmarkException($"The job failed: {job.Error}");
        await CheckAsync(client, id, distinct, ct);

        if (peak.Violation is { } violation) run.Output.WriteLine(violation);
        var figures = new Figures { HasFailures = peak.Violation is not null };
        figures.Add("input_gb", bytes / 1e9);
        figures.Add("shuffled_gb", statistics.GetValueOrDefault("bytesShuffled") / 1e9);
        figures.Add("tasks", statistics["tasks"]);
        figures.Add("seconds", seconds);
        figures.Add("memory_mib", peak.MemoryMiB);
        figures.Add("disk_mb", peak.TempMB);
        return figures;
    }

    private static async Task<long> UploadAsync(BlobContainerClient datasets, int files, long distinct, CancellationToken ct)
    {
        await datasets.CreateIfNotExistsAsync(cancellationToken: ct);
        using var folder = new TemporaryFolder();
        using var duckDb = new DuckDbPeer(new Dictionary<string, string>());
        var values = string.Join(", ", Enumerable.Range(1, Columns - 1).Select(i => $"(hash(k * {Columns} + {i}) >> 1)::BIGINT AS v{i}"));
        var bytes = 0L;
        for (var index = 0L; index < files; index++)
        {
            var file = Path.Combine(folder.Path, $"{index}.parquet");
            var keys = $"SELECT range * {Prime} % {distinct} AS k FROM range({index * RowsPerFile}, {(index + 1) * RowsPerFile})";
            duckDb.Run($"COPY (SELECT k, {values} FROM ({keys})) TO {DuckDbPeer.Literal(file)} (DICTIONARY_SIZE_LIMIT 0)");
            bytes += new FileInfo(file).Length;
            await datasets.GetBlobClient($"t/{index:D3}.parquet").UploadAsync(file, ct);
            File.Delete(file);
        }

        return bytes;
    }

    private static async Task CheckAsync(PipelineClient client, string id, long distinct, CancellationToken ct)
    {
        foreach (var position in Enumerable.Range(0, CheckedRows).Select(i => i * (distinct - 1) / (CheckedRows - 1)))
        {
            var page = await client.GetResultAsync(id, top: 1, Figures.Whole(position), ct);
            if (page.RowCount != distinct || page.Rows[0][0].GetInt64() != position)
                throw new BenchmarkException($"Row {position} of {page.RowCount} has the key {page.Rows[0][0]}; {distinct} were expected.");
        }
    }
}
