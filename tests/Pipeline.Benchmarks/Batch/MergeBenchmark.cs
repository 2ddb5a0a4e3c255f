using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Pipeline.Benchmarks.Measuring;

namespace Pipeline.Benchmarks.Batch;

/// <summary>Upserts from a job's submission to its result, in turns with delta-rs on a copy of the table.</summary>
internal sealed class MergeBenchmark : IBenchmark
{
    private const int Files = 100;
    private const int Rounds = 5;
    private const string Merge =
        "merge into orders t using changes s on t.id = s.id when matched then update set * when not matched then insert *";

    public string Name => "merge";

    public string Summary => "MERGE of 1 % of 10 million rows into a tenth of 100 files, beside delta-rs (PIPELINE_TEST_PYTHON)";

    public async Task<Figures> RunAsync(Run run, CancellationToken cancellationToken)
    {
        var rows = run.Quick ? 5_000 : 100_000;
        using var folder = new TemporaryFolder();
        await using var app = await JobsApp.StartAsync(cancellationToken);
        await using var peer = await PythonPeer.StartAsync("PIPELINE_TEST_PYTHON", "deltalake", "merge.py", folder.Path, cancellationToken);
        var files = Enumerable.Range(0, Files).Select(i => Write("orders", $"{i:D3}", $"range({i * rows}, {(i + 1) * rows})", 0)).ToArray();
        await app.UploadAsync("orders", Path.Combine(folder.Path, "orders"), cancellationToken);
        await AskAsync("create", files);
        var samples = new Samples();
        // The first round warms both up. Each one updates every tenth row of ten other files.
        for (var round = 0; round <= Rounds; round++)
        {
            var source = Write($"changes{round}", "rows", $"range({round * 10 * rows}, {(round + 1) * 10 * rows}, 10)", round + 1);
            await app.UploadAsync($"changes{round}", Path.GetDirectoryName(source)!, cancellationToken);
            await JobsApp.RestAsync(cancellationToken);
            var watch = Stopwatch.StartNew();
            await app.RunAsync(Spec(Merge, new { changes = $"changes{round}" }), cancellationToken);
            if (round > 0) samples.Add("merge_ms", watch.Elapsed.TotalMilliseconds);
            await JobsApp.RestAsync(cancellationToken);
            if (await AskAsync("merge", [source]) is { } theirs && round > 0) samples.Add("delta_rs_ms", theirs);
        }

        var (_, sum) = await app.RunAsync(Spec("select sum(quantity)::DOUBLE from orders", new { orders = "orders" }), cancellationToken);
        if (await AskAsync("sum", []) is { } expected && expected != sum.Rows[0][0].GetDouble())
            throw new BenchmarkException("The table differs from that of delta-rs.");
        var (table, figures) = (new MarkdownTable("engine", "ms, median of 5"), new Figures());
        table.Row("Pipeline", Figures.Readable(samples["merge_ms"]));
        if (peer is not null) table.Row($"delta-rs {peer.Version}", Figures.Readable(samples["delta_rs_ms"]));
        table.WriteTo(run.Output);
        foreach (var (key, value) in samples.Medians) figures.Add(key, value);
        if (peer is not null) figures.Add("of_delta_rs", samples["merge_ms"] / samples["delta_rs_ms"]);
        return figures;

        string Write(string dataset, string name, string ids, int revision)
        {
            var path = Path.Combine(Directory.CreateDirectory(Path.Combine(folder.Path, dataset)).FullName, $"{name}.parquet");
            ParquetData.Write($"""
                select n as id, (hash(n) % 100000)::BIGINT as customer, (hash(n, {revision}) % 50)::INTEGER as quantity,
                  (hash(n, 1) % 100000) / 100 as price, DATE '2026-01-01' + (n // 30000)::INTEGER as day,
                  ['new', 'paid', 'shipped'][(n + {revision}) % 3 + 1] as status, md5(n::VARCHAR)[:16] as reference
                from {ids} r(n)
                """, path);
            return path;
        }

        async Task<double?> AskAsync(string action, string[] paths) => peer is null ? null : double.Parse(
            await peer.RequestAsync(new { action, table = Path.Combine(folder.Path, "delta"), files = paths }, "delta-result ",
                cancellationToken),
            CultureInfo.InvariantCulture);
    }

    private static string Spec(string query, object tables) =>
        JsonSerializer.Serialize(new { kind = "batch", name = "merge", tables, query });
}
