using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>Runs a range of an array job's tasks, one after the other.</summary>
internal sealed class ArrayRunner(
    IObjectStore store, JobPlans plans, ProgramPolicy policy, WorkspacePool workspaces, DatasetOutput dataset, TimeProvider time)
{
    private static readonly TimeSpan s_maxBackoff = TimeSpan.FromSeconds(30);

    public async Task<RangeReport> RunAsync(TaskRange range, TaskLog log, CancellationToken ct)
    {
        var plan = await plans.ReadAsync<CommandPlan>(range.Run, ct);
        var path = $"{range.Run.Results()}{CommandFiles.Number(range.First)}.json";
        var results = await store.FindAsync<List<TaskResult>>(path, ct)
            ?? await store.GetOrAddAsync(path, await RunAllAsync(plan, range, log, ct), ct);
        results = [.. results.Take(range.Count)];
        return new RangeReport(range.First, results.Count, results.Count(r => r.Exit.Error is not null), results.Sum(r => r.Seconds));
    }

    private async Task<List<TaskResult>> RunAllAsync(CommandPlan plan, TaskRange range, TaskLog log, CancellationToken ct)
    {
        using var scope = new ProcessScope(plan.Spec.Env);
        scope.SetThreads(plan.Spec);
        var program = plan.Spec.ProgramFile is { } file ? $"./{file}" : null;
        var allowed = policy.Authorize(plan.Spec);
        await using var outputs = new OutputCollector(store, dataset, range.Run, plan.Spec);
        var workspace = workspaces.Take(range.Run, plan);
        try
        {
            var attempts =
                new Attempts(plan, program ?? scope.Find(allowed), workspace, new(scope, plan.Spec.Timeout, time), outputs, time);
            var (results, started, failures) = (new List<TaskResult>(), time.GetTimestamp(), 0);
            foreach (var task in plan.Pending.Skip(range.First).Take(range.Count))
            {
                results.Add(await RunWithRetriesAsync(attempts, task, plan.Spec.Retries, log, ct));
                failures += results[^1].Exit.Error is null ? 0 : 1;
                if (failures > range.MaxFailures || time.GetElapsedTime(started).TotalSeconds > range.MaxSeconds)
                    break;
            }
            await outputs.SaveAsync(ct);
            return results;
        }
        finally
        {
            scope.KillAll();
            workspaces.Return(range.Run, workspace);
        }
    }

    private async Task<TaskResult> RunWithRetriesAsync(Attempts attempts, int task, int retries, TaskLog log, CancellationToken ct)
    {
        for (var attempt = 1; ; attempt++)
        {
            var output = new ProgramLog(log, $"task {task}");
            var result = await attempts.RunAsync(task, attempt, output, ct);
            if (result.Exit.Error is { } error)
                await output.NoteAsync($"Attempt {attempt} of {retries + 1} failed. {error.Split('\n')[0]}");
            if (result.Exit.Error is null || attempt > retries)
                return result;
            await Task.Delay(TimeSpan.FromSeconds(Math.Min(Math.Pow(2, attempt - 1) / 4, s_maxBackoff.TotalSeconds)), time, ct);
        }
    }

    private sealed class Attempts(
        CommandPlan plan, string program, Workspace workspace, ProgramRunner runner, OutputCollector outputs, TimeProvider time)
    {
        public async Task<TaskResult> RunAsync(int task, int attempt, ProgramLog log, CancellationToken ct)
        {
            var started = time.GetTimestamp();
            var stdout = plan.Spec.Stdout is { } template ? plan.Fill(template, task) : null;
            if (stdout is not null && FileGlob.Fault(stdout) is { } fault)
                return Result(new ProgramExit(null, fault));
            stdout = stdout is null ? null : FileGlob.Normalize(stdout);
            using var folder = await workspace.CreateAsync(task, ct);
            if (stdout is not null && Path.Exists(folder.File(stdout)))
                return Result(new ProgramExit(null, $"Standard output would overwrite '{stdout}'. Choose another name for 'stdout'."));
            ProgramExit exit;
            await using (var file = stdout is null ? null : LocalFiles.Create(folder.File(stdout)))
            {
                var arguments = plan.Spec.Command.Skip(1).Select(argument => plan.Fill(argument, task));
                exit = await runner.RunAsync([program, .. arguments], folder.Path, log, file, ct);
            }
            var result = exit.Error is null ? await outputs.CollectAsync(Result(exit), folder, stdout, ct) : Result(exit);
            return result with { Seconds = time.GetElapsedTime(started).TotalSeconds, Usage = runner.TakeUsage() };

            TaskResult Result(ProgramExit exit) => new(task, plan.KeyOf(task), exit, attempt, 0);
        }
    }
}
