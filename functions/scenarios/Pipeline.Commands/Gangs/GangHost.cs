using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>Runs the ranks of one host in one attempt of a gang.</summary>
internal sealed class GangHost(
    IObjectStore store, JobPlans plans, ProgramPolicy policy, InputStager stager, DatasetOutput dataset, InPlaceAccess inPlace,
    TimeProvider time)
{
    public async Task<GangReport> RunAsync(GangTask task, TaskLog log, CancellationToken ct)
    {
        var plan = await plans.ReadAsync<CommandPlan>(task.Run, ct);
        var attempt = new GangAttempt(store, task.Run, task.Attempt);
        var resultPath = attempt.ResultOf(task.Host);
        if (await store.FindAsync(JobFiles.Container, resultPath, ct) is not null)
            return new GangReport(GangOutcome.Completed);
        var board = new GangBoard(store, attempt, task, plan.Spec.Gang!.Hosts, time);
        var notes = new ProgramLog(log, $"host {task.Host}");
        await using var session = await ProgramSession.StartAsync(store, task.Run, task.Host, plan.Spec, log, time, ct);
        using var workspace = new Workspace(plan, stager);
        var ranks = new Ranks(plan, task, attempt, board, session, workspace);
        try
        {
            if (!await board.TryJoinAsync(ct))
                throw new GangStoppedException($"Host {task.Host} was interrupted.");
            var result = await WhileAsync(board.RunAsync, token => RunRanksAsync(ranks, log, token), ct);
            if (result.Exit.Error is { } error)
                throw new GangStoppedException(error);
            await session.FlushAsync();
            await store.TryAddAsync<TaskResult[]>(resultPath, [result], ct);
            board.Update(state => state with { IsDone = true });
            await board.PublishAsync(ct);
            return new GangReport(GangOutcome.Completed);
        }
        catch (GangStoppedException e)
        {
            await notes.NoteAsync($"The gang has stopped. {(await attempt.StopAsync(e.Message, ct)).Split('\n')[0]}");
            if (e.HasStarted)
                await SaveFailedAsync(ranks);
            return new GangReport(e.HasStarted ? GangOutcome.Failed : GangOutcome.NotStarted);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            await session.ThrowIfInterruptedAsync(ct);
            await SaveFailedAsync(ranks);
            throw;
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

    private async Task<TaskResult> RunRanksAsync(Ranks ranks, TaskLog log, CancellationToken ct)
    {
        var (plan, task, attempt, board, session, workspace) = ranks;
        var (spec, started) = (plan.Spec, time.GetTimestamp());
        var context = await inPlace.AuthorizeAsync(spec, ct);
        using var scope = new ProcessScope(spec.Env) { BaseEnvironment = context?.Environment, Runner = policy.Runner };
        scope.SetThreads(spec);
        var allowed = policy.Authorize(spec);
        var program = spec.ProgramFile is { } file ? $"./{file}" : scope.Find(allowed);
        string[] command = [program, .. spec.Command.Skip(1).Select(argument => plan.Fill(argument, 0))];
        var folder = ranks.Folder = await workspace.CreateAsync(0, context, ct);
        await using var streams = session.OpenStreams($"host {task.Host}", task.Host == 0 ? spec.Stdin : null);
        var runner = new ProgramRunner(scope, spec.Timeout, time) { Streams = streams };
        var launcher = new GangLauncher(spec.Gang!, task, board, scope, runner, log);
        ProgramExit exit;
        if (spec.Gang!.Checkpoint is { } checkpoint && !spec.InPlace)
        {
            var notes = new ProgramLog(log, $"host {task.Host}");
            checkpoint = FileGlob.Normalize(checkpoint);
            if (task is { Host: 0, Attempt: 0 } && spec.Gang is { CheckpointIsFile: null, HasCheckpointFolder: false })
                await notes.NoteAsync($"The checkpoint '{checkpoint}' is taken for a file. For a folder, write '{checkpoint}/'.");
            var state = new CheckpointFolder(folder.File(checkpoint), spec.Gang.HasCheckpointFolder);
            var saver = new CheckpointSaver(store, attempt, board, task.Host, state, notes, time)
            {
                Outputs = new OutputJournal(store, task, folder, checkpoint),
            };
            await saver.RestoreAsync(ct);
            folder.MarkForeign(state.Foreign);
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
        ranks.Exit = exit;
        if (exit.Error is not null)
            return result;
        await using var outputs = new OutputCollector(store, dataset, task.Run, plan);
        result = await outputs.CollectAsync(result with { LackedInput = streams.LacksInput }, folder, null, ct);
        await outputs.SaveAsync(ct);
        await SaveLatestAsync(task, result);
        return result;
    }

    private async Task SaveFailedAsync(Ranks ranks)
    {
        if (ranks.Folder is not { } folder)
            return;
        await using var outputs = new OutputCollector(store, dataset, ranks.Task.Run, ranks.Plan);
        var result = new TaskResult(ranks.Task.Host, "", ranks.Exit?.Error is null ? ProgramSession.Stopped : ranks.Exit, 1, 0);
        result = await outputs.CollectFailedAsync(result, folder, CancellationToken.None);
        await outputs.SaveAsync(CancellationToken.None);
        await SaveLatestAsync(ranks.Task, result);
    }

    // What the user gets of this host if the job does not complete.
    private Task SaveLatestAsync(GangTask task, TaskResult result) =>
        store.PutAsync<TaskResult[]>($"{task.Run.Results()}{CommandFiles.Number(task.Host)}.json", [result], CancellationToken.None);

    // The ranks of this host, and how far they have come.
    private sealed record Ranks(
        CommandPlan Plan, GangTask Task, GangAttempt Attempt, GangBoard Board, ProgramSession Session, Workspace Workspace)
    {
        public WorkingFolder? Folder { get; set; }

        public ProgramExit? Exit { get; set; }
    }
}
