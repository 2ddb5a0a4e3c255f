using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Embedded.Cli.Programs;
using Pipeline.Jobs;

namespace Pipeline.Tests.Runners;

/// <summary>A runner whose every request the test sends itself.</summary>
internal sealed class ScriptedRunner(RunnerFixture app, string? token = null) : IDisposable
{
    private readonly RunnerClient _client = new(app.Url, TimeProvider.System);

    public RunnerState State { get; set; } = new(
        "scripted", RunnerProtocol.Version, RunnerState.Linux, 1, 0, 64, 1L << 40, null, null, RunnerPhase.Running);

    public static string Blob(string container, string path) => $"?container={container}&path={Uri.EscapeDataString(path)}";

    public async Task<PollResponse> PollAsync() => RunnerClient.Parse<PollResponse>(await _client.SendAsync(
        HttpMethod.Post, "poll", token ?? app.Token, RunnerClient.Format(State), Timeout.InfiniteTimeSpan, default));

    /// <summary>Polls until it has a task, and moves the app's clock by a step between two polls.</summary>
    public async Task<LeasedTask> TakeAsync(TimeSpan step = default) =>
        (await Poll.UntilAsync(PollAsync, response => response.Task is not null, app.Advancing(step))).Task!;

    public Task<byte[]> SendAsync(LeasedTask task, HttpMethod method, string route, byte[]? body = null) =>
        _client.SendAsync(method, route, task.Token, body, Timeout.InfiniteTimeSpan, default);

    /// <summary>Sends a request that the app must reject with a status, and returns the reason.</summary>
    public async Task<string> ExpectAsync(HttpStatusCode status, LeasedTask task, HttpMethod method, string route, byte[]? body = null)
    {
        var thrown = await Record.ExceptionAsync(() => SendAsync(task, method, route, body));
        Assert.True((thrown as RunnerRejectedException)?.Status == status, $"{method} {route}: {thrown?.Message ?? "allowed"}");
        return thrown!.Message;
    }

    /// <summary>Runs a task as a real runner does.</summary>
    public async Task RunAsync(LeasedTask task)
    {
        await using var services = RunnerHost.Build(State.Name, [], TimeProvider.System);
        await new LeasedRun(task, _client, services.GetRequiredService<RunnerTaskKinds>(), _ => { }, TimeProvider.System).RunAsync(default);
    }

    public void Dispose() => _client.Dispose();
}
