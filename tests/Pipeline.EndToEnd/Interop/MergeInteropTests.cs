using System.Globalization;
using System.Text.Json;
using Pipeline.Client;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Interop;

/// <summary>Random merges leave the same rows as in delta-rs, which reads both tables.</summary>
public sealed class MergeInteropTests(ITestOutputHelper output)
{
    [Fact]
    [Trait("Tier", "Long")]
    public async Task Merges_WithRandomClauses_EqualThoseOfDeltaRs()
    {
        using var engines = await DeltaEngines.StartAsync();
        using var folder = new TemporaryFolder();
        using var duck = new DuckDb();
        await using var app = await RunningApp.StartAsync();
        using var client = new PipelineClient(app.Http);
        var random = new Random(int.Parse(Environment.GetEnvironmentVariable("PIPELINE_SEED") ?? "37", CultureInfo.InvariantCulture));
        var (file, theirs, ours) = (folder["source.parquet"], folder["theirs"], Path.Combine(app.Root, "store", "datasets", "t"));
        await SourceAsync(0, 1);
        await engines.RunAsync("delta-rs append", theirs, file, "p");
        await RunAsync("create table t partitioned by (p) as from s");
        var first = await ReadAsync(ours);

        for (var round = 1; round <= 8; round++)
        {
            await SourceAsync(random.Next(600), 2 + random.Next(5));
            var clauses = Clauses(random);
            var sql = $"merge into t using s on t.id = s.id {string.Join(' ', clauses.Select(clause => clause.Sql))}";
            output.WriteLine(sql);

            await engines.MergeAsync(theirs, file, "t.id = s.id", clauses.Select(clause => clause.Call));
            await RunAsync(sql, taskSize: round % 2 == 0 ? "2KB" : null);

            Assert.Equal(await ReadAsync(theirs), await ReadAsync(ours));
        }

        await client.RestoreDatasetAsync("t", 0);
        Assert.Equal(first, await ReadAsync(ours));

        Task SourceAsync(int start, int step)
        {
            duck.Write($"select n as id, nullif((n * {step}) % 9, 8) as v, 'x' || {start} as note, (n + {step}) % 3 as p "
                + $"from range({start}, {start + 900}, {step}) r(n)", file);
            return client.UploadAsync("s", file);
        }

        Task RunAsync(string query, string? taskSize = null) => app.RunAsync(JsonSerializer.Serialize(
            new { kind = "batch", name = "merge", tables = new { s = "s" }, query, options = new { taskSize } }, Responses.Json));

        async Task<List<string>> ReadAsync(string table)
        {
            await engines.RunAsync("delta-rs read", table, folder["read.parquet"]);
            return [.. duck.Rows($"select id, v, note, p from '{folder["read.parquet"]}' order by all")
                .Select(row => string.Join('|', row))];
        }
    }

    private static List<Clause> Clauses(Random random)
    {
        Clause[] all =
        [
            new("matched", "t.v = s.v", "delete"),
            new("matched", "s.v > 4", "update", new() { ["v"] = "t.v + s.v", ["note"] = "s.note" }),
            new("matched", null, "update", new() { ["p"] = "s.p", ["v"] = "s.v" }),
            new("not matched", "s.v < 3", "insert", new() { ["id"] = "s.id", ["p"] = "s.p" }),
            new("not matched", null, "insert", new() { ["id"] = "s.id", ["v"] = "s.v", ["note"] = "s.note", ["p"] = "s.p" }),
            new("not matched by source", "t.id % 13 = 0", "delete"),
            new("not matched by source", "t.v = 1", "update", new() { ["note"] = "'stale'" }),
        ];
        return [.. all.Where((_, i) => i == 1 || random.Next(2) == 0)];
    }

    private sealed record Clause(string Match, string? Condition, string Action, Dictionary<string, string>? Values = null)
    {
        public object Call => new { method = $"when {Match} {Action}".Replace(' ', '_'), condition = Condition, values = Values };

        public string Sql => $"when {Match} {(Condition is null ? "" : $"and {Condition} ")}then {Action} " + Action switch
        {
            "update" => $"set {string.Join(", ", Values!.Select(value => $"{value.Key} = {value.Value}"))}",
            "insert" => $"({string.Join(", ", Values!.Keys)}) values ({string.Join(", ", Values.Values)})",
            _ => "",
        };
    }
}
