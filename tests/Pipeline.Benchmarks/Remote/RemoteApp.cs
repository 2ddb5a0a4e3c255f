using System.Net;
using System.Text.Json.Nodes;
using Pipeline.Benchmarks.Measuring;

namespace Pipeline.Benchmarks.Remote;

/// <summary>The HTTP API of one member. Each call ends when its work has, and fails if that has failed.</summary>
internal sealed class RemoteApp(HttpClient http)
{
    /// <summary>Runs a statement, and waits for its job if it becomes one.</summary>
    public async Task QueryAsync(string sql, CancellationToken ct, bool useCache = false)
    {
        using var content = new StringContent(sql);
        var (status, body) = await SendAsync(HttpMethod.Post, useCache ? "api/query" : "api/query?cache=0", content, ct);
        if (status != HttpStatusCode.Accepted)
            return;
        var route = $"api/jobs/{JsonNode.Parse(body)!["id"]}?waitSeconds=30";
        string? state;
        do
        {
            (_, body) = await SendAsync(HttpMethod.Get, route, null, ct);
            state = (string?)JsonNode.Parse(body)!["status"];
        }
        while (state is "Pending" or "Running");
        if (state != "Completed")
            throw new BenchmarkException($"{sql}: {body}");
    }

    public async Task UploadAsync(string dataset, string path, byte[] file, CancellationToken ct)
    {
        using var content = new ByteArrayContent(file);
        await SendAsync(HttpMethod.Put, $"api/datasets/{dataset}/files/{path}", content, ct);
    }

    public async Task UploadSampleAsync(string dataset, CancellationToken ct)
    {
        var folder = SamplesFolder.Find("data", dataset);
        foreach (var file in Directory.EnumerateFiles(folder, "*.parquet", SearchOption.AllDirectories))
            await UploadAsync(dataset, Path.GetRelativePath(folder, file).Replace('\\', '/'), await File.ReadAllBytesAsync(file, ct), ct);
        await SendAsync(HttpMethod.Post, $"api/datasets/{dataset}/complete", null, ct);
    }

    public Task ListDatasetsAsync(CancellationToken ct) => SendAsync(HttpMethod.Get, "api/datasets", null, ct);

    private async Task<(HttpStatusCode Status, string Body)> SendAsync(
        HttpMethod method, string route, HttpContent? content, CancellationToken ct)
    {
        using var request = new HttpRequestMessage(method, new Uri(route, UriKind.Relative)) { Content = content };
        using var response = await http.SendAsync(request, ct);
        var body = await response.Content.ReadAsStringAsync(ct);
        return response.IsSuccessStatusCode ? (response.StatusCode, body) : throw new BenchmarkException($"{method} {route}: {body}");
    }
}
