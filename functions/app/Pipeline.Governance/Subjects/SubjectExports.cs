using System.IO.Compression;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>Finds and erases what was exported of people before: an archive goes as a whole.</summary>
internal sealed class SubjectExports(IObjectStore store) : ISubjectKeeper
{
    public string Place => "exports";

    public async Task<IReadOnlyList<string>> ListAsync(CancellationToken cancellationToken) => await store.ListAsync(JobFiles.Results, "", cancellationToken)
        .Select(file => (file.Path, Job: file.Path.Split('/')[0])).Where(file => file.Path == SubjectWork.Archive(file.Job)).Select(file => file.Job).ToListAsync(cancellationToken);

    public async Task<long> FindAsync(string name, DataSubject subject, TextWriter? rows, CancellationToken cancellationToken)
    {
        // A copy of a copy helps nobody.
        if (rows is not null || name == subject.AskedBy || await store.FindAsync(JobFiles.Results, SubjectWork.Archive(name), cancellationToken) is null) return 0;
        using var folder = TaskFolder.Create();
        var local = folder.File("export.zip");
        await using (var from = await store.OpenReadAsync(JobFiles.Results, SubjectWork.Archive(name), cancellationToken))
        await using (var to = File.Create(local))
            await from.CopyToAsync(to, cancellationToken);
        await using var archive = new ZipArchive(PortableFile.OpenRead(local));
        foreach (var entry in archive.Entries)
        {
            using var lines = new StreamReader(await entry.OpenAsync(cancellationToken));
            while (await lines.ReadLineAsync(cancellationToken) is { } line)
            {
                if (SubjectObjects.Names(JsonSerializer.SerializeToElement(JsonNode.Parse(line)), subject)) return 1;
            }
        }

        return 0;
    }

    public async Task<IReadOnlyList<SubjectRest>> EraseAsync(string name, DataSubject subject, CancellationToken cancellationToken)
    {
        if (await FindAsync(name, subject, null, cancellationToken) > 0) await store.DeleteAsync(JobFiles.Results, SubjectWork.Archive(name), cancellationToken);
        return [];
    }
}
