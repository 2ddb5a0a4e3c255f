using Microsoft.Extensions.Configuration;
using Pipeline.Storage;

namespace Pipeline.Jobs;

/// <summary>Finds and erases people in what jobs have: rows of results; specs, plans and errors that name somebody.</summary>
internal sealed class JobSubjects(
    IObjectStore store, SubjectObjects objects, SubjectMentions mentions, JobService jobs, IConfiguration configuration) : ISubjectKeeper
{
    // Ids begin with their day, so that those of one are searched together.
    private const int Together = 8;

    private const string UsualHistory = "90d";

    private static readonly string[] s_containers = [JobFiles.Results, JobFiles.Container];
    private static readonly string[] s_documents = [".json", ".jsonl", ".txt"];

    // These specs are only reported. A filter may be what keeps the person out, and a changed file in the inbox would run again.
    private static readonly (string Container, string Folder, string What)[] s_liveSpecs =
    [
        (ScheduleStore.Container, "", "schedule"), (JobFiles.Container, "subscriptions/", "subscription"),
        (JobFiles.Container, "inbox/", "inbox file"),
    ];

    private readonly JobDocuments _documents = new(store, jobs);

    public string Place => "jobs";

    public async Task<IReadOnlyList<string>> ListAsync(CancellationToken cancellationToken) => await s_containers.ToAsyncEnumerable()
        .SelectMany(container => store.ListAsync(container, "", cancellationToken))
        .Select(file => file.Path.Split('/')[0]).Select(id => id[..Math.Min(id.Length, Together)]).Distinct().ToListAsync(cancellationToken);

    public async Task<long> FindAsync(string name, DataSubject subject, TextWriter? rows, CancellationToken cancellationToken)
    {
        var count = 0L;
        await foreach (var file in FilesAsync(name, subject, cancellationToken))
        {
            try
            {
                count += await objects.FindAsync(file, subject, rows, cancellationToken);
            }
            catch (StorageException e) when (!e.IsTransient)
            {
                // An erasure names it.
            }
        }

        return count;
    }

    public async Task<IReadOnlyList<SubjectRest>> EraseAsync(string name, DataSubject subject, CancellationToken cancellationToken)
    {
        var rest = new List<SubjectRest>();
        await foreach (var file in FilesAsync(name, subject, cancellationToken))
        {
            try
            {
                if (file.Container == JobFiles.Container && !await _documents.TryEraseAsync(file, subject, cancellationToken))
                    rest.Add(new SubjectRest($"other values in the spec of job '{file.Path.Split('/')[0]}'", "until the job is deleted"));
                // Tasks may be reading what their job keeps between its stages.
                if (file.Container == JobFiles.Results || !file.Path.EndsWith(DatasetFolders.Extension, StringComparison.Ordinal)) await objects.EraseAsync(file, subject, cancellationToken);
                else if (await objects.FindAsync(file, subject, null, cancellationToken) > 0) rest.Add(Working(file.Path.Split('/')[0]));
                if (await MentionAsync(file, subject, cancellationToken) is { } mention) rest.Add(mention);
            }
            catch (StorageException e) when (!e.IsTransient)
            {
                rest.Add(SubjectRest.Unsearched($"{file.Container}/{file.Path}", e));
            }
        }

        rest.AddRange(await ArchivesAsync(name, cancellationToken));
        return [.. rest.Distinct()];
    }

    public async Task<IReadOnlyList<SubjectRest>> OthersAsync(DataSubject subject, CancellationToken cancellationToken)
    {
        var kept = configuration[HistoryPurge.RetentionSetting] is { Length: > 0 } set ? set : UsualHistory;
        var others = new List<SubjectRest>
        {
            new("the task hub's history of running jobs, and of all jobs in a cluster or the official worker, which may quote values",
                $"until {kept} after each job ends ({HistoryPurge.RetentionSetting})"),
        };
        foreach (var (container, folder, what) in s_liveSpecs)
        {
            await foreach (var spec in store.ListAsync(container, folder, cancellationToken))
            {
                if (!IsDocument(spec) || await objects.FindAsync(spec, subject, null, cancellationToken) == 0) continue;
                others.Add(new SubjectRest($"the spec of {what} '{Path.ChangeExtension(spec.Path[folder.Length..], null)}'",
                    "until it is changed or deleted, because it is in use"));
            }
        }

        if (await store.ListAsync(JobFiles.Container, $"{JobFiles.Snapshots}/chunks/", cancellationToken).AnyAsync(cancellationToken))
            others.Add(new("local files that were sent with command jobs, which cannot be searched", "until 7 days after their last use"));
        return others;
    }

    private async Task<SubjectRest?> MentionAsync(ObjectInfo file, DataSubject subject, CancellationToken cancellationToken)
    {
        var job = file.Path.Split('/')[0];
        // The erasure may have replaced the file.
        if (!file.Path.EndsWith(DatasetFolders.Extension, StringComparison.Ordinal)
            || await store.FindAsync(file.Container, file.Path, cancellationToken) is not { } current) return null;
        IReadOnlyList<string> columns;
        try
        {
            columns = await mentions.InColumnsAsync(current, subject, cancellationToken);
        }
        catch (Exception e) when (SubjectMentions.IsUnreadable(e))
        {
            return new SubjectRest($"files of job '{job}' that could not be searched", $"until you delete it: pipeline jobs delete {job}");
        }

        if (columns.Count > 0 && file.Container == JobFiles.Results)
            return SubjectMentions.Rest(columns, $"the result of job '{job}'", $"delete the job: pipeline jobs delete {job}");
        return columns.Count > 0 || SubjectText.Names(file.Path[job.Length..], subject) ? Working(job) : null;
    }

    // What a user's program writes may have any format.
    private ValueTask<List<SubjectRest>> ArchivesAsync(string name, CancellationToken cancellationToken) => s_containers.ToAsyncEnumerable()
        .SelectMany(container => store.ListAsync(container, name, cancellationToken))
        .Where(file => Path.GetExtension(file.Path) is ".tar" or JobFiles.StreamExtension)
        .Select(file => file.Path.Split('/')[0]).Distinct()
        .Select(job => new SubjectRest(
            $"files that the program of job '{job}' wrote, which cannot be searched", $"until you delete it: pipeline jobs delete {job}"))
        .ToListAsync(cancellationToken);

    private static bool IsDocument(ObjectInfo file) => s_documents.Any(ending => file.Path.EndsWith(ending, StringComparison.Ordinal));

    private static bool IsLiveSpec(ObjectInfo file) =>
        s_liveSpecs.Any(live => file.Container == live.Container && file.Path.StartsWith(live.Folder, StringComparison.Ordinal));

    private static SubjectRest Working(string job) => new($"working files of job '{job}'", $"until it ends; if it has ended, delete it: pipeline jobs delete {job}");

    private IAsyncEnumerable<ObjectInfo> FilesAsync(string name, DataSubject subject, CancellationToken cancellationToken) => s_containers.ToAsyncEnumerable()
        .SelectMany(container => store.ListAsync(container, name, cancellationToken))
        .Where(file => file.Path.Split('/') is [var job, .., var last] && job[..Math.Min(job.Length, Together)] == name && job != subject.AskedBy && last != DataUse.PolicyFile
            && (file.Path.EndsWith(DatasetFolders.Extension, StringComparison.Ordinal) || IsDocument(file)) && !IsLiveSpec(file));
}
