namespace Pipeline.EndToEnd.Samples;

/// <summary>The daily pipeline, as its page describes it.</summary>
public sealed class DailyTests
{
    [Fact]
    [Trait("Tier", "Long")]
    public async Task Workflow_AfterAnotherFile_HasTheLatestRowOfEachDelivery()
    {
        using var sample = new SampleFolder();
        var spec = SampleFolder.Sample("daily", "");
        await sample.RunAsync("run", spec);
        await sample.RunAsync("upload", SampleFolder.Sample("daily", "2026-12-01.csv"), "reports");

        await sample.RunAsync("run", spec);

        var latest = $"(select distinct on (id) * from read_csv('{SampleFolder.Sample("daily", "**/*.csv")}') order by id, updated desc)";
        await AssertAsync(
            $"select day::text, lower(depot), count(*), round(avg(minutes), 1) from {latest} group by all",
            "select day::text, depot, deliveries, minutes from \"depot-days\"");
        // The files were generated with 8 minutes and 2.4 per kilometre.
        await AssertAsync($"select id, true from {latest} where minutes is null",
            "select id, abs(expected_minutes - 8 - 2.4 * km) < 5 from \"under-way\"");

        async Task AssertAsync(string expected, string query)
        {
            File.Delete(sample.Folder["rows.parquet"]);
            await sample.RunAsync("query", query, "--save", "rows.parquet");
            Assert.NotEmpty(sample.Sorted(expected));
            Assert.Equal(sample.Sorted(expected), sample.Sorted($"from '{sample.Folder["rows.parquet"]}'"));
        }
    }
}
