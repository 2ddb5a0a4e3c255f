using System.Text.Json;
using Pipeline.Sql;
using Pipeline.Tests.Sql;
using Pipeline.Tests.Sql.Shuffling;

namespace Pipeline.Tests.Batch;

/// <summary>TPC-H as jobs of tiny tasks, with a shuffle wherever there can be one.</summary>
[Trait("Tier", "Full")]
public sealed class TpchJobTests(ITestOutputHelper output) : IDisposable
{
    private const int Files = 6;

    private readonly BatchBed _bed = new();
    private readonly DuckDbSession _session = DuckDbSession.Open();

    public void Dispose()
    {
        _session.Dispose();
        _bed.Dispose();
    }

    [Fact]
    [Trait("Tier", "Long")]
    public async Task Run_EveryQueryWithAForcedShuffle_FansOutTwiceAndGivesDuckDbsAnswer()
    {
        var tables = Write();
        foreach (var (number, sql) in TpchQueries.All)
        {
            var job = $"q{number}";
            var (_, outcome) = await _bed.RunAsync(JsonSerializer.Serialize(new { kind = "batch", name = job, tables, query = sql, options = new { taskSize = 1024, shufflePartitions = 3 } }), job);
            var stages = _bed.Reports.Where(r => r.Task.JobId == job).CountBy(r => (r.Task.StageName, r.Task.Level)).ToList();
            output.WriteLine($"{job}: {string.Join(", ", stages.Select(s => $"{s.Key.StageName} {s.Value}"))}");
            Assert.True(stages.Count(s => s.Value > 1) >= 2, $"{job} has less than two stages of several tasks.");
            await AssertSameAsync(sql, $"FROM read_parquet([{string.Join(", ", outcome.Files.Select(f => $"'{_bed.Folder[outcome.Container!, f]}'"))}])");
        }
    }

    private Dictionary<string, string> Write()
    {
        var tables = Tpch.Write(_session, Files, (table, file) =>
        {
            var folder = _bed.Folder["datasets", table];
            Directory.CreateDirectory(folder);
            return Path.Combine(folder, $"{file:D2}.parquet");
        });
        foreach (var name in tables.Keys)
            _session.Execute($"CREATE VIEW {name} AS FROM '{_bed.Folder["datasets", name]}/*.parquet'");
        return tables.Keys.ToDictionary(name => name);
    }

    private async Task AssertSameAsync(string expected, string actual)
    {
        var columns = await _session.DescribeAsync(actual, default);
        RowSets.AssertSame(await _session.ReadRowsAsync(expected, columns, 100_000, default), await _session.ReadRowsAsync(actual, columns, 100_000, default), inOrder: true);
    }
}
