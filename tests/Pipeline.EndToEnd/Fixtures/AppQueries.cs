using System.Net;
using Pipeline.Jobs;

namespace Pipeline.EndToEnd.Fixtures;

/// <summary>Runs SQL through the query API, whether or not it becomes a job.</summary>
internal static class AppQueries
{
    /// <summary>The rows as JSON, separated by blanks; or else the error, after <c>error: </c>.</summary>
    public static async Task<string> QueryAsync(this RunningApp app, string sqlOrSpec)
    {
        using var response = await app.PostAsync(sqlOrSpec, "api/query");
        if (!response.IsSuccessStatusCode) return $"error: {(await response.Content.ReadFromJsonAsync<Problem>(Responses.Json))!.Detail}";
        if (response.StatusCode == HttpStatusCode.OK) return Rows((await response.Content.ReadFromJsonAsync<JobResult>(Responses.Json))!);
        var job = await app.EndAsync((await response.Content.ReadFromJsonAsync<JobAccepted>(Responses.Json))!.Id);
        return job.Error is { } error ? $"error: {error.Message}" : Rows(await app.ResultAsync(job.Id));

        static string Rows(JobResult result) => string.Join(' ', result.Rows.Select(row => row.GetRawText()));
    }

    /// <summary>Runs statements that must succeed.</summary>
    public static async Task ExecuteAsync(this RunningApp app, params string[] statements)
    {
        foreach (var sql in statements)
        {
            var outcome = await app.QueryAsync(sql);
            Assert.False(outcome.StartsWith("error: ", StringComparison.Ordinal), $"{sql}\n{outcome}");
        }
    }
}
