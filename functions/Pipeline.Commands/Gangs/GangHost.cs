using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>Runs the ranks of one host in one attempt of a gang.</summary>
internal sealed class GangHost(
    IObjectStore store, JobPlans plans, ProgramPolicy policy, InputStager stager, DatasetOutput dataset, TimeProvider time)
{
    public async Task<GangReport> RunAsync(GangTask task, TaskLog log, CancellationToken ct)
    {
        var plan = await plans.ReadAsync<CommandPlan>(task.Run, ct);
        var attempt = new GangAttempt(store, task.Run, task.Attempt);
        var resultPath = $"{attempt.Results}{CommandFiles.Number(task.Host)}.json";
        if (await store.FindAsync(JobFiles.Container, resultPath, ct) is not null)
            return new GangReport(GangOutcome.Completed);
        var board = new GangBoard(store, attempt, task, plan.Spec.Gang!.Hosts, time);
        var notes = new ProgramLog(log, $"host {task.Host}");
        try
        {
            if (!await board.TryJoinAsync(ct))
                throw new GangStoppedException($"Host {task.Host} was interrupted.");
            var result = await WhileAsync(board.RunAsync, token => RunRanksAsync(plan, task, attempt, board, log, token), ct);
            if (result.Exit.Error is { } error)
                throw new GangStoppedException(error);
            await store.TryAddAsync<TaskResult[]>(resultPath, [result], ct);
            board.Update(state => state with { IsDone = true });
            await board.PublishAsync(ct);
            return new GangReport(GangOutcome.Completed);
        }
        catch (GangStoppedException e)
        {
            await notes.NoteAsync($"The gang has stopped. {(await attempt.StopAsync(e.Message, ct)).Split('\n')[0]}");
            return new GangReport(e.HasStarted ? GangOutcome.Failed : GangOutcome.NotStarted);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            await attempt.StopAsync($"Host {task.Host}: {e.Message}", ct);
            throw;
        }
    }

    // Runs work beside a loop that ends only by failing, which then cancels the work.
    private static async Task<T> WhileAsync<T>(
        Func<CancellationToken, Task> loop, Func<CancellationToken, Task<T>> work, CancellationToken ct)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var (looping, working) = (loop(stop.Token), work(stop.Token));
        var first = await Task.WhenAny(working, looping);
        await stop.CancelAsync();
        await Task.WhenAll(looping, working).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await first;
        return await working;
    }

    private async Task<TaskResult> RunRanksAsync(
        CommandPlan plan, GangTask task, GangAttempt attempt, GangBoard board, TaskLog log, CancellationToken ct)
    {
        var (spec, started) = (plan.Spec, time.GetTimestamp());
        using var workspace = new Workspace(plan, stager);
        using var scope = new ProcessScope(spec.Env);
        scope.SetThreads(spec);
        var allowed = policy.Authorize(spec);
        var program = spec.ProgramFile is { } file ? $"./{file}" : scope.Find(allowed);
        string[] command = [program, .. spec.Command.Skip(1).Select(argument => plan.Fill(argument, 0))];
        using var folder = await workspace.CreateAsync(0, ct);
        var launcher = new GangLauncher(spec.Gang!, task, board, scope, new ProgramRunner(scope, spec.Timeout, time), log);
        ProgramExit exit;
        if (spec.Gang!.Checkpoint is { } checkpoint)
        {
            var notes = new ProgramLog(log, $"host {task.Host}");
            var saver = new CheckpointSaver(store, attempt, board, task.Host, new CheckpointFolder(folder.File(checkpoint)), notes, time);
            await saver.RestoreAsync(ct);
            exit = await WhileAsync(token => saver.RunAsync(scope, token), token => launcher.RunAsync(command, folder.Path, token), ct);
        }
        else
        {
            exit = await launcher.RunAsync(command, folder.Path, ct);
        }

        scope.KillAll();
        var result = new TaskResult(task.Host, plan.KeyOf(0), exit, 1, time.GetElapsedTime(started).TotalSeconds)
        {
            Usage = scope.TakeUsage(),
        };
        if (exit.Error is not null)
            return result;
        await using var outputs = new OutputCollector(store, dataset, task.Run, spec);
        result = await outputs.CollectAsync(result, folder, null, ct);
        await outputs.SaveAsync(ct);
        return result;
    }
}
