using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>Ends a job: judges its tasks, commits their outputs and writes the result.</summary>
internal sealed class CommandCommitter(
    IObjectStore store, JobPlans plans, DatasetOutput dataset, IModelFiles models, WorkspacePool workspaces)
{
    public async Task<CommandOutcome> CommitAsync(CommandEnd end, CancellationToken ct)
    {
        var (run, path) = (end.Run, end.Run.Output());
        workspaces.Clear(run);
        var plan = await plans.ReadAsync<CommandPlan>(run, ct);
        var output = await store.FindAsync<JobOutput>(path, ct);
        var isStored = output is not null;
        try
        {
            output ??= await WriteAsync(end, plan, ct);
        }
        catch (Exception e) when (e is StorageException or CommandException)
        {
            // Another attempt may have finished, and deleted what this one was reading.
            output = await store.FindAsync<JobOutput>(path, ct);
            if (output is null)
                throw;
        }
        try
        {
            if (!isStored)
                output = await FinishAsync(run, plan.Spec, output, ct);
            await store.DeleteAllAsync(JobFiles.Container, run.Staged(), _ => true, ct);
            await store.DeleteAllAsync(JobFiles.Container, run.Gang(), _ => true, ct);
            if (plan.Result is { IsTemporary: true } input)
                await store.DeleteAllAsync(JobFiles.Results, input.Folder, _ => true, ct);
            return new CommandOutcome(output);
        }
        catch (Exception e) when (AfterCommit.IsOutage(e))
        {
            var warned = output with { Warnings = [AfterCommit.Warning("job", e), .. output.Warnings ?? []] };
            return new CommandOutcome(warned) { IsUnfinished = true };
        }
    }

    private async Task<JobOutput> FinishAsync(JobRun run, CommandSpec spec, JobOutput output, CancellationToken ct)
    {
        if (spec.Output?.Dataset is { } name)
            await dataset.WriteSuccessMarkerAsync(name, ct);
        if (await store.FindAsync<List<TaskResult>>(run.FinalResults(), ct) is { } results)
        {
            var archives = results.Select(result => run.Archives() + result.Archive?.Split('/')[0]).ToHashSet();
            await store.DeleteAllAsync(JobFiles.Results, run.Archives(), path => !archives.Contains(path), ct);
        }

        return await store.GetOrAddAsync(run.Output(), output, ct);
    }

    // The commit of the output is its last call to storage.
    private async Task<JobOutput> WriteAsync(CommandEnd end, CommandPlan plan, CancellationToken ct)
    {
        var run = end.Run;
        if (plan.Spec.Stdin == ProgramStreams.Relayed)
            await new InputRelay(store, run.JobId).DeleteAsync(ct);
        var results = plan.Spec.Gang is null ? await JudgeTasksAsync(run, plan, ct) : await JudgeGangAsync(end, plan.Spec, ct);
        var statistics = new Dictionary<string, long>
        {
            ["tasks"] = results.Count,
            ["failed"] = results.Count(result => result.Exit.Error is not null),
            ["reused"] = results.Count(result => result.IsReused),
            ["files"] = results.Sum(result => result.Files),
        };

        await using var rows = await ResultTable.WriteAsync(plan, results, ct);
        var file = await store.CommitAsync(JobFiles.Results, $"{JobFiles.Result(run.JobId)}{run.Run}/part-00000.parquet", rows, ct);
        if (plan.Spec.Output is { } output)
            await CommitOutputAsync(run, plan, output, [.. results.SelectMany(result => result.Staged)], statistics, ct);
        return new JobOutput(ResultTable.Columns, JobFiles.Results, [file.Path], 1, results.Count, file.Length, statistics,
            results.Exists(result => result.Archive is not null) ? [$"{JobFiles.Results}/{run.Archives()}"] : null)
        {
            Warnings = plan.Warnings.Concat(WarningsOf(plan.Spec, results)).ToList() is { Count: > 0 } warnings ? warnings : null,
        };
    }

    // They go to the task hub, so they quote the spec, but no name that a program has chosen.
    private static IEnumerable<string> WarningsOf(CommandSpec spec, List<TaskResult> results)
    {
        var missing = results.Where(result => result.Exit.Error is null).SelectMany(result => result.Missing).CountBy(glob => glob);
        foreach (var (glob, count) in missing.Take(NameList.MaxNames))
        {
            if (count == results.Count)
                yield return $"Warning: the program wrote no output '{glob}'.";
            else if (spec.Gang is null)
                yield return $"Warning: {count:N0} of {results.Count:N0} tasks wrote no output '{glob}'.";
        }
        if (results.Exists(result => result.LackedInput))
            yield return "Warning: the program's standard input was empty, as that of the first command is gone. Run 'exec' again.";
    }

    private static string AdviceOn(JobRun run, CommandSpec spec, string restart) => $"See: pipeline logs {run.JobId}. "
        + (spec.InPlace ? "" : $"For all that it wrote: pipeline result {run.JobId} --files FOLDER. ")
        + $"To {restart}: pipeline restart {run.JobId}";

    // The first attempt's choice among the results holds for all: a task of a lost turn may still store another.
    private async Task<List<TaskResult>> JudgeTasksAsync(JobRun run, CommandPlan plan, CancellationToken ct)
    {
        var results = await TaskResult.ReadAllAsync(store, run.Results(), ct);
        var failed = results.FindAll(result => result.Exit.Error is not null);
        if (failed.Count <= plan.MaxFailures() && failed.Count < plan.Tasks.Count && results.Count == plan.Tasks.Count)
            return await store.GetOrAddAsync(run.FinalResults(), results, ct);
        var advice = AdviceOn(run, plan.Spec, "run the tasks that have not completed");
        if (failed is not [var first, ..])
            throw new CommandException($"The results of {plan.Tasks.Count - results.Count:N0} tasks are missing.", advice);
        var count = plan.Tasks.Count == 1 ? ""
            : $"{failed.Count:N0} of {plan.Tasks.Count:N0} tasks failed, and {results.Count - failed.Count:N0} completed. ";
        var input = plan.Tasks[first.Task].Input is { Length: > 0 } text ? $"{text}: " : "";
        throw new CommandException(count + input + first.Exit.Error, advice, $"task {first.Task}");
    }

    private async Task<List<TaskResult>> JudgeGangAsync(CommandEnd end, CommandSpec spec, CancellationToken ct)
    {
        var attempt = new GangAttempt(store, end.Run, end.Attempt);
        var results = await TaskResult.ReadAllAsync(store, attempt.Results, ct);
        if (results.Count == spec.Gang!.Hosts)
        {
            results = results.ConvertAll(result => result with { Attempts = end.Starts });
            results = await store.GetOrAddAsync(end.Run.FinalResults(), results, ct);
            return spec.RequiredArtifacts.FirstOrDefault(glob => results.TrueForAll(host => host.Missing.Contains(glob))) is { } missing
                ? throw new CommandException($"The program did not write the required output '{missing}'.", task: "gang")
                : results;
        }
        var hasCheckpoint = await Checkpoint.FindLatestAsync(store, end.Run, ct) is { Layers.Count: > 0 };
        throw new CommandException(
            $"The gang failed {(end.Starts == 1 ? "once" : $"{end.Starts} times")}. {await attempt.StopAsync("A host was lost.", ct)}",
            AdviceOn(end.Run, spec, hasCheckpoint ? "continue from its last checkpoint" : "run it again"), "gang");
    }

    private async Task CommitOutputAsync(
        JobRun run, CommandPlan plan, OutputSpec output, List<StagedFile> files, Dictionary<string, long> statistics, CancellationToken ct)
    {
        if (files.Count == 0)
        {
            throw new CommandException($"No task has written a file that matches '{output.Files}'.", "Correct output.files.")
            {
                Code = ErrorCodes.NoOutput,
            };
        }
        if (plan.Spec.Gang is not null && files.CountBy(file => file.Path).FirstOrDefault(file => file.Value > 1).Key is { } path)
        {
            throw new CommandException(
                $"Several hosts have written '{path}', but they share no file system.", "Write it from one rank, or a file for each rank.");
        }
        if (output.Dataset is not null)
        {
            var sources = (plan.Sources ?? CommandJobKind.InputsOf(plan.Spec)).Where(input => !DataUse.IsResult(input))
                .Select(name => new DataSource(name)).Concat(plan.ResultSources ?? []);
            if (output.SameColumns && files.Exists(file => !file.IsEmpty))
                files.RemoveAll(file => file.IsEmpty);
            statistics["rowsWritten"] = await dataset.CommitAsync(run, output, files, [.. sources], ct);
            return;
        }
        if (files.Count > 1)
            throw new CommandException($"{files.Count:N0} files match '{output.Files}', but a model is one file.", "Narrow output.files.");
        statistics["version"] =
            await models.ImportAsync(output.Model!, run.Staged() + files[0].Name, output.Features, output.Classes, output.Image, run, ct);
    }
}
