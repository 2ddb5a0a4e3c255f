using Pipeline.Storage;
using Pipeline.Uploads;

namespace Pipeline.Embedded.Cli.Uploads;

/// <summary>Brings along the data that lies near a spec, so that a sample runs in an app that has never seen it.</summary>
internal static class NearbyData
{
    /// <summary>Uploads the datasets that the spec names, that the app lacks, and that are in a <c>data</c> folder beside the spec or above it; and the
    /// files there that it names.</summary>
    public static async Task UploadMissingAsync(CliContext context, PipelineClient client, SpecFile spec)
    {
        foreach (var step in WorkflowFile.WithDistinctInputs(spec.Steps))
            await UploadMissingAsync(context, client, step);
        foreach (var path in spec.Files())
        {
            if (LocalDataset.FindFile(path, spec.Folder, context.Environment.WorkingFolder) is { } file)
                await new DatasetUploader(client).UploadFileAsync(file, path[..path.IndexOf('/')], context);
        }
        await UploadModuleFilesAsync(context, client, spec);
        var wanted = spec.Datasets();
        if (wanted.Count == 0)
            return;
        var present = (await client.ListDatasetsAsync(context.Interrupted)).Where(d => d.Files > 0).ToDictionary(d => d.Name, StringComparer.Ordinal);
        QueryCopies.Use(context, spec, present.ContainsKey);
        foreach (var name in wanted)
        {
            // What is nowhere to be found, the app reports together with all else that is wrong with the spec.
            if ((spec.LocalTables.FirstOrDefault(t => t.Dataset == name).Local ?? LocalDataset.Find(name, spec.Folder, context.Environment.WorkingFolder)) is not { } local)
                continue;
            if (local.IsGlob)
            {
                await SyncAsync(context, client, spec.Text, local, present.GetValueOrDefault(name), name);
                continue;
            }
            // What is said of a file now was not said when it was uploaded.
            if (spec.Text != TextOptions.None || present.GetValueOrDefault(name) is not { } there || (!there.Closed && WasCutShort(there, local)))
                await new DatasetUploader(client, spec.Text).UploadAsync(local, name, context);
            else if (there.Closed && await ChangedAsync(client, name, local, context.Interrupted) is { Files.Count: > 0 } changed)
                await new DatasetUploader(client, spec.Text).UploadAsync(changed, name, context);
        }
    }

    private static async Task UploadModuleFilesAsync(CliContext context, PipelineClient client, SpecFile spec)
    {
        var here = context.Environment.WorkingFolder;
        foreach (var path in spec.ModulePaths("files").Where(path => path.Contains('/', StringComparison.Ordinal)))
        {
            if (LocalDataset.FindFile(path, spec.Folder, here) is { } file)
                await new DatasetUploader(client).UploadFileAsync(file, path.Split('/')[0], context);
        }
        foreach (var path in spec.ModulePaths("folder").Select(path => path.TrimEnd('/')))
        {
            if (LocalDataset.FindFiles(path, spec.Folder, here) is not { } folder)
                continue;
            if (folder.Others.Count > 0)
                context.Note(
                    $"Skipped {LocalDataset.Named(folder.Others)} in {folder.Source}. To pass a file as it is, end its name in .dat.");
            if (folder.Files.Count > 0)
                await new DatasetUploader(client).UploadFileAsync(folder, path.Split('/')[0], context);
        }
    }

    // The dataset of a glob has exactly the files that match now. New ones are added; after any other change, all are replaced.
    private static async Task SyncAsync(
        CliContext context, PipelineClient client, TextOptions text, LocalDataset local, DatasetView? there, string name)
    {
        if (local.Others.Count > 0)
            context.Note($"Skipped files of {local.Source} that are not tables: {LocalDataset.Named(local.Others)}.");
        var stored = there is { Closed: true } && text == TextOptions.None ? await StoredAsync(client, name, context.Interrupted) : [];
        var changed = local.Files.Where(file => IsChanged(file, stored)).ToList();
        if (stored.Count == 0 || local.Files.Count - changed.Count < stored.Count)
        {
            await new DatasetUploader(client, text).UploadAsync(local, name, context, replace: true);
        }
        else if (changed.Count > 0)
        {
            var dataset = await client.GetDatasetAsync(name, context.Interrupted);
            var columns = dataset.Columns!.Select(column => column.Name).Except(dataset.PartitionColumns).ToList();
            await new DatasetUploader(client) { EarlierColumns = columns }.UploadAsync(local with { Files = changed }, name, context);
        }
    }

    // An upload that died halfway would give a job a part of its data and nobody would notice. Files that somebody put there by
    // hand are not closed either, but then they are not fewer.
    private static bool WasCutShort(DatasetView there, LocalDataset local) => there.Files <= local.Files.Count && there.Bytes < local.Bytes;

    // What was written since it was uploaded. A dataset that has none of the folder's files came from somewhere else.
    private static async Task<LocalDataset> ChangedAsync(PipelineClient client, string name, LocalDataset local, CancellationToken cancellationToken)
    {
        var there = await StoredAsync(client, name, cancellationToken);
        if (!local.Files.Any(f => there.ContainsKey(f.StoredPath)))
            return local with { Files = [] };
        var changed = local.Files.Where(f => !f.IsLog && IsChanged(f, there)).ToList();
        return local with { Files = changed.Count == 0 || !local.Files.Any(f => f.IsLog) ? changed : local.Files };
    }

    private static async Task<Dictionary<string, DatasetFileSource>> StoredAsync(
        PipelineClient client, string name, CancellationToken ct) =>
        (await client.GetDatasetFilesAsync(name, ct))
            .SelectMany(f => f.Sources ?? [new DatasetFileSource(f.Path, f.Bytes, f.ModifiedAt)]).DistinctBy(f => f.Path)
            .ToDictionary(f => f.Path, StringComparer.Ordinal);

    private static bool IsChanged(LocalDataset.DataFile file, Dictionary<string, DatasetFileSource> stored) =>
        !stored.TryGetValue(file.StoredPath, out var known)
        || (!TableFile.Is(file.Path) && known.Bytes != file.Length)
        || known.ModifiedAt.AddMilliseconds(1) <= File.GetLastWriteTimeUtc(file.FullPath);
}
