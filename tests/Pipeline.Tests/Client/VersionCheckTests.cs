using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;
using Pipeline.Client;
using Pipeline.Tests.Http;

namespace Pipeline.Tests.Client;

/// <summary>A client works with an app of its own or a later version, and sends an earlier one no change.</summary>
public sealed class VersionCheckTests
{
    private readonly ConcurrentQueue<string> _requests = [];

    [Theory]
    [InlineData(null)]
    [InlineData("1.6")]
    public async Task Requests_ToAnOlderApp_AreRejectedAndChangeNothing(string? version)
    {
        await using var app = await StartAsync(version);
        using var client = new PipelineClient(new Uri(app.Url), "key");

        var read = await Assert.ThrowsAsync<PipelineException>(() => client.ListDatasetsAsync());
        var changed = await Assert.ThrowsAsync<PipelineException>(() => client.DeleteDatasetAsync("t"));

        Assert.All([read, changed], error => Assert.Contains("is older than this client", error.Message, StringComparison.Ordinal));
        Assert.Equal(["GET /api/datasets", "GET /api/problems"], _requests);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    public async Task Changes_ToTheSameOrALaterApp_AreCheckedOnce(int later)
    {
        await using var app = await StartAsync($"{VersionCheck.Own.Major}.{VersionCheck.Own.Minor + later}");
        using var client = new PipelineClient(new Uri(app.Url), "key");

        await client.DeleteDatasetAsync("a");
        await client.DeleteDatasetAsync("b");

        Assert.Equal(["GET /api/problems", "DELETE /api/datasets/a", "DELETE /api/datasets/b"], _requests);
    }

    private Task<LoopbackServer> StartAsync(string? version) => LoopbackServer.StartAsync(http =>
    {
        _requests.Enqueue($"{http.Request.Method} {http.Request.Path}");
        SecurityHeaders.Set(http.Response);
        Assert.Equal($"{VersionCheck.Own}", http.Response.Headers[VersionCheck.Header]);
        http.Response.Headers[VersionCheck.Header] = version;
        return http.Response.WriteAsJsonAsync(Array.Empty<string>());
    });
}
