using System.Globalization;
using System.Text.Json;
using Npgsql;
using Pipeline.Benchmarks.Measuring;
using Pipeline.EndToEnd.Faults;

namespace Pipeline.Benchmarks.Gateway;

/// <summary>How fast rows reach psycopg from <c>serve --sql-port</c>, beside a real PostgreSQL with the same table.</summary>
internal sealed class GatewayBenchmark : IBenchmark
{
    private const string Table = "gateway_benchmark";
    private const int Rounds = 5;

    public string Name => "gateway";

    public string Summary => "A million rows and 'select 1' through psycopg, beside PostgreSQL";

    public async Task<Figures> RunAsync(Run run, CancellationToken cancellationToken)
    {
        using var folder = new TemporaryFolder();
        var server = new NpgsqlConnectionStringBuilder(Environment.GetEnvironmentVariable("PIPELINE_TEST_POSTGRES")
            ?? throw new BenchmarkException("Run this benchmark through 'bash .ci/with-postgres'."));
        await using var client =
            await PythonPeer.StartAsync("PIPELINE_PSYCOPG_PYTHON", "psycopg", "gateway.py", folder.Path, cancellationToken)
            ?? throw new BenchmarkException("Set PIPELINE_PSYCOPG_PYTHON to a Python that has psycopg.");
        await using var app = HostProcess.Start(
            HostProcess.Command("Pipeline.Embedded", "serve", "--port", "0", "--sql-port", "0", "--root", folder.Path), folder.Path,
            new Dictionary<string, string>());
        var address = (await app.HearAsync("SQL endpoint: postgresql://", cancellationToken)).Split(' ')[0];
        using var keys = JsonDocument.Parse(await File.ReadAllTextAsync(Path.Combine(folder.Path, "keys.json"), cancellationToken));
        (string Name, string Url)[] servers =
        [
            ("pipeline", $"postgresql://user:{keys.RootElement.GetProperty("function").GetString()}@{address}"),
            ("postgres", $"postgresql://{server.Username}:{Uri.EscapeDataString(server.Password ?? "")}"
                + $"@{server.Host}:{server.Port}/{server.Database}"),
        ];
        foreach (var (_, url) in servers)
        {
            await AskAsync(url, $"""
                create table {Table} as select n::bigint as id, (n * 7 % 1000)::int as customer, (n % 100000)::float8 / 8 as price,
                  timestamp '2026-01-01' + n * interval '1 second' as sold_at, substr(md5(n::text), 1, 16) as reference
                from generate_series(1, {(run.Quick ? 100_000 : 1_000_000)}) as g(n)
                """);
        }

        var (samples, checksums) = (new Samples(), new HashSet<string>());
        // The first round warms both up.
        for (var round = 0; round <= Rounds; round++)
        {
            foreach (var (name, url) in servers)
            {
                await JobsApp.RestAsync(cancellationToken);
                var (rows, one) = (await AskAsync(url, $"select * from {Table}"), await AskAsync(url, "select 1", repeats: 50));
                checksums.Add(rows.Checksum);
                if (round == 0) continue;
                samples.Add($"{name}_rows_ms", rows.Milliseconds);
                samples.Add($"{name}_select1_ms", one.Milliseconds);
            }
        }

        await AskAsync(servers[1].Url, $"drop table {Table}");
        if (checksums.Count > 1) throw new BenchmarkException("The rows differ from those of PostgreSQL.");
        var (table, figures) = (new MarkdownTable("server", "all rows, ms", "select 1, ms"), new Figures());
        foreach (var (name, _) in servers)
            table.Row(name, Figures.Readable(samples[$"{name}_rows_ms"]), Figures.Readable(samples[$"{name}_select1_ms"]));
        table.WriteTo(run.Output);
        run.Output.WriteLine($"Five columns as text, from execute to fetchall in psycopg {client.Version}: medians of {Rounds}.");
        foreach (var (key, value) in samples.Medians) figures.Add(key, value);
        figures.Add("of_postgres", samples["pipeline_rows_ms"] / samples["postgres_rows_ms"]);
        return figures;

        async Task<(double Milliseconds, string Checksum)> AskAsync(string url, string sql, int repeats = 1)
        {
            var answer = (await client.RequestAsync(new { url, sql, repeats }, "gateway-result ", cancellationToken)).Split(' ');
            return (double.Parse(answer[0], CultureInfo.InvariantCulture), answer[1]);
        }
    }
}
