using System.Text.Json;

namespace Pipeline.Jobs;

/// <summary>An activity that runners can execute. Inputs and results are JSON.</summary>
internal interface IRunnerTaskKind
{
    string Activity { get; }

    /// <summary>The task, as its job's log calls it.</summary>
    string NameOf(string input);

    /// <summary>In the app: what the task may read and write.</summary>
    Task<TaskScope> ScopeAsync(string input, CancellationToken ct);

    /// <summary>In the app: a runner's result with nothing but what the orchestration expects; null if it is invalid.</summary>
    string? Sanitize(string input, string result);

    /// <summary>On a runner: runs the activity.</summary>
    Task<TaskEnd> RunAsync(string input, CancellationToken ct);

    /// <summary>On a runner: deletes the files that ended tasks have left for the next task of their job.</summary>
    void DeleteFiles();
}

/// <inheritdoc cref="IRunnerTaskKind"/>
internal abstract class RunnerTaskKind<TInput, TResult>(string activity) : IRunnerTaskKind
    where TResult : class
{
    public string Activity => activity;

    public string NameOf(string input) => NameOf(Parse(input));

    public Task<TaskScope> ScopeAsync(string input, CancellationToken ct) => ScopeAsync(Parse(input), ct);

    public string? Sanitize(string input, string result)
    {
        try
        {
            var parsed = JsonSerializer.Deserialize<TResult>(result, StoredJson.Options);
            return parsed is not null && Sanitize(Parse(input), parsed) is { } valid ? Format(valid) : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    public async Task<TaskEnd> RunAsync(string input, CancellationToken ct)
    {
        var result = await RunAsync(Parse(input), ct);
        return ErrorOf(result) is { } error ? new(TaskOutcome.Failed, Error: error) : new(TaskOutcome.Completed, Format(result));
    }

    public virtual void DeleteFiles()
    {
    }

    protected abstract string NameOf(TInput input);

    protected abstract Task<TaskScope> ScopeAsync(TInput input, CancellationToken ct);

    protected abstract TResult? Sanitize(TInput input, TResult result);

    protected abstract Task<TResult> RunAsync(TInput input, CancellationToken ct);

    protected abstract JobError? ErrorOf(TResult result);

    private static TInput Parse(string input) => JsonSerializer.Deserialize<TInput>(input, StoredJson.Options)!;

    private static string Format(TResult result) => JsonSerializer.Serialize(result, StoredJson.Options);
}

/// <summary>All activities that runners can execute.</summary>
internal sealed class RunnerTaskKinds(IEnumerable<IRunnerTaskKind> kinds)
{
    public IRunnerTaskKind Of(string activity) => kinds.FirstOrDefault(kind => kind.Activity == activity)
        ?? throw new InvalidOperationException($"This build of Pipeline cannot run the activity '{activity}' on a runner.");

    public void DeleteFiles()
    {
        foreach (var kind in kinds)
            kind.DeleteFiles();
    }
}
