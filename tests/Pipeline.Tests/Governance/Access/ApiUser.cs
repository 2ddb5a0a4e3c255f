using System.Net;
using System.Text.Json;

namespace Pipeline.Tests.Governance;

/// <summary>Sends requests such as <c>GET jobs</c> with the key of one user.</summary>
internal sealed record ApiUser(string Name, string Key, HttpClient Http)
{
    public async Task<(HttpStatusCode Status, string Body, string Headers)> TrySendAsync(string line, string? body = null)
    {
        var parts = line.Split(' ', 2);
        using var request = new HttpRequestMessage(new HttpMethod(parts[0]), parts[1]);
        request.Headers.Add("x-functions-key", Key);
        request.Content = body is null ? null : new StringContent(body);
        using var response = await Http.SendAsync(request);
        return (response.StatusCode, await response.Content.ReadAsStringAsync(), $"{response.Headers}{response.Content.Headers}");
    }

    /// <summary>Sends a request that must succeed.</summary>
    public async Task<JsonElement> SendAsync(string line, string? body = null)
    {
        var response = await TrySendAsync(line, body);
        Assert.True((int)response.Status < 300, $"{Name}: {line} {body}: {response.Body}");
        return JsonSerializer.Deserialize<JsonElement>(response.Body);
    }

    /// <summary>Runs a statement or a spec to its end.</summary>
    public async Task RunAsync(string body, string expected = "Completed")
    {
        var id = (await SendAsync(body.StartsWith('{') ? "POST jobs" : "POST query", body)).GetProperty("id");
        var job = await Poll.UntilAsync(() => SendAsync($"GET jobs/{id}"), HasEnded);
        Assert.True(job.GetProperty("status").GetString() == expected, $"{Name}: {body}: {job}");
    }

    /// <summary>Runs a spec that may be rejected or fail, and returns its warnings.</summary>
    public async Task<string> TryRunAsync(string spec)
    {
        var (status, body, _) = await TrySendAsync("POST jobs", spec);
        Assert.True((int)status < 500, body);
        if (status != HttpStatusCode.Accepted) return "";
        var job = await Poll.UntilAsync(() => SendAsync($"GET jobs/{JsonElement.Parse(body).GetProperty("id")}"), HasEnded);
        return job.TryGetProperty("output", out var output) && output.TryGetProperty("warnings", out var warnings)
            ? string.Join('\n', warnings.EnumerateArray()) : "";
    }

    /// <summary>The ids of all jobs, once they have ended.</summary>
    public async Task<List<string>> EndedJobsAsync()
    {
        var page = await Poll.UntilAsync(() => SendAsync("GET jobs?top=200"), all => JobsOf(all).All(HasEnded));
        return [.. JobsOf(page).Select(job => job.GetProperty("id").GetString()!)];

        static JsonElement.ArrayEnumerator JobsOf(JsonElement all) => all.GetProperty("jobs").EnumerateArray();
    }

    private static bool HasEnded(JsonElement job) => job.GetProperty("status").GetString() is "Completed" or "Failed";
}
