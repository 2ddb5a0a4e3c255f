using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Microsoft.DurableTask.Client;

namespace Pipeline.Jobs;

/// <summary>
/// Starts backfills. A backfill is a workflow whose id is derived from the spec and the range, so the same request starts it once. Runs
/// that an earlier backfill of the same spec has completed are reused.
/// </summary>
internal sealed partial class Backfills(JobService jobs)
{
    /// <summary>Starts a backfill, or finds the one that is running or has completed.</summary>
    /// <returns>The id of its workflow.</returns>
    /// <exception cref="SpecException">The spec or the range is not valid.</exception>
    /// <exception cref="ConflictException">Another backfill of the spec is running for some of the dates, or its schedule has
    /// added their rows.</exception>
    public async Task<string> StartAsync(DurableTaskClient client, ReadOnlyMemory<byte> json, BackfillRange range, CancellationToken ct)
    {
        var spec = jobs.Parse(json);
        var name = new string([.. (spec.Id ?? spec.Name).Where(char.IsAsciiLetterOrDigit).Take(12)]);
        var prefix = $"{(name.Length > 0 ? name : "backfill")}-{Fingerprint.Of(JsonSerializer.Serialize(spec.Document))[..8]}-";
        var stem = FormattableString.Invariant($"{prefix}{range.From:yyMMdd}-{range.To:yyMMdd}");
        var earlier = await client.GetAllInstancesAsync(new OrchestrationQuery(InstanceIdPrefix: prefix, PageSize: 1000))
            .Where(job => job.Name == WorkflowOrchestrator.Name)
            .Where(job => !job.InstanceId.Contains(WorkflowFiles.Separator, StringComparison.Ordinal))
            .OrderBy(job => job.CreatedAt).ToListAsync(ct);
        if (earlier.FindLast(job => job.InstanceId.StartsWith(stem, StringComparison.Ordinal)) is { } same
            && (!same.IsCompleted || (same.RuntimeStatus == OrchestrationRuntimeStatus.Completed && !range.Rerun)))
            return same.InstanceId;

        var id = Enumerable.Range(1, earlier.Count + 1).Select(n => n == 1 ? stem : $"{stem}-{n}")
            .First(free => !earlier.Exists(job => job.InstanceId == free));
        var workflow = Workflow(spec, range);
        try
        {
            var runs = WorkflowSpec.Read(jobs.Parse(workflow), []).Steps.Select(run => run.Name).ToHashSet();
            if (!range.Rerun && spec.Schedule is not null && AddsRows(spec.Document))
                await EnsureWereNotScheduledAsync(client, spec.Id ?? spec.Name, runs, ct);
            var resumed = new Resumption([], []);
            foreach (var other in earlier)
            {
                // The latest backfill of a date decides: a rerun that failed has to be continued.
                var found = new Resumption([], []);
                var shared = (await jobs.Workflows.CollectAsync(client, other.InstanceId, found, ct)).FindAll(runs.Contains);
                if (!other.IsCompleted && shared.Count > 0)
                    throw new ConflictException(
                        $"Backfill '{other.InstanceId}' is running and includes {shared[0]}. Wait for it, or cancel it.");
                foreach (var run in range.Rerun ? [] : shared)
                {
                    Take(found.Completed, resumed.Completed, run);
                    Take(found.Nested, resumed.Nested, run);
                }
            }
            await SubmitAsync(client, workflow, id, resumed, ct);
            return id;
        }
        catch (SpecException e)
        {
            // The sender wrote only the inner spec.
            throw new SpecException([.. e.Faults.Select(fault => fault with
            {
                Pointer = fault.Pointer.StartsWith(BackfillSpec.Pointer, StringComparison.Ordinal)
                    ? fault.Pointer[BackfillSpec.Pointer.Length..] : "",
            })], e.Type);
        }
    }

    /// <summary>Restarts a backfill as if it was requested again, so that later requests find the new one.</summary>
    /// <returns>The id of its workflow; null if the job was not started as a backfill.</returns>
    public async Task<string?> RestartAsync(DurableTaskClient client, JobView job, ReadOnlyMemory<byte> json, CancellationToken ct)
    {
        if (job.Kind != WorkflowSpec.Kind || !DerivedId().IsMatch(job.Id) || jobs.Parse(json) is not { } spec
            || !spec.Document.TryGetProperty("backfill", out var backfill) || backfill.ValueKind != JsonValueKind.Object)
            return null;
        var (from, to) = (backfill.GetProperty("from").Deserialize<DateOnly>(), backfill.GetProperty("to").Deserialize<DateOnly>());
        var range = new BackfillRange(from, to, WorkflowSpec.Read(spec, []).ParallelSteps, Rerun: job.Status == JobStatus.Completed);
        return await StartAsync(client, JsonSerializer.SerializeToUtf8Bytes(backfill.GetProperty("job")), range, ct);
    }

    // The job of a scheduled run has the schedule's name and the time, by which a backfill names its step.
    private static async Task EnsureWereNotScheduledAsync(
        DurableTaskClient client, string schedule, HashSet<string> runs, CancellationToken ct)
    {
        if (runs.Count == 0) return;
        var (first, last) = (runs.Min(StringComparer.Ordinal)!, runs.Max(StringComparer.Ordinal)!);
        var prefix = $"{schedule}-{first[..first.AsSpan().CommonPrefixLength(last)]}";
        var scheduled = await client.GetAllInstancesAsync(new OrchestrationQuery(InstanceIdPrefix: prefix, PageSize: 1000))
            .Where(job => !job.IsCompleted || job.RuntimeStatus == OrchestrationRuntimeStatus.Completed)
            .Select(job => job.InstanceId[(schedule.Length + 1)..]).Where(runs.Contains).Order(StringComparer.Ordinal).ToListAsync(ct);
        if (scheduled.Count == 0) return;
        throw new ConflictException($"The schedule '{schedule}' has run {scheduled.Count} of these times, from {scheduled[0]} to "
            + $"{scheduled[^1]}, and the job would add their rows again. Choose other dates, or delete those rows and use --rerun.");
    }

    /// <summary>Whether a spec appends or inserts, also in the steps of a workflow.</summary>
    internal static bool AddsRows(JsonElement spec)
    {
        Nesting.EnsureStack();
        return spec.ValueKind == JsonValueKind.Object && spec.EnumerateObject().Any(field => field.Name switch
        {
            "mode" => field.Value.ValueKind == JsonValueKind.String && field.Value.ValueEquals("append"),
            "query" => Insert().IsMatch(
                field.Value.ValueKind == JsonValueKind.Array ? string.Join('\n', field.Value.EnumerateArray()) : field.Value.ToString()),
            _ => AddsRows(field.Value),
        });
    }

    private async Task SubmitAsync(DurableTaskClient client, byte[] workflow, string id, Resumption resumed, CancellationToken ct)
    {
        try
        {
            await jobs.SubmitAsync(client, workflow, id, null, resumed, ct);
        }
        catch (Exception e) when (e is not (SpecException or OperationCanceledException))
        {
            // The same request may have come twice at once.
            if (await jobs.FindAsync(client, id, ct) is null)
                throw;
        }
    }

    private static void Take<T>(Dictionary<string, T> from, Dictionary<string, T> into, string run)
    {
        into.Remove(run);
        if (from.TryGetValue(run, out var value))
            into[run] = value;
    }

    private static byte[] Workflow(JobSpec spec, BackfillRange range) => JsonSerializer.SerializeToUtf8Bytes(new JsonObject
    {
        ["kind"] = WorkflowSpec.Kind,
        ["name"] = $"backfill of {string.Concat(spec.Name.EnumerateRunes().Take(80))}",
        ["parallelSteps"] = range.Parallel,
        ["backfill"] = new JsonObject
        {
            ["from"] = JsonSerializer.SerializeToNode(range.From),
            ["to"] = JsonSerializer.SerializeToNode(range.To),
            ["job"] = JsonObject.Create(spec.Document),
        },
    }, StoredJson.Options);

    [GeneratedRegex(@"^[A-Za-z0-9]+-[0-9a-f]{8}-\d{6}-\d{6}(-\d+)?\z")]
    private static partial Regex DerivedId();

    [GeneratedRegex(@"\binsert\s+into\b", RegexOptions.IgnoreCase)]
    private static partial Regex Insert();
}

/// <summary>What to backfill.</summary>
/// <param name="From">The first date.</param>
/// <param name="To">The last date, inclusive.</param>
/// <param name="Parallel">The max number of runs at once. With 1, they run in order, and a failure stops the rest.</param>
/// <param name="Rerun">Whether dates that were backfilled before run again.</param>
internal sealed record BackfillRange(DateOnly From, DateOnly To, int Parallel, bool Rerun);
