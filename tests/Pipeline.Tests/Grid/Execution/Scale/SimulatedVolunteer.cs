using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Http.Headers;
using System.Text;
using Pipeline.Grid.Scheduling;
using Pipeline.Grid.Wire;
using Pipeline.Tests.Grid.Api;
using Pipeline.Tests.InProcess;

namespace Pipeline.Tests.Grid.Scale;

/// <summary>A volunteer with one host, which squares numbers in no time. It repeats a request whose instance has failed.</summary>
internal sealed class SimulatedVolunteer(HttpClient http, Func<ClusterHost> route)
{
    private readonly HashSet<string> _acknowledged = [];
    private string _token = "none";

    public string HostId { get; private set; } = "";

    /// <summary>The result for a unit's number; null to keep the task for ever.</summary>
    public Func<int, byte[]?> Compute { get; set; } = SquareApplication.Answer;

    /// <summary>Whether it uploads every result, as the clients up to version 1.4 do.</summary>
    public bool Uploads { get; set; }

    /// <summary>Waits for the time that the tasks of a request take.</summary>
    public Func<Task> Computing { get; set; } = () => Task.CompletedTask;

    public bool ReportsTwice { get; set; }

    public List<Assignment> Received { get; } = [];

    /// <summary>How many of its requests with reports each instance has served.</summary>
    public ConcurrentDictionary<ClusterHost, int> ReportsTo { get; } = [];

    public static async Task<SimulatedVolunteer> JoinAsync(HttpClient http, Func<ClusterHost> route)
    {
        var volunteer = new SimulatedVolunteer(http, route);
        volunteer._token = (await volunteer.PostAsync<VolunteerAnswer>("volunteers", new VolunteerRequest("ada"))).Token;
        (volunteer.HostId, volunteer._token, _) = await volunteer.PostAsync<HostAnswer>("hosts", new HostRequest(GridRuns.Facts));
        return volunteer;
    }

    /// <summary>Requests tasks, downloads their inputs and reports their results.</summary>
    /// <returns>The number of results.</returns>
    public async Task<int> WorkAsync(int tasks = 1)
    {
        var work = (await PostAsync<WorkAnswer>("work", GridRuns.Ask(tasks))).Assignments.Select(signed => signed.Assignment).ToList();
        Assert.DoesNotContain(work, task => _acknowledged.Contains(task.ResultId));
        Received.AddRange(work);
        var request = new ReportRequest([.. (await Task.WhenAll(work.Select(ComputeAsync))).OfType<ResultReport>()]);
        if (request.Reports.Count == 0) return 0;
        await Computing();
        var responses = await Task.WhenAll(
            Enumerable.Range(0, ReportsTwice ? 2 : 1).Select(_ => PostAsync<ReportAnswers>("reports", request)));
        foreach (var answer in responses.SelectMany(response => response.Answers))
        {
            // A repeated report may come when the file has been assimilated and deleted.
            if (Uploads && answer.Reason?.StartsWith("No file", StringComparison.Ordinal) == true) continue;
            Assert.True(answer.State != ReportAnswer.Refused, answer.ToString());
            if (answer.State != ReportAnswer.TooLate) _acknowledged.Add(answer.ResultId);
        }
        return request.Reports.Count;
    }

    private async Task<ResultReport?> ComputeAsync(Assignment task)
    {
        if (await SendAsync(HttpMethod.Get, $"files/{task.InputPath}", () => null) is not { } input) return null;
        Assert.Equal(task.InputSha256, GridHost.Hash(input));
        if (Compute(int.Parse(input, CultureInfo.InvariantCulture)) is not { } result) return null;
        var report = GridHost.Done(task.ResultId, result);
        if (!Uploads) return report with { Content = result };
        var uploaded = await SendAsync(HttpMethod.Put, $"results/{task.ResultId}?sha256={report.ResultSha256}", () =>
            new ByteArrayContent(result) { Headers = { ContentRange = new ContentRangeHeaderValue(0, result.Length - 1, result.Length) } });
        return uploaded is null ? null : report;
    }

    private async Task<T> PostAsync<T>(string path, object body) where T : class => GridJson.Read<T>(
        await SendAsync(HttpMethod.Post, path, () => JsonContent.Create(body, options: GridJson.Options))
        ?? throw new InvalidOperationException($"POST {path} does not know host '{HostId}'."));

    // Null for 404.
    private async Task<byte[]?> SendAsync(HttpMethod method, string path, Func<HttpContent?> content)
    {
        while (true)
        {
            var instance = route();
            using var request = new HttpRequestMessage(method, new Uri(instance.Address, $"api/grid/{path}")) { Content = content() };
            if (path != "volunteers") request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", _token);
            using var response = await http.SendAsync(request);
            var body = await response.Content.ReadAsByteArrayAsync();
            if (instance.IsKilled || response.StatusCode == HttpStatusCode.ServiceUnavailable) continue;
            if (response.StatusCode == HttpStatusCode.NotFound) return null;
            Assert.True(response.IsSuccessStatusCode, $"{method} {path}: {response.StatusCode} {Encoding.UTF8.GetString(body)}");
            if (path == "reports") ReportsTo.AddOrUpdate(instance, 1, (_, count) => count + 1);
            return body;
        }
    }
}
