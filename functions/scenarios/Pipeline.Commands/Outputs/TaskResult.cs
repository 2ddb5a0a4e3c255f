using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>
/// The outcome of a task, or of a gang's host. An attempt stores its files under names of its own, and they count once a stored result
/// names them. So a task that runs twice has one set of outputs.
/// </summary>
/// <param name="Task">Its number.</param>
/// <param name="Key">See <see cref="CommandPlan.KeyOf"/>.</param>
/// <param name="Exit">How its last attempt ended.</param>
/// <param name="Attempts">How often it was started.</param>
/// <param name="Seconds">How long the last attempt took.</param>
internal sealed record TaskResult(int Task, string Key, ProgramExit Exit, int Attempts, double Seconds)
{
    /// <summary>What its last attempt has used.</summary>
    public ResourceUsage? Usage { get; init; }

    /// <summary>The number of its artifacts.</summary>
    public int Files { get; init; }

    /// <summary>The tar file with them, and their folder in it: <c>NAME.tar/FOLDER</c>.</summary>
    public string? Archive { get; init; }

    /// <summary>Its files for the dataset or the model.</summary>
    public IReadOnlyList<StagedFile> Staged { get; init; } = [];

    /// <summary>An archive of all that it has written, in case its model is rejected. The commit deletes it.</summary>
    public string? Fallback { get; init; }

    /// <summary>The globs of the spec for which it has written nothing.</summary>
    public IReadOnlyList<string> Missing { get; init; } = [];

    /// <summary>The first of the files that it has written and that were not stored.</summary>
    public IReadOnlyList<string> LeftBehind { get; init; } = [];

    public int LeftBehindCount { get; init; }

    public ReadSet? Reads { get; init; }

    /// <inheritdoc cref="CommandPlan.ProgramVersion"/>
    public string? ProgramVersion { get; init; }

    /// <summary>Whether its standard input was redirected.</summary>
    public bool HadInput { get; init; }

    /// <inheritdoc cref="ProgramStreams.LacksInput"/>
    public bool LackedInput { get; init; }

    /// <summary>Whether an earlier job has run it.</summary>
    public bool IsReused { get; init; }

    /// <summary>Reads the results in a folder, one for each task, in their order.</summary>
    public static async Task<List<TaskResult>> ReadAllAsync(IObjectStore store, string folder, CancellationToken ct)
    {
        var blobs = await store.ListSortedAsync(JobFiles.Container, folder, ct).ToListAsync(ct);
        var lists = new List<TaskResult>?[blobs.Count];
        await Parallel.ForAsync(0, blobs.Count, CommandFiles.Concurrently(ct),
            async (i, token) => lists[i] = await store.FindAsync<List<TaskResult>>(blobs[i].Path, token));
        // An orchestrator's turn that was lost may have started other ranges than the one that replaced it.
        return [.. lists.SelectMany(list => list ?? []).GroupBy(result => result.Task)
            .Select(same => same.FirstOrDefault(result => result.Exit.Error is null) ?? same.First()).OrderBy(result => result.Task)];
    }
}

/// <summary>An output file that waits for the commit.</summary>
/// <param name="Path">Its path in the working folder.</param>
/// <param name="Name">Its name in <see cref="CommandFiles.Staged"/>.</param>
internal sealed record StagedFile(string Path, string Name)
{
    /// <summary>Whether it is known to have no rows.</summary>
    public bool IsEmpty { get; init; }
}
