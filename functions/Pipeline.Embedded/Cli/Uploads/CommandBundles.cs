using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Client;
using Pipeline.Commands;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cli.Uploads;

/// <summary>Uploads the local files that command jobs name, as <see cref="Bundle"/>s.</summary>
internal static class CommandBundles
{
    /// <returns>The spec, with the bundles in each command job that names none.</returns>
    public static async Task<SpecFile> UploadAsync(CliContext context, PipelineClient client, SpecFile spec)
    {
        try
        {
            var jobs = spec.Steps.Prepend(spec).Where(job => job.Kind == CommandSpec.Kind && !job.Document.TryGetProperty("bundles", out _))
                .SelectMany(job => Read(job).Select(command => (job.Folder, Spec: command))).ToList();
            // Apart, so that an edit of the program does not store its inputs again.
            var shared = Find(jobs.SelectMany(job => job.Spec.SharedFiles.Select(glob => (job.Folder, glob))));
            var inputs = Find(jobs.Where(job => job.Spec.Each.File is not null).Select(job => (job.Folder, job.Spec.Each.File!)));
            if (shared.Concat(inputs).Select(file => file.Folder).Distinct().ToList() is not [var folder, .. var others])
                return spec;
            if (others.Count > 0)
            {
                throw new CliException(CliFault.InvalidInput(
                    $"Command steps take files from both {folder} and {others[0]}.", "Move their specs into one folder."));
            }
            var bundles = new List<string>();
            foreach (var files in new[] { shared, inputs }.Where(files => files.Count > 0))
                bundles.Add(await UploadAsync(context, client, folder, files.Select(file => file.Path)));
            var document = JsonObject.Create(SpecJson.Parse(spec.Json))!;
            foreach (var job in JobNode.AllIn(document).Select(job => job.Json).Prepend(document))
            {
                if (JobNode.TextOf(job["kind"]) == CommandSpec.Kind)
                    job["bundles"] ??= JsonSerializer.SerializeToNode(bundles);
            }
            var json = JsonSerializer.SerializeToUtf8Bytes(document, StoredJson.Options);
            return spec with { Json = json, Document = SpecJson.Parse(json) };
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            throw new CliException(CliFault.InvalidInput($"Cannot read the job's files: {e.Message}"), e);
        }
    }

    // The app reports the errors.
    private static CommandSpec[] Read(SpecFile job)
    {
        try
        {
            return [CommandSpecReader.Read(Jobs.JobSpec.Parse(job.Json, null))];
        }
        catch (SpecException)
        {
            return [];
        }
    }

    private static List<(string Folder, string Path)> Find(IEnumerable<(string Folder, string Glob)> globs) =>
    [
        .. globs.Distinct().SelectMany(glob => new FileGlob(glob.Glob).Find(glob.Folder).Select(path => (glob.Folder, Path: path)))
            .Distinct().OrderBy(file => file.Path, StringComparer.Ordinal),
    ];

    private static async Task<string> UploadAsync(CliContext context, PipelineClient client, string folder, IEnumerable<string> paths)
    {
        using var scratch = TaskFolder.Create();
        var file = scratch.File("bundle");
        var name = await Bundle.WriteAsync(folder, paths, file, context.Interrupted);
        // An equal bundle stays as it is, as running jobs read that version.
        var uploader = new DatasetUploader(client) { Overwrites = _ => DatasetUpload.Nothing };
        return await uploader.UploadFileAsync(
            new LocalDataset(folder, [new(file, name, new FileInfo(file).Length)]), CommandSpec.BundleFolder, context);
    }
}
