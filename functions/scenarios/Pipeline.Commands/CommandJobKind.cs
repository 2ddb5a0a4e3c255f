using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Extensions.Configuration;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>Command jobs: native programs, as an array of tasks or as a gang of ranks.</summary>
internal sealed class CommandJobKind(
    ProgramPolicy policy, CommandPlanner planner, DatasetOutput dataset, IModelFiles models, TaskPlacement placement, Topology topology,
    AppPlatform platform, IConfiguration configuration, PoolPlacement pools) : IJobKind, IResumableJobKind
{
    public string Kind => CommandSpec.Kind;

    public string Orchestrator => CommandOrchestrator.Name;

    public SpecTable Fields => CommandFields.Table;

    public async Task ValidateAsync(JobSpec spec, CancellationToken cancellationToken) =>
        spec.Keep(await CheckAsync(spec, cancellationToken));

    public async Task<JobPlan> PlanAsync(JobSpec spec, CancellationToken cancellationToken)
    {
        var plan = await CheckAsync(spec, cancellationToken);
        var (command, gang) = (plan.Spec, plan.Spec.Gang);
        var bytes = plan.Shared.Concat(plan.Tasks.SelectMany(task => task.Files)).Sum(file => file.Length);
        List<string> details =
        [
            string.Join(' ', command.Command.Select((argument, i) => i == 0 ? argument : plan.Fill(argument, 0))),
            $"{plan.Shared.Count:N0} shared files, {ByteSize.Format(plan.Shared.Sum(file => file.Length))}",
            $"timeout {Duration.Format(command.Timeout)}, retries: {command.Retries}",
        ];
        var summary = gang is null ? $"Runs {command.Command[0]} as {plan.Tasks.Count:N0} {(plan.Tasks.Count == 1 ? "task" : "tasks")}."
            : $"Runs {command.Command[0]} as {gang.Ranks:N0} ranks on {gang.Hosts} {(gang.Hosts == 1 ? "host" : "hosts")}.";
        // The default timeout says nothing about the program, so it matters only on Azure. Gangs do not run there.
        var mayRunLong = gang is null && !plan.IsOnPool
            && (FlexPlan.IsInUse(configuration) || spec.Document.TryGetProperty("timeout", out _));
        var note = mayRunLong ? FlexPlan.NoteOnTimeout(command.Timeout, "Split the work into shorter tasks with a 'timeout' of 1h") : null;
        var stage = new PlanStage("run", [], gang?.Hosts ?? plan.Tasks.Count, bytes, 0, 0, details);
        return new JobPlan(Kind, spec.Name, summary, [stage], [], note is null ? [] : [note]);
    }

    public DataUse Use(JobSpec spec, string by)
    {
        var command = spec.Once(CommandSpecReader.Read);
        return new DataUse(by, InputsOf(command), command.Output switch
        {
            { Dataset: { } name } => [DataUse.Dataset(name)],
            { Model: { } name } => [DataUse.Model(name)],
            _ => [],
        })
        {
            TravelsInTime = command.Tables.Any(table => table.Value.IsPast),
        };
    }

    /// <summary>The datasets, the model and the earlier result that a command reads.</summary>
    public static List<string> InputsOf(CommandSpec command)
    {
        var folders = command.SharedFiles.Append(command.Each.File).Concat(command.Bundles).Where(_ => !command.InPlace)
            .Append(command.Snapshot).OfType<string>().Select(glob => CommandPlan.Fill(glob, command)).Select(CommandPlanner.DatasetOf);
        IEnumerable<string?> inputs =
        [
            .. folders.OfType<string>().Concat(command.Tables.Select(table => table.Value.Name)).Select(DataUse.Dataset),
            command.Model is { } model ? DataUse.Model(model.Split('/')[0]) : null,
            command.From is { } job ? DataUse.Result(job) : null,
            command.Each.Result is { } query ? DataUse.Result(query) : null,
            .. command.FilesFrom.Select(DataUse.Result),
        ];
        return [.. inputs.OfType<string>().Distinct()];
    }

    public byte[] SpecOfRestart(JobView job, JobSpec spec) =>
        JsonSerializer.SerializeToUtf8Bytes(Continue(job, JsonObject.Create(spec.Document)!), StoredJson.Options);

    /// <summary>Changes a job's spec into that of its restart.</summary>
    public static JsonObject Continue(JobView job, JsonObject document)
    {
        // A job that has committed its output starts over, as the rows of its tasks would be added twice.
        var hasReusableTasks = job.Status == JobStatus.Completed && document["each"] is not null && document["output"] is null;
        if (job.Status is JobStatus.Failed or JobStatus.Canceled || hasReusableTasks)
            document["from"] = job.Id;
        else if (job.Status == JobStatus.Completed)
            document.Remove("from");
        document.Remove("id");
        document.Remove("relayOutput");
        // Nobody will relay the input again. A task that finds none to inherit warns of it.
        if (JobNode.TextOf(document["stdin"]) == ProgramStreams.Relayed)
            document["stdin"] = ProgramStreams.Inherited;
        return document;
    }

    private async Task<CommandPlan> CheckAsync(JobSpec spec, CancellationToken ct)
    {
        var command = spec.Once(CommandSpecReader.Read);
        var isOnPool = await pools.CheckAsync(command.Requires, () => Use(spec, ""), ct);
        if (isOnPool)
            CheckForRunners(command);
        else
            await CheckForInstancesAsync(command, ct);
        if (command.Output?.Model is { } model && models.FaultOfName(model) is { } fault)
            throw new SpecException("/output/model", fault);
        if (command.Output?.Dataset is not null)
            await dataset.CheckAsync(command.Output, ct);
        if (command is { SendFolder: true, Snapshot: null })
            throw new SpecException("/sendFolder", "Only the command line can send a folder. Submit the spec with it.");
        var plan = await planner.PlanAsync(command, ct, awaitsFiles: spec.Find<PendingFiles>() is not null);
        WorkspacePaths.CheckInputs(plan, isOnPool ? AppPlatform.Linux : platform);
        return plan with { IsOnPool = isOnPool };
    }

    // A runner applies its own policy and its own platform's limits.
    private static void CheckForRunners(CommandSpec command)
    {
        if (command.InPlace)
            throw new SpecException("/inPlace", "A runner cannot run a job in your folder. Without --in-place, the files are sent to it.");
        ProgramPolicy.CheckArguments(command);
    }

    private async Task CheckForInstancesAsync(CommandSpec command, CancellationToken ct)
    {
        policy.Authorize(command);
        await ResourceSpec.CheckAsync(command, placement, ct);
        if (command.Gang is { } gang)
            await CheckAsync(gang, command.Requires, ct);
    }

    private async Task CheckAsync(GangSpec gang, IReadOnlyList<string> labels, CancellationToken ct)
    {
        var members = await placement.FindMembersAsync(labels, ct);
        if (members is null && !topology.IsSingleProcess)
        {
            throw new SpecException("/gang", "A gang cannot run on Azure Functions: its instances cannot connect to each other, "
                + "and have neither mpiexec nor torchrun. Add a pool of runners with 'pipeline pools add', and require its label.");
        }
        if (gang.Hosts > (members?.Count ?? 1))
        {
            throw new SpecException("/gang/hosts", $"The gang needs {gang.Hosts} hosts, but " + (members is null
                ? "this app is no cluster. Remove 'hosts'."
                : $"the cluster has {members.Count} that can run it. Start more members, or use fewer hosts."));
        }
    }
}
