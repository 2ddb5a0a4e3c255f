using System.Text;
using Pipeline.EndToEnd.Faults;
using Pipeline.Jobs;

namespace Pipeline.EndToEnd.Fixtures;

/// <summary>The parts of workflows that depend on the task hub: sub-orchestrations as jobs, their failures, and queries by id.</summary>
internal static class WorkflowScenario
{
    // It fails from the second date on.
    private const string Daily = """
        { "kind": "workflow", "name": "daily", "parameters": { "day": "{today}" }, "retries": 1, "retryDelay": "0s", "steps": {
          "log": { "query": "select day($day) as n", "output": { "dataset": "days", "mode": "append" } },
          "fail": { "tables": { "t": "days" }, "query": "select (case when n > 1 then 'x' else '1' end)::int from t" } } }
        """;

    // Without volunteers, its jobs run until they are cancelled.
    private const string Endless = """
        { "kind": "workflow", "name": "endless", "retries": 1, "steps": {
          "run": { "kind": "grid", "forEach": { "seed": [1, 2] }, "project": "endless", "application": "alignment",
                   "parameters": { "reference": "endless/a.fasta", "reads": { "count": 2, "length": 20, "seed": "${seed}" } } } } }
        """;

    public static async Task BackfillAsync(HttpClient http, CancellationToken token)
    {
        var first = await StartAsync();
        var job = await http.EndAsync(first, token);

        Assert.Contains("Could not convert string 'x'", job.Error?.Message, StringComparison.Ordinal);
        var failed = (await StepsAsync(http, first, token))[1].JobId!;
        Assert.Equal([(StepStatus.Completed, 1), (StepStatus.Failed, 2)], await StatesAsync(http, failed, token));

        var second = await StartAsync();
        await http.EndAsync(second, token);

        var runs = await StepsAsync(http, second, token);
        Assert.Equal([StepStatus.Reused, StepStatus.Failed], runs.Select(run => run.Status));
        Assert.Equal([(StepStatus.Reused, 0), (StepStatus.Failed, 2)], await StatesAsync(http, runs[1].JobId!, token));
        (await http.DeleteAsync(BatchClient.Address($"api/jobs/{first}?purge=1"), token)).EnsureSuccessStatusCode();
        Assert.Null(await http.FindAsync($"{failed}--log", token));

        async Task<string> StartAsync()
        {
            using var spec = new StringContent(Daily, Encoding.UTF8, "application/json");
            using var response = await http.PostAsync(BatchClient.Address("api/backfills?from=2026-01-01&to=2026-01-02"), spec, token);
            Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync(token));
            return (await response.Content.ReadFromJsonAsync<JobAccepted>(Responses.Json, token))!.Id;
        }
    }

    public static async Task CancelAsync(HttpClient http, CancellationToken token)
    {
        var genome = $">a\n{string.Concat(Enumerable.Repeat("ACGTTGCA", 20))}\n";
        await http.UploadAsync("endless", "a.fasta", Encoding.UTF8.GetBytes(genome), token);
        await http.EnsureSubmittedAsync("endless", Endless, token);
        await Poll.UntilAsync(() => StepsAsync(http, "endless", token), steps => steps.Count(step => step.JobId is not null) == 2);

        (await http.DeleteAsync(BatchClient.Address("api/jobs/endless--run--1"), token)).EnsureSuccessStatusCode();
        var states = await Poll.UntilAsync(() => StatesAsync(http, "endless", token), all => all[0].Status != StepStatus.Running);
        Assert.Equal([(StepStatus.Canceled, 1), (StepStatus.Running, 1)], states);

        (await http.DeleteAsync(BatchClient.Address("api/jobs/endless"), token)).EnsureSuccessStatusCode();
        var second = await http.EndAsync("endless--run--2", token);
        Assert.Equal((JobStatus.Canceled, null), (second.Status, second.Error?.Message));
    }

    private static async Task<IReadOnlyList<StepView>> StepsAsync(HttpClient http, string id, CancellationToken token) =>
        (await http.GetFromJsonAsync<WorkflowSteps>($"api/jobs/{id}/steps", Responses.Json, token))!.Steps;

    private static async Task<List<(StepStatus Status, int Attempts)>> StatesAsync(HttpClient http, string id, CancellationToken token) =>
        [.. (await StepsAsync(http, id, token)).Select(step => (step.Status, step.Attempts))];
}
