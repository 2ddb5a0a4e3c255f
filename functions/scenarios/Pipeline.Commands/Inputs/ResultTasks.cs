using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>Shares the files of a batch job's result among tasks, for <c>each.result</c>.</summary>
internal sealed class ResultTasks(IObjectStore store)
{
    private const string Pointer = "/each/result";
    private const long TaskBytes = 128 << 20;

    /// <exception cref="SpecException">The job has no such result.</exception>
    public async Task<(DistributedResult Result, List<CommandTask> Tasks)> ListAsync(string job, CancellationToken ct)
    {
        var result = await DistributedResult.FindAsync(store, job, ct)
            ?? throw new SpecException(Pointer, $"There is no completed batch job '{job}' with 'distribute'. Run it first.");
        var files = await store.ListSortedAsync(JobFiles.Results, result.Folder, ct)
            .IntersectBy(result.Files.ToAsyncEnumerable(), file => file.Path).ToListAsync(ct);
        if (files.Count < result.Files.Count)
            throw new SpecException(Pointer, $"The result of job '{job}' has been deleted. Run it again.");

        // A program may take a second to start, so there are few tasks, in full waves.
        var tasks = LoadBalancer.CountTasks(files.Count, files.Sum(file => file.Length), TaskBytes, result.Tasks);
        var shares = LoadBalancer.Assign(files, tasks, file => file.Length);
        return (result, shares.ConvertAll(share => new CommandTask("", new Dictionary<string, string>(), share.ConvertAll(AsInput))));
    }

    private static InputFile AsInput(ObjectInfo file) => InputFile.Of($"result/{Path.GetFileName(file.Path)}", file);
}
