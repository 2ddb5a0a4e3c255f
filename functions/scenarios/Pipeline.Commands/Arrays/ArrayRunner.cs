using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>Runs a range of an array job's tasks, one after the other.</summary>
internal sealed class ArrayRunner(
    IObjectStore store, JobPlans plans, ProgramPolicy policy, WorkspacePool workspaces, DatasetOutput dataset, InPlaceAccess inPlace,
    AppPlatform platform, TimeProvider time)
{
    private static readonly TimeSpan s_maxBackoff = TimeSpan.FromSeconds(30);

    public async Task<RangeReport> RunAsync(TaskRange range, TaskLog log, CancellationToken ct)
    {
        var plan = await plans.ReadAsync<CommandPlan>(range.Run, ct);
        var path = $"{range.Run.Results()}{CommandFiles.Number(range.First)}.json";
        var results = await store.FindAsync<List<TaskResult>>(path, ct);
        if (results is null)
        {
            await using var session = await ProgramSession.StartAsync(store, range.Run, range.First, plan.Spec, log, time, ct);
            results = await RunAllAsync(plan, range, session, log, ct);
            await session.FlushAsync();
            results = await store.GetOrAddAsync(path, results, CancellationToken.None);
        }
        ct.ThrowIfCancellationRequested();
        results = [.. results.Take(range.Count)];
        return new RangeReport(range.First, results.Count, results.Count(r => r.Exit.Error is not null), results.Sum(r => r.Seconds));
    }

    private async Task<List<TaskResult>> RunAllAsync(
        CommandPlan plan, TaskRange range, ProgramSession session, TaskLog log, CancellationToken ct)
    {
        var context = await inPlace.AuthorizeAsync(plan.Spec, ct);
        using var scope = new ProcessScope(plan.Spec.Env)
        {
            BaseEnvironment = context?.Environment,
            Platform = platform,
            Runner = policy.Runner,
        };
        scope.SetThreads(plan.Spec);
        var allowed = policy.Authorize(plan.Spec);
        var program = plan.Spec.ProgramFile is { } file ? $"./{file}" : scope.Find(allowed);
        await using var outputs = new OutputCollector(store, dataset, range.Run, plan);
        var workspace = workspaces.Take(range.Run, plan);
        var results = new List<TaskResult>();
        try
        {
            var attempts = new Attempts(plan, program, scope, session, outputs, log, time);
            var started = time.GetTimestamp();
            var failures = 0;
            foreach (var task in plan.Pending.Skip(range.First).Take(range.Count))
            {
                results.Add(await attempts.RunAsync(task, () => workspace.CreateAsync(task, context, ct), ct));
                failures += results[^1].Exit.Error is null ? 0 : 1;
                if (failures > range.MaxFailures || time.GetElapsedTime(started).TotalSeconds > range.MaxSeconds)
                    break;
            }
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested && results.Count > 0)
        {
            // The tasks before it count.
        }
        finally
        {
            scope.KillAll();
            workspaces.Return(range.Run, workspace);
        }
        await outputs.SaveAsync(CancellationToken.None);
        return results;
    }

    // Once a program has ended, no cancellation keeps its files from being stored.
    private sealed class Attempts(
        CommandPlan plan, string program, ProcessScope scope, ProgramSession session, OutputCollector outputs, TaskLog log,
        TimeProvider time)
    {
        public async Task<TaskResult> RunAsync(int task, Func<Task<WorkingFolder>> prepare, CancellationToken ct)
        {
            for (var attempt = 1; ; attempt++)
            {
                ct.ThrowIfCancellationRequested();
                var started = time.GetTimestamp();
                var folder = await prepare();
                var output = new ProgramLog(log, $"task {task}");
                var result = await RunOnceAsync(task, attempt, folder, output, ct);
                result = result with { Seconds = time.GetElapsedTime(started).TotalSeconds, Usage = scope.TakeUsage() };
                if (result.Exit.Error is not { } error)
                    return result;
                await output.NoteAsync($"Attempt {attempt} of {plan.Spec.Retries + 1} failed. {error.Split('\n')[0]}");
                if (attempt > plan.Spec.Retries || result.Exit == ProgramSession.Stopped)
                    return await outputs.CollectFailedAsync(result, folder, CancellationToken.None);
                await Task.Delay(TimeSpan.FromSeconds(Math.Min(Math.Pow(2, attempt - 1) / 4, s_maxBackoff.TotalSeconds)), time, ct);
            }
        }

        private async Task<TaskResult> RunOnceAsync(int task, int attempt, WorkingFolder folder, ProgramLog output, CancellationToken ct)
        {
            await using var streams = session.OpenStreams($"task {task}", plan.Spec.Stdin);
            var stdout = plan.Spec.Stdout is { } template ? plan.Fill(template, task) : null;
            if (stdout is not null && FileGlob.Fault(stdout) is { } fault)
                return Result(new ProgramExit(null, fault));
            if (stdout is not null && WindowsNames.IsInvalidHere(stdout))
                return Result(new ProgramExit(null, WindowsNames.FindError(stdout)));
            stdout = stdout is null ? null : FileGlob.Normalize(stdout);
            if (stdout is not null && WouldOverwrite(stdout, task, folder))
                return Result(new ProgramExit(null, $"Standard output would overwrite '{stdout}'. Choose another name for 'stdout'."));
            var exit = ProgramSession.Stopped;
            try
            {
                await using var file = stdout is null ? null : LocalFiles.Create(folder.File(stdout));
                var arguments = plan.Spec.Command.Skip(1).Select(argument => plan.Fill(argument, task));
                var runner = new ProgramRunner(scope, plan.Spec.Timeout, time) { Streams = streams };
                exit = await runner.RunAsync([program, .. arguments], folder.Path, output, file, ct);
            }
            catch (OperationCanceledException) when (ct.IsCancellationRequested)
            {
                await session.ThrowIfInterruptedAsync(ct);
            }
            return exit.Error is null ? await outputs.CollectAsync(Result(exit), folder, stdout, CancellationToken.None) : Result(exit);

            TaskResult Result(ProgramExit exit) => new(task, plan.KeyOf(task), exit, attempt, 0)
            {
                ProgramVersion = plan.ProgramVersion,
                HadInput = plan.Spec.Stdin is ProgramStreams.Inherited or ProgramStreams.Relayed,
                LackedInput = streams.LacksInput,
            };
        }

        // In place, the path may be another spelling of a file of the user, or of another task's output.
        private bool WouldOverwrite(string path, int task, WorkingFolder folder) => Directory.Exists(folder.File(path))
            || IsNamedInput(path, task) || (File.Exists(folder.File(path)) && !FileGlob.IsSpelledAsOnDisk(folder.Path, path));

        private bool IsNamedInput(string path, int task) =>
            plan.Shared.Concat(plan.Tasks[task].Files).Any(file => !file.IsImplicit && file.Path == path);
    }
}
