using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Commands;
using Pipeline.Jobs;

namespace Pipeline.Embedded.Cli.Programs;

/// <summary>Continues the command jobs that the user has started in the current folder.</summary>
internal sealed class EarlierJobs(CliContext context, PipelineClient client)
{
    private const int MaxSearched = 1_000;

    private string Folder => context.Environment.WorkingFolder;

    /// <summary>The last job with the same program and arguments that has ended; null if there is none.</summary>
    public async Task<string?> FindLastAsync(JsonObject spec, string? user)
    {
        var page = await client.ListJobsAsync(CommandSpec.Kind, top: MaxSearched, cancellationToken: context.Interrupted);
        foreach (var job in page.Jobs.Where(job => job.Owner == user && job.Name == JobNode.TextOf(spec["name"])))
        {
            if (job.Status is JobStatus.Completed or JobStatus.Failed or JobStatus.Canceled && await FindSpecAsync(job.Id) is { } earlier
                && IsFromHere(earlier) && JsonNode.DeepEquals(earlier["command"], spec["command"]))
                return job.Id;
        }
        return null;
    }

    /// <summary>Restarts a job with the local files as they are now; null if it is not such a job.</summary>
    public async Task<JobAccepted?> TryRestartAsync(string id)
    {
        if (await FindSpecAsync(id) is not { } document || !JobNode.AllIn(document).Any(job => job.Json["snapshot"] is not null))
            return null;
        var job = await client.GetJobAsync(id, context.Interrupted);
        // Another user's spec must not choose what is sent from this machine.
        if (!IsFromHere(document) || job.Owner != (await client.GetSnapshotSettingsAsync(context.Interrupted)).User)
        {
            context.Note("The job keeps the local files that it was sent with. To send them again, "
                + (job.Kind == CommandSpec.Kind ? "its owner restarts it in their folder." : $"name its spec: restart {id} SPEC"));
            return null;
        }
        document.Remove("snapshot");
        var json = JsonSerializer.SerializeToUtf8Bytes(CommandJobKind.Continue(job, document), StoredJson.Options);
        var spec = await new SnapshotUploader(context, client).UploadAsync(new SpecFile(json, SpecJson.Parse(json), Folder));
        return await client.SubmitAsync(spec.Json, CancellationToken.None);
    }

    private bool IsFromHere(JsonObject spec) => JobNode.TextOf(spec["origin"]) == SnapshotUploader.OriginOf(Folder);

    private async Task<JsonObject?> FindSpecAsync(string id)
    {
        try
        {
            return await client.GetSpecAsync(id, context.Interrupted);
        }
        catch (Exception e) when (e is SpecException or CliException { Fault.Status: not null })
        {
            return null; // It has expired, is not the user's to read, or is too large for a command job.
        }
    }
}
