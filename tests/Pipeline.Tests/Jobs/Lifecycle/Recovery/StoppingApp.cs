using System.Collections.Concurrent;
using System.Text.Json;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Azure.Functions.Worker.Middleware;
using Microsoft.DurableTask;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Embedded.Hosting;
using Pipeline.Jobs;
using Pipeline.Tests.Governance;
using Pipeline.Tests.Hosting;

namespace Pipeline.Tests.Jobs.Recovery;

/// <summary>An app that runs as one of several instances, and fails orchestrations as a worker does that is shutting down.</summary>
public sealed class StoppingApp : IAsyncLifetime
{
    private const string StopEvent = "Stop";

    private readonly ConcurrentQueue<Stop> _stops = [];
    private TestHost _host = null!;

    internal ApiUser User { get; private set; } = null!;

    internal string Root => _host.Root;

    internal bool HasStopped => _stops.IsEmpty;

    public async ValueTask InitializeAsync()
    {
        var settings = new Dictionary<string, string?> { ["PipelineCommandRole"] = "submitter" };
        _host = await TestHost.StartAsync(
            [typeof(PipelineApp)],
            (worker, configuration) =>
            {
                worker.Services.AddSingleton(Topology.Distributed);
                worker.Use(next => context => InvokeAsync(context, next));
                PipelineApp.Configure(worker, configuration);
            },
            """{ "version": "2.0", "extensions": { "http": { "routePrefix": "" } } }""",
            options: options => options with { Settings = settings });
        _host.Client.BaseAddress = new Uri(_host.Host.BaseAddress, "api/");
        User = new ApiUser("operator", _host.Host.MasterKey, _host.Client);
        await User.RunAsync("create table numbers as select i as n, i % 3 as kind from range(300) r(i)");
    }

    public async ValueTask DisposeAsync() => await _host.DisposeAsync();

    /// <summary>Sets the stops that are to come, in their order.</summary>
    internal void Expect(params IEnumerable<Stop> stops)
    {
        _stops.Clear();
        foreach (var stop in stops) _stops.Enqueue(stop);
    }

    internal Task<JobView> EndAsync(string id) => Poll.UntilAsync(
        async () => (await User.SendAsync($"GET jobs/{id}")).Deserialize<JobView>(Responses.Json)!,
        job => job.Status is not (JobStatus.Pending or JobStatus.Running));

    internal async Task<JobView> RunAsync(string id, string fields, params Stop[] stops)
    {
        Expect(stops);
        await User.SendAsync("POST jobs", $$"""{ "id": "{{id}}", "name": "{{id}}", {{fields}} }""");
        var job = await EndAsync(id);
        Assert.True(HasStopped, $"The job ended before it was stopped: {job}");
        return job;
    }

    internal async Task<long> CountAsync(string table) =>
        (await User.SendAsync("POST query", $"select count(*) from {table} where n % 1 = 0")).GetProperty("rows")[0][0].GetInt64();

    private static void UseDisposedServices()
    {
        var services = new ServiceCollection().BuildServiceProvider();
        services.Dispose();
        services.CreateScope().Dispose();
    }

    private async Task InvokeAsync(FunctionContext context, FunctionExecutionDelegate next)
    {
        var trigger = ((EmbeddedFunctionContext)context).TriggerData;
        if (trigger is TaskOrchestrationContext orchestration)
        {
            var stopped = orchestration.WaitForExternalEvent<bool>(StopEvent);
            await await Task.WhenAny(stopped, next(context));
            if (stopped.IsCompleted) UseDisposedServices();
            return;
        }

        await next(context);
        if (trigger is not ActivityInput activity || Take(context.FunctionDefinition.Name, activity.InstanceId) is not { } stop) return;
        foreach (var id in stop.Victims ?? [activity.InstanceId])
        {
            var url = $"/runtime/webhooks/durabletask/instances/{id}/raiseEvent/{StopEvent}?code={_host.Host.DurableKey}";
            (await _host.Client.PostAsJsonAsync(url, true)).EnsureSuccessStatusCode().Dispose();
        }
    }

    private Stop? Take(string activity, string instance)
    {
        lock (_stops)
        {
            var isDue = _stops.TryPeek(out var next) && next.After == activity && instance.Contains(next.Of, StringComparison.Ordinal);
            return isDue && _stops.TryDequeue(out var stop) ? stop : null;
        }
    }
}

/// <summary>A shutdown between the end of an activity and the turn that would get its result.</summary>
/// <param name="After">The activity.</param>
/// <param name="Of">A part of the id of its orchestration.</param>
/// <param name="Victims">The orchestrations that fail; null for the activity's own.</param>
internal sealed record Stop(string After, string Of = "", string[]? Victims = null);
