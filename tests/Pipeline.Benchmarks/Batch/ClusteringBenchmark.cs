using System.Diagnostics;
using System.Text.Json;
using Pipeline.Benchmarks.Measuring;
using Pipeline.Benchmarks.Queries;
using Pipeline.Client;

namespace Pipeline.Benchmarks.Batch;

/// <summary>What OPTIMIZE costs for a table that was uploaded in random order, and what queries and merges then touch.</summary>
internal sealed class ClusteringBenchmark : IBenchmark
{
    private const int Files = 20;
    private const int Points = 9;

    public string Name => "clustering";

    public string Summary => "CLUSTER BY on 100 million rows in random order: OPTIMIZE beside DuckDB's sort, point queries and a MERGE";

    public async Task<Figures> RunAsync(Run run, CancellationToken cancellationToken)
    {
        var rows = run.Quick ? 4_000_000L : 100_000_000L;
        using var folder = new TemporaryFolder();
        var data = Directory.CreateDirectory(Path.Combine(folder.Path, "t")).FullName;
        for (var file = 0; file < Files; file++)
        {
            ParquetData.Write(
                $"select (hash(range) % {rows})::bigint as id, (hash(-range) % 1000)::int as quantity "
                + $"from range({file * rows / Files}, {(file + 1) * rows / Files})", Path.Combine(data, $"{file}.parquet"));
        }

        await using var app = await JobsApp.StartAsync(cancellationToken);
        using var client = new PipelineClient(app.Address, app.Key);
        await app.UploadAsync("t", data, cancellationToken);
        using var duckDb = new DuckDbPeer(new Dictionary<string, string> { ["t"] = data });
        var sorted = DuckDbPeer.Literal(Path.Combine(folder.Path, "sorted.parquet"));
        var figures = new Figures();
        var table = new MarkdownTable($"{Figures.Readable(rows)} rows, one run", "result");
        Add("DuckDB sorts and writes, s", "duckdb_s", duckDb.Run($"COPY (FROM t ORDER BY id) TO {sorted} (COMPRESSION zstd)") / 1000);

        await QueryAsync("alter table t cluster by (id)");
        var clock = Stopwatch.StartNew();
        await QueryAsync("optimize t");
        Add("OPTIMIZE, s", "optimize_s", clock.Elapsed.TotalSeconds);
        var dataset = await client.GetDatasetAsync("t", cancellationToken);
        Add("files", "files", dataset.Files);

        var read = 0L;
        for (var point = 1; point <= Points; point++)
        {
            var sql = $"select count(*), coalesce(sum(quantity), 0)::bigint from t where id = {point * rows / (Points + 1)}";
            var (id, result) = await QueryAsync(sql);
            if (!result.Rows[0].EnumerateArray().Select(value => value.ToString()).SequenceEqual(duckDb.Rows(sql)[0]))
                throw new BenchmarkException($"The result of '{sql}' is not DuckDB's.");
            read = Math.Max(read, (await app.OutputAsync(id, cancellationToken)).Statistics["bytesRead"]);
        }

        Add($"most that one of {Points} point queries reads, % of bytes", "point_percent", 100.0 * read / dataset.Bytes);
        await QueryAsync($"merge into t using (from range({rows / 3}, {(rows / 3) + 10_000}) r(id)) s using (id) "
            + "when matched then update set quantity = 0");
        var versions = await client.GetDatasetHistoryAsync("t", cancellationToken: cancellationToken);
        Add("files that a MERGE of 10,000 adjacent keys rewrites", "merge_files", versions.MaxBy(version => version.Version)!.FilesRemoved);
        table.WriteTo(run.Output);
        return figures;

        Task<(string Id, Jobs.JobResult Result)> QueryAsync(string query) =>
            app.RunAsync(JsonSerializer.Serialize(new { kind = "batch", name = "clustering", query }), cancellationToken);

        void Add(string title, string key, double value)
        {
            table.Row(title, Figures.Readable(value));
            figures.Add(key, value);
        }
    }
}
