namespace Pipeline.Jobs;

/// <summary>Runs one task on a runner, from its lease to the report of its end.</summary>
internal sealed class LeasedRun(LeasedTask task, RunnerClient client, RunnerTaskKinds kinds, Action<string> report, TimeProvider time)
{
    private const int MaxMessageLength = 4_000;

    /// <param name="stop">Stops the task, which is then returned to the app.</param>
    public async Task RunAsync(CancellationToken stop)
    {
        using var lease = new RunnerLease(task, client, time) { Stopping = stop };
        using var ended = new CancellationTokenSource();
        lease.Enter();
        var kind = kinds.Of(task.Activity);
        var name = $"Job {task.JobId}, {kind.NameOf(task.Input)}";
        report($"{name}: started.");
        var renewing = lease.RenewAsync(ended.Token);
        var logging = lease.Log.SendAsync(lease, time);
        try
        {
            var end = await ExecuteAsync(kind, lease, stop);
            lease.Log.Complete();
            await logging.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            lease.Lost.ThrowIfCancellationRequested();
            await lease.SendAsync(HttpMethod.Post, "end", RunnerClient.Format(end), CancellationToken.None);
            report($"{name}: {Describe(end)}");
        }
        catch (Exception e) when (e is OperationCanceledException or RunnerRejectedException)
        {
            report($"{name}: the lease has ended. {(e is RunnerRejectedException ? e.Message : lease.LossReason)}");
        }
        finally
        {
            await ended.CancelAsync();
            await renewing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // An error may quote data, so it goes only to the app.
    private static string Describe(TaskEnd end) => end switch
    {
        { Outcome: TaskOutcome.Completed } => "ended.",
        { Outcome: TaskOutcome.Returned } => "returned to the app.",
        { Error.IsCancellation: true } => "cancelled.",
        _ => "failed. The job's log has the reason.",
    };

    private async Task<TaskEnd> ExecuteAsync(IRunnerTaskKind kind, RunnerLease lease, CancellationToken stop)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, lease.Lost);
        try
        {
            // Off the polling loop's thread: an activity may compute for long before it first waits.
            var end = await Task.Run(() => kind.RunAsync(task.Input, either.Token), either.Token);
            return end.Error is not null && either.IsCancellationRequested ? new TaskEnd(TaskOutcome.Returned) : end;
        }
        catch (Exception) when (either.IsCancellationRequested)
        {
            return new TaskEnd(TaskOutcome.Returned);
        }
        catch (Exception e)
        {
            return new TaskEnd(TaskOutcome.Crashed, Error: new JobError(e.Message[..Math.Min(e.Message.Length, MaxMessageLength)]));
        }
    }
}
