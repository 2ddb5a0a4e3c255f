using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Embedded.Cli.Programs;
using Pipeline.Jobs;

namespace Pipeline.Tests.Runners;

/// <summary>A real runner in the test's process, behind a network that the test can break.</summary>
internal sealed class TestRunner : IAsyncDisposable
{
    private readonly CancellationTokenSource _stop = new();
    private readonly ServiceProvider _services;
    private readonly RunnerClient _client;

    public TestRunner(
        Uri url, RunnerOptions options, string[] programs, TimeProvider? time = null,
        Func<HttpRequestMessage, Task<HttpResponseMessage?>>? intercept = null)
    {
        Network = new FaultyNetwork { Intercept = intercept };
        time ??= TimeProvider.System;
        _services = RunnerHost.Build(options.Name, programs, time);
        _client = new RunnerClient(url, time, Network);
        var agent = new RunnerAgent(options, _client, _services.GetRequiredService<RunnerTaskKinds>(), Lines.Enqueue, time);
        Ended = Task.Run(() => agent.RunAsync(_stop.Token));
    }

    public FaultyNetwork Network { get; }

    /// <summary>What it has printed.</summary>
    public ConcurrentQueue<string> Lines { get; } = new();

    public Task Ended { get; }

    public bool IsBusy => Lines.LastOrDefault(line => line.StartsWith("Job ", StringComparison.Ordinal))?.EndsWith(": started.") == true;

    public Task WaitForLineAsync(string text) =>
        Poll.ValueAsync(Lines.ToArray, lines => lines.Any(line => line.Contains(text, StringComparison.Ordinal)));

    /// <summary>Stops it as SIGTERM does.</summary>
    public async Task StopAsync()
    {
        await _stop.CancelAsync();
        await Ended;
    }

    /// <summary>Stops it so that the app hears nothing more of it.</summary>
    public async Task KillAsync()
    {
        Network.IsDead = true;
        await StopAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public async ValueTask DisposeAsync()
    {
        await KillAsync();
        await _services.DisposeAsync();
        _client.Dispose();
        _stop.Dispose();
    }
}

/// <summary>The network between a runner and its app.</summary>
internal sealed class FaultyNetwork : DelegatingHandler
{
    /// <summary>No request arrives, and the runner keeps trying.</summary>
    public bool IsCut { get; set; }

    /// <summary>No request arrives, and the runner's tasks end at once.</summary>
    public bool IsDead { get; set; }

    /// <summary>Decides whether the response to a request that has arrived is lost.</summary>
    public Func<HttpRequestMessage, bool> LosesResponse { get; set; } = _ => false;

    /// <summary>Responds in place of the network, or returns null.</summary>
    public Func<HttpRequestMessage, Task<HttpResponseMessage?>>? Intercept { get; init; }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (IsDead)
            throw new RunnerRejectedException(System.Net.HttpStatusCode.Unauthorized, "The runner was killed.");
        if (IsCut)
            throw new HttpRequestException("The network is down.");
        var response = (Intercept is null ? null : await Intercept(request)) ?? await base.SendAsync(request, cancellationToken);
        if (!LosesResponse(request))
            return response;
        response.Dispose();
        throw new HttpRequestException("The response was lost.");
    }
}
