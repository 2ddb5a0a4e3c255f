using System.Net;
using System.Text;
using System.Text.Json;
using Pipeline.EndToEnd.Cli;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Governance;
using Pipeline.Jobs;

namespace Pipeline.EndToEnd.Governance.Releases;

/// <summary>Totals of data that may not leave its regions, through three whole apps.</summary>
public sealed class ReleaseTests(ThreeRegions regions) : IClassFixture<ThreeRegions>
{
    [Fact]
    public async Task Totals_OfTwoRegions_AreRightWithinTheirMarginsAndNothingElsePasses()
    {
        await ThreeRegions.ApproveAsync(regions.West, "by-ward", ThreeRegions.Release);
        await ThreeRegions.ApproveAsync(regions.North, "by-ward", ThreeRegions.Release);

        var result = await regions.Wide.RunAsync(Spec("by-ward"));

        Assert.Equal(["ward", "patients", "patients_margin", "visits", "visits_margin", "cost", "cost_margin", "age", "age_margin", "regions"], result.Columns.Select(c => c.Name));
        Assert.Equal(["w0", "w1", "w2"], result.Rows.Select(r => r[0].GetString()));
        foreach (var (ward, row) in result.Rows.Index())
        {
            // Twice the margin is missed once in thousands of runs.
            AssertNear(300, row, 1);
            AssertNear(600, row, 3);
            AssertNear(600 * 100.5, row, 5);
            AssertNear(40 + ward, row, 7);
            Assert.Equal("northeurope, westeurope", row[9].GetString());
        }
        AssertNoCanary(regions.Passed);
        Assert.Contains("patients", Encoding.UTF8.GetString(regions.Passed), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Totals_AskedForAgain_AreTheSameAndTakeNothingMoreOfTheBudget()
    {
        await ThreeRegions.ApproveAsync(regions.West, "again", ThreeRegions.Release);
        var before = (await BudgetAsync(regions.West, "again")).Spent;

        // Two jobs at the same time, and a third one later.
        var specs = Enumerable.Range(0, 3).Select(_ => Spec("again", """, "regions": ["westeurope"] """)).ToList();
        var ids = new[] { await regions.Wide.SubmitAsync(specs[0]), await regions.Wide.SubmitAsync(specs[1]) };
        var results = new[] { await regions.Wide.ResultAsync(ids[0]), await regions.Wide.ResultAsync(ids[1]), await regions.Wide.RunAsync(specs[2]) };

        Assert.Single(results.Select(r => string.Join('\n', r.Rows.Select(row => row.GetRawText()))).Distinct());
        Assert.Equal(before + 8, (await BudgetAsync(regions.West, "again")).Spent);
        // The exact totals are gone, and the log names who got the others.
        Assert.DoesNotContain((await regions.West.Http.GetFromJsonAsync<JobPage>("api/jobs", Responses.Json))!.Jobs, job => job.Id.StartsWith("release-again", StringComparison.Ordinal));
        var records = (await regions.West.Http.GetFromJsonAsync<AuditPage>("api/audit", Responses.Json))!.Records;
        Assert.Contains(records, r => r.Entry is { Who: "region:eastus", For: "release again", What: "release", Allowed: true });
    }

    [Fact]
    public async Task Region_ThatDoesNotAnswer_FailsTheJobOrIsLeftOutAsTheSpecSays()
    {
        await ThreeRegions.ApproveAsync(regions.North, "north-only", ThreeRegions.Release.Replace("\"epsilon\": 8", "\"epsilon\": 4", StringComparison.Ordinal));

        var failed = await regions.Wide.EndAsync(await regions.Wide.SubmitAsync(Spec("north-only")));
        var partial = await regions.Wide.EndAsync(await regions.Wide.SubmitAsync(Spec("north-only", """, "missing": "partial" """)));

        Assert.Equal(JobStatus.Failed, failed.Status);
        Assert.Contains("westeurope: There is no release 'north-only' here", failed.Error!.Message, StringComparison.Ordinal);
        Assert.Equal((JobStatus.Completed, 2, 1), (partial.Status, partial.Output!.Statistics["regionsAsked"], partial.Output.Statistics["regionsAnswered"]));
        Assert.Contains("without westeurope", partial.Progress!.Note, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Release_ToAnotherRegionOrWithoutItsKey_IsRefused()
    {
        await ThreeRegions.ApproveAsync(regions.West, "elsewhere", ThreeRegions.Release.Replace("eastus", "uksouth", StringComparison.Ordinal));

        Assert.Contains("release/region", await AskAsync(ThreeRegions.KeyOf("westeurope")), StringComparison.Ordinal);
        Assert.Contains("release/caller", await AskAsync("a guess"), StringComparison.Ordinal);
        // The key opens nothing else.
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(regions.West.Http.BaseAddress!, "api/datasets/visits/rows")) { Headers = { { "x-functions-key", ThreeRegions.KeyOf("westeurope") } } };
        using var stranger = new HttpClient();
        using var rows = await stranger.SendAsync(request);
        Assert.Equal(HttpStatusCode.Unauthorized, rows.StatusCode);

        async Task<string> AskAsync(string key)
        {
            using var http = new HttpClient { BaseAddress = regions.West.Http.BaseAddress, DefaultRequestHeaders = { { "Authorization", $"Bearer {key}" } } };
            using var answer = await http.PostAsync("api/releases/elsewhere/totals", null);
            Assert.Equal(HttpStatusCode.Forbidden, answer.StatusCode);
            return await answer.Content.ReadAsStringAsync();
        }
    }

    [Fact]
    public async Task ReleaseVerbs_ApproveShowAndDelete()
    {
        var folder = Directory.CreateTempSubdirectory("pipeline-release-").FullName;
        try
        {
            await File.WriteAllTextAsync(Path.Combine(folder, "by-hand.json"), ThreeRegions.Release);

            var approved = (await RunAsync("apply", "by-hand.json")).Expect(0).Out;
            var listed = (await RunAsync("--output", "csv")).Expect(0).Out;
            (await RunAsync("delete", "by-hand")).Expect(0);

            Assert.Contains("by-hand: totals of visits for eastus", approved, StringComparison.Ordinal);
            Assert.Contains("patients ± 2, visits ± 8, cost ± 749", approved, StringComparison.Ordinal);
            Assert.Contains("of 20 in 30d", approved, StringComparison.Ordinal);
            Assert.Contains("by-hand,visits,eastus", listed, StringComparison.Ordinal);
            (await RunAsync("by-hand")).Expect(5);
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }

        Task<PipelineCommand.Outcome> RunAsync(params string[] args) =>
            PipelineCommand.RunAsync(folder, ["release", .. args, "--url", regions.North.Http.BaseAddress!.ToString(), "--key", regions.North.Http.DefaultRequestHeaders.GetValues("x-functions-key").Single()]);
    }

    private static string Spec(string release, string rest = "") => $$"""{ "kind": "totals", "name": "totals", "release": "{{release}}"{{rest}} }""";

    private static async Task<BudgetView> BudgetAsync(RunningApp app, string release) => (await app.Http.GetFromJsonAsync<ReleaseView>($"api/releases/{release}", Responses.Json))!.Budget!;

    private static void AssertNear(double expected, JsonElement row, int column) =>
        Assert.InRange(row[column].GetDouble(), expected - 2 * row[column + 1].GetDouble(), expected + 2 * row[column + 1].GetDouble());

    // Nothing is compressed and nothing is Parquet, so that a value would stand there as it is.
    private static void AssertNoCanary(byte[] passed)
    {
        var text = Encoding.Latin1.GetString(passed);
        Assert.DoesNotContain("Content-Encoding", text, StringComparison.OrdinalIgnoreCase);
        Assert.DoesNotContain("PAR1", text, StringComparison.Ordinal);
        Assert.All(ThreeRegions.Canaries, canary => Assert.DoesNotContain(canary, text, StringComparison.OrdinalIgnoreCase));
        Assert.DoesNotContain("patient-", text, StringComparison.Ordinal);
    }
}
