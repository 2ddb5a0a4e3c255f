using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text;
using Pipeline.Client;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Streams;
using Pipeline.Uploads;

namespace Pipeline.Embedded.Cli.Doctor;

/// <summary>Runs a job, an upload and a stream side by side under one temporary name, and deletes them again.</summary>
internal sealed class DeploymentProbes(PipelineClient client, TimeProvider time, TimeSpan cleanupTimeout)
{
    private const string Area = "end to end";
    private const string TaskHubAdvice =
        "Check the app's log, and that its identity has the Blob, Queue and Table data roles on the host's storage account.";

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private readonly string _name = ProbeDataset.CreateName();
    private readonly ConcurrentQueue<string> _leftovers = new();

    /// <summary>Runs the probes until the deadline. The cleanup runs after it too.</summary>
    public async Task<IReadOnlyList<Finding>> RunAsync(CancellationToken deadline)
    {
        var findings = await Task.WhenAll(
            RunAsync("job", ProbeJobAsync, deadline), RunAsync("upload", ProbeUploadAsync, deadline),
            RunAsync("stream", ProbeStreamAsync, deadline));
        return
        [
            .. findings,
            _leftovers.IsEmpty ? Finding.Ok(Area, "cleanup", $"deleted the jobs, dataset, subscription and stream of {_name}")
                : Finding.Warning(Area, "cleanup", $"may have left {string.Join(", ", _leftovers)}",
                    "Delete them when the app works again."),
        ];
    }

    private async Task<string> ProbeJobAsync(Probe probe, CancellationToken ct)
    {
        probe.Expect("the app did not accept a job", TaskHubAdvice);
        probe.Undo($"job {_name}", token => DeleteJobAsync(_name, token));
        await client.SubmitAsync($$"""{ "kind": "batch", "id": "{{_name}}", "name": "doctor", "query": "select 42 as n" }""", ct);
        await WaitForJobAsync(probe, _name, ct);
        probe.Expect("the job's result could not be read", "Check that the app's identity has a Blob data role on the data account.");
        await client.GetResultAsync(_name, cancellationToken: ct);
        return "a query ran as a job";
    }

    // The file fires one blob trigger. That leads to a manifest, which fires the trigger that starts the subscription's job.
    private async Task<string> ProbeUploadAsync(Probe probe, CancellationToken ct)
    {
        probe.Expect("the app did not accept an upload", "Check that the app's identity has a Blob data role on the data account.");
        probe.Undo($"dataset {_name}", token => client.DeleteDatasetAsync(_name, cancellationToken: token));
        // Without an id the file is visible at once, which the subscription needs, but announced only on completion.
        var upload = new DatasetUpload(_name, TextOptions.None) { Id = null };
        using var file = new ReadOnlyMemoryContent("id,name\n1,doctor\n"u8.ToArray());
        await client.UploadFileAsync(upload, "doctor.csv", file, null, ct);
        probe.Undo($"subscription {_name}", DeleteSubscriptionAsync);
        await client.SubscribeAsync(_name, Encoding.UTF8.GetBytes(
            $$"""{ "kind": "batch", "name": "doctor", "tables": { "t": "{{_name}}" }, "query": "select count(*) as n from t" }"""), ct);
        await client.CompleteUploadAsync(upload, ct);

        probe.Expect("the upload did not start the job that subscribes to it",
            "On Azure, run 'azd hooks run postdeploy' to subscribe the app to Event Grid, and check the container undelivered-events. "
            + "Check that the functions DatasetUpload and SubscribedJobs, or BlobUploads in a private network, are enabled. "
            + "Without Event Grid, check that MinuteTick is enabled, and that PipelineSweepInterval is at most a minute.");
        var subscription = await PollAsync(FindSubscriptionAsync, one => one is { LastJobId: not null } or { Error: not null }, ct);
        if (subscription!.LastJobId is not { } job)
            throw new CliException(CliFault.Unhealthy($"the subscription was rejected: {subscription.Error}", "See the app's log."));
        await WaitForJobAsync(probe, job, ct);
        return "an upload started the job that subscribes to it";
    }

    // No event is sent: other streams would read it. A stream that groups needs the shuffle, so its watermarks alone take the whole way,
    // from the timer over the input hub and the state to the shuffle hub.
    private async Task<string> ProbeStreamAsync(Probe probe, CancellationToken ct)
    {
        const string HubAdvice = "Check the setting EventHubsConnection, and that the app's identity has the roles Azure Event Hubs "
            + "Data Receiver and Data Sender on each hub. New role assignments take some minutes.";
        probe.Expect("the event hubs did not respond", HubAdvice);
        if ((await client.ListHubsAsync(ct)).Hubs.MinBy(one => (one.Streams.Count, one.Events)) is not { } hub)
            return "skipped: the app has no input hub";
        probe.Undo($"stream {_name}", token => client.DeleteStreamAsync(_name, token));
        await client.PutStreamAsync(_name, Encoding.UTF8.GetBytes($$"""
            { "hub": "{{hub.Name}}", "columns": { "doctor": "VARCHAR" }, "watermark": { "idle": "1s" },
              "query": "select doctor, count(*) as n from events group by doctor, tumble(enqueued_time, interval '1 hour')" }
            """), cancellationToken: ct);

        probe.Expect($"no partition of hub '{hub.Name}' was processed",
            $"Check that the functions StreamTick and MinuteTick are enabled, and see the app's log. {HubAdvice}");
        await WaitForCommitAsync(StreamStage.Input);
        if (hub.Partitions == 1)
            return $"a stream read hub '{hub.Name}'";
        probe.Expect("nothing arrived through the shuffle hub",
            $"Check that the function StreamShuffle is enabled, and the setting PipelineShuffleHub. {HubAdvice}");
        await WaitForCommitAsync(StreamStage.Shuffle);
        return $"a stream read hub '{hub.Name}' and passed the shuffle hub";

        async Task WaitForCommitAsync(StreamStage stage)
        {
            var state = await PollAsync(
                token => client.GetStreamStateAsync(_name, token),
                one => one.Alarms.Any(IsFailure) || one.Partitions.Any(part => part.Stage == stage && part.Commit > 0), ct);
            if (state.Alarms.FirstOrDefault(IsFailure) is { } alarm)
                throw new CliException(CliFault.Unhealthy(alarm.Message, HubAdvice));
        }

        static bool IsFailure(StreamAlarm alarm) => alarm.Kind == StreamAlarm.Failing;
    }

    private async Task WaitForJobAsync(Probe probe, string id, CancellationToken ct)
    {
        probe.Expect("the job was accepted, but did not finish", $"Other jobs may occupy all instances. {TaskHubAdvice}");
        if (await client.WaitAsync(id, cancellationToken: ct) is { Status: not JobStatus.Completed } job)
            throw new CliException(CliFault.JobFailed(job));
    }

    private async Task<SubscriptionView?> FindSubscriptionAsync(CancellationToken ct) =>
        (await client.ListSubscriptionsAsync(ct)).Subscriptions.FirstOrDefault(one => one.Name == _name);

    private async Task DeleteSubscriptionAsync(CancellationToken ct)
    {
        var job = (await FindSubscriptionAsync(ct))?.LastJobId;
        await client.DeleteSubscriptionAsync(_name, ct);
        if (job is not null)
            await UndoAsync($"job {job}", token => DeleteJobAsync(job, token), ct);
    }

    private async Task DeleteJobAsync(string id, CancellationToken ct)
    {
        if ((await client.GetJobAsync(id, ct)).Status is JobStatus.Pending or JobStatus.Running)
        {
            await client.CancelJobAsync(id, ct);
            await client.WaitAsync(id, cancellationToken: ct);
        }

        await client.DeleteJobAsync(id, ct);
    }

    private async Task<T> PollAsync<T>(Func<CancellationToken, Task<T>> read, Func<T, bool> isDone, CancellationToken ct)
    {
        while (true)
        {
            if (await read(ct) is var value && isDone(value))
                return value;
            await Task.Delay(PollInterval, time, ct);
        }
    }

    private async Task<Finding> RunAsync(string check, Func<Probe, CancellationToken, Task<string>> run, CancellationToken deadline)
    {
        var (probe, watch) = (new Probe(), Stopwatch.StartNew());
        try
        {
            return Finding.Ok(Area, check, $"{await run(probe, deadline)} ({Shown.Duration(watch.Elapsed)})");
        }
        catch (CliException e)
        {
            return Finding.Fault(Area, check, e.Fault.Detail, e.Fault.Status is null ? e.Fault.Advice ?? probe.Advice : probe.Advice);
        }
        catch (OperationCanceledException)
        {
            return Finding.Fault(Area, check, $"{probe.Failure} (waited {Shown.Duration(watch.Elapsed)})", probe.Advice);
        }
        finally
        {
            using var timeout = new CancellationTokenSource(cleanupTimeout);
            foreach (var (what, undo) in probe.Created)
                await UndoAsync(what, undo, timeout.Token);
        }
    }

    private async Task UndoAsync(string what, Func<CancellationToken, Task> undo, CancellationToken ct)
    {
        try
        {
            await undo(ct);
        }
        catch (Exception e) when (e is CliException or OperationCanceledException)
        {
            if (e is not CliException { Fault.Status: 404 })
                _leftovers.Enqueue(what);
        }
    }

    /// <summary>What a probe is waiting for, and what it may have created, newest first.</summary>
    private sealed class Probe
    {
        public string Failure { get; private set; } = "";

        public string Advice { get; private set; } = "";

        public Stack<(string What, Func<CancellationToken, Task> Undo)> Created { get; } = new();

        public void Expect(string failure, string advice) => (Failure, Advice) = (failure, advice);

        public void Undo(string what, Func<CancellationToken, Task> undo) => Created.Push((what, undo));
    }
}
