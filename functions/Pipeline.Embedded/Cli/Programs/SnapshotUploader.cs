using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Commands;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Jobs;

namespace Pipeline.Embedded.Cli.Programs;

/// <summary>Gives the command jobs of a spec what they need from this machine: files, or a folder and an environment.</summary>
internal sealed class SnapshotUploader(CliContext context, PipelineClient client)
{
    private const int ParallelUploads = 4;

    /// <summary>Whether to say what stays behind even if the spec names its files.</summary>
    public bool ReportsUnnamed { get; init; }

    /// <summary>Whether files have stayed behind because the spec does not name them.</summary>
    public bool OmitsUnnamed { get; private set; }

    public Manifest Sent { get; private set; } = new();

    /// <summary>The <c>origin</c> of the jobs from a folder.</summary>
    public static string OriginOf(string folder) =>
        CommandPlan.Hash(new[] { Environment.MachineName, Path.TrimEndingDirectorySeparator(Path.GetFullPath(folder)) });

    /// <summary>The spec of a command job; none if it has errors, which the app reports.</summary>
    public static CommandSpec[] Read(SpecFile job)
    {
        try
        {
            return [CommandSpecReader.Read(JobSpec.Parse(job.Json, null))];
        }
        catch (SpecException)
        {
            return [];
        }
    }

    /// <returns>The spec, with the snapshot in each command job that has no files yet.</returns>
    public async Task<SpecFile> UploadAsync(SpecFile spec)
    {
        var jobs = spec.Steps.Prepend(spec).Where(job => job.Kind == CommandSpec.Kind && NeedsSnapshot(JsonObject.Create(job.Document)!))
            .SelectMany(job => Read(job).Select(command => new LocalJob(job.Folder, command))).ToList();
        if (jobs.DistinctBy(job => job.Spec.InPlace).Count() > 1)
        {
            throw new CliException(CliFault.InvalidInput(
                "Staged steps and steps in place would not see each other's files.", "Set 'inPlace' in all command steps, or in none."));
        }
        try
        {
            var selections = jobs.GroupBy(job => job.Folder, job => job.Spec).Select(Select).OfType<FileSelection>().ToList();
            if (selections is not [var selection, .. var others])
                return spec;
            if (others.Count > 0)
            {
                throw new CliException(CliFault.InvalidInput(
                    $"Command steps take files from both {selection.Root} and {others[0].Root}.", "Move their specs into one folder."));
            }
            var settings = await client.GetSnapshotSettingsAsync(context.Interrupted);
            var platform = new PlatformCheck(settings);
            platform.CheckJobs(jobs.Select(job => job.Spec));
            platform.CheckFiles(selection);
            var isPrivate = jobs.Exists(job => job.Spec.InPlace || job.Spec.SendFolder);
            if (isPrivate)
                await client.ReserveCopyAsync(settings.PrivateArea, context.Interrupted);
            var snapshot = await (jobs[0].Spec.InPlace ? SendContextAsync(selection.Root, settings) : SendFilesAsync(selection, isPrivate));
            return WithSnapshot(spec, snapshot, OriginOf(selection.Root));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw new CliException(CliFault.InvalidInput($"Cannot send the job's files: {e.Message}"), e);
        }
    }

    /// <summary>Deletes the copy of the environment, once the job has ended.</summary>
    public void RevokePass()
    {
        if (Sent.Pass is { } pass)
            LocalPass.Delete(LocalPass.FolderIn(context.Settings.Root), pass);
    }

    private static bool NeedsSnapshot(JsonObject job) =>
        JobNode.TextOf(job["kind"]) == CommandSpec.Kind && job["bundles"] is null && job["snapshot"] is null;

    private static SpecFile WithSnapshot(SpecFile spec, string snapshot, string origin)
    {
        var document = JsonObject.Create(SpecJson.Parse(spec.Json))!;
        foreach (var job in JobNode.AllIn(document).Select(job => job.Json).Where(NeedsSnapshot))
        {
            job["snapshot"] = snapshot;
            job["origin"] = origin;
        }
        var json = JsonSerializer.SerializeToUtf8Bytes(document, StoredJson.Options);
        return spec with { Json = json, Document = SpecJson.Parse(json) };
    }

    // Null if the jobs need nothing of their folder.
    private FileSelection? Select(IGrouping<string, CommandSpec> jobs)
    {
        var selection = new FileSelection(jobs.Key);
        if (jobs.First().InPlace)
            return selection;
        foreach (var job in jobs)
            selection.AddNamed(job);
        var sendsFolder = jobs.Any(job => job.SendFolder);
        if (sendsFolder && HoldsKeys(jobs.Key))
        {
            context.Error.WriteLine("Warning: a home folder or an app's folder is never sent as a whole, only the files that are named.");
        }
        else if (sendsFolder && !selection.TryAddFolder())
        {
            context.Error.WriteLine(
                $"Warning: only the named files are sent, as the rest exceeds {ByteSize.Format(FileSelection.MaxBytes)} "
                + $"or {Shown.Count(FileSelection.MaxEntries, "file")}. List what is not needed in {IgnoreFile.Name}, or use --file.");
        }
        if ((sendsFolder || ReportsUnnamed) && selection.ListLeftBehind() is { Count: > 0 } left)
        {
            context.Note($"Not sent: {Shown.Text(NameList.Format(left))}");
            OmitsUnnamed = !sendsFolder;
        }
        return sendsFolder || selection.Files.Count > 0 ? selection : null;
    }

    private bool HoldsKeys(string folder)
    {
        return Contains("HOME") || Contains("USERPROFILE") || File.Exists(Path.Combine(folder, "app.lock"));

        bool Contains(string variable)
        {
            var home = context.Environment.Variable(variable);
            var toHome = string.IsNullOrEmpty(home) ? ".." : Path.GetRelativePath(folder, home);
            return !toHome.StartsWith("..", StringComparison.Ordinal) && !Path.IsPathRooted(toHome);
        }
    }

    private async Task<string> SendContextAsync(string folder, SnapshotSettings settings)
    {
        var variables = ProgramEnvironment.Merge(
            context.Environment.VariableNames().Select(name => KeyValuePair.Create(name, context.Environment.Variable(name) ?? "")));
        var user = new UserContext(folder, variables);
        if (context.Settings.Url is null && settings.AcceptsPasses)
        {
            Sent = new Manifest { Pass = LocalPass.Write(LocalPass.FolderIn(context.Settings.Root), user) };
        }
        else
        {
            // The app stores only the hashes of keys.
            variables.Remove("PIPELINE_KEY");
            Sent = new Manifest { Context = user };
        }
        return (await AddManifestAsync(isPrivate: true)).Snapshot;
    }

    private async Task<string> SendFilesAsync(FileSelection selection, bool isPrivate)
    {
        using var builder = new SnapshotBuilder();
        Sent = builder.Build(selection, context.Interrupted);
        var receipt = await AddManifestAsync(isPrivate);
        var newBytes = receipt.Missing.Sum(chunk => (long)builder.LengthOf(chunk));
        if (newBytes > Manifest.ChunkBytes)
            await context.Progress.ShowAsync(new ProgressStep("Sending", ByteSize.Format(newBytes), 0), SendChunksAsync);
        else
            await SendChunksAsync(null);
        if (Sent.Files.Count > 0)
        {
            context.Note($"Sent {Shown.Count(Sent.Files.Count, "file")} ({ByteSize.Format(Sent.Files.Sum(file => file.Length))}, "
                + $"{ByteSize.Format(newBytes)} new): {Shown.Text(NameList.Format(selection.Files))}");
        }
        return receipt.Snapshot;

        async Task<long> SendChunksAsync(IProgress<ProgressStep>? progress)
        {
            var gate = new Lock();
            var done = 0L;
            var options = new ParallelOptions { MaxDegreeOfParallelism = ParallelUploads, CancellationToken = context.Interrupted };
            await Parallel.ForEachAsync(receipt.Missing, options, async (chunk, token) =>
            {
                await client.AddSnapshotChunkAsync(builder.ReadChunk(chunk), isPrivate, token);
                lock (gate)
                {
                    done += builder.LengthOf(chunk);
                    progress?.Report(new ProgressStep("Sending", ByteSize.Format(newBytes), (double)done / newBytes));
                }
            });
            return done;
        }
    }

    private Task<SnapshotReceipt> AddManifestAsync(bool isPrivate) =>
        client.AddSnapshotAsync(JsonSerializer.SerializeToUtf8Bytes(Sent, StoredJson.Options), isPrivate, context.Interrupted);

    private sealed record LocalJob(string Folder, CommandSpec Spec);
}
