using System.Text.Json;
using Microsoft.Azure.Functions.Worker;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>The tasks of a job that puts totals together.</summary>
public sealed class TotalsActivities(IObjectStore store, JobSpecs specs, JobPlans plans, RegionApps apps, TimeProvider time)
{
    /// <summary>Reads the spec.</summary>
    [Function(nameof(PlanTotals))]
    public async Task<TotalsPlan> PlanTotals([ActivityTrigger] JobRun run, CancellationToken cancellationToken)
    {
        await JobCancellation.ForgetAsync(store, run.JobId, run.StartedAt, cancellationToken);
        return await JobTask.GuardAsync(store, time, run.JobId, "plan", async token => TotalsJobKind.Read(await specs.ReadAsync(run.JobId, token), apps.Regions), JobFaults.Describe, error => new TotalsPlan("", [], false, error), cancellationToken);
    }

    /// <summary>Asks a region. The first answer is kept; asked again, a region gives the same one.</summary>
    [Function(nameof(AskRegion))]
    public Task<RegionReport> AskRegion([ActivityTrigger] RegionQuestion question, CancellationToken cancellationToken) => JobTask.GuardAsync(
        store, time, question.Run.JobId, $"ask {question.Region}", async token =>
        {
            var reply = await apps.AskAsync(question.Region, question.Release, token);
            if (reply.Answer is { } answer)
                await plans.WriteAsync(question.Run, answer with { Region = question.Region }, token, question.Region);
            return new RegionReport(question.Region, reply.State, reply.Reason);
        }, JobFaults.Describe, error => new RegionReport(question.Region, RegionState.Refused, "", error), cancellationToken);

    /// <summary>Puts the answers together, as the job's result.</summary>
    [Function(nameof(MergeTotals))]
    public Task<TotalsOutcome> MergeTotals([ActivityTrigger] TotalsMerge merge, CancellationToken cancellationToken) => JobTask.GuardAsync(
        store, time, merge.Run.JobId, "merge", token => MergeAsync(merge, token), JobFaults.Describe, error => new TotalsOutcome([], "", 0, 0, error), cancellationToken);

    private async Task<TotalsOutcome> MergeAsync(TotalsMerge merge, CancellationToken cancellationToken)
    {
        var answers = new List<ReleaseAnswer>();
        foreach (var region in merge.Regions)
            answers.Add(await plans.ReadAsync<ReleaseAnswer>(merge.Run, cancellationToken, region));
        var totals = new TotalsMerger(answers);
        using var folder = TaskFolder.Create();
        var (lines, parquet) = (folder.File("totals.jsonl"), folder.File("totals.parquet"));
        var columns = totals.Columns;
        await using (var file = File.Create(lines))
        {
            foreach (var row in totals.Rows())
            {
                JsonSerializer.Serialize(file, row.Index().ToDictionary(value => $"c{value.Index}", value => value.Item));
                file.WriteByte((byte)'\n');
            }
        }
        using var session = DuckDbSession.Open(new DuckDbSessionOptions { TempDirectory = folder.Path });
        var types = SqlText.Struct(columns.Select((column, index) => ($"c{index}", column.Type)));
        var rows = await session.WriteResultAsync($"SELECT * FROM read_json({SqlText.File(lines)}, format = 'newline_delimited', columns = {types})", columns, parquet, "zstd", [], cancellationToken);
        await using var content = PortableFile.OpenRead(parquet);
        var path = $"{JobFiles.Result(merge.Run.JobId)}{merge.Run.Run}/part-00000.parquet";
        var written = await store.WriteAsync(JobFiles.Results, path, content, WriteCondition.None, cancellationToken);
        return new TotalsOutcome([.. columns.Select(c => new ResultColumn(c.Name, c.Type))], path, rows, written.Length);
    }
}

/// <summary>Asks a region for the totals of a release.</summary>
/// <param name="Run">The run that asks.</param>
/// <param name="Region">The region.</param>
/// <param name="Release">The release.</param>
public sealed record RegionQuestion(JobRun Run, string Region, string Release);

/// <summary>How a region stands to the question. Its totals are kept with the job.</summary>
/// <param name="Region">The region.</param>
/// <param name="State">How it stands.</param>
/// <param name="Reason">Why there are no totals.</param>
/// <param name="Error">Why the task failed.</param>
public sealed record RegionReport(string Region, RegionState State, string Reason, JobError? Error = null);

/// <summary>Has the answers of regions put together.</summary>
/// <param name="Run">The run that asked.</param>
/// <param name="Regions">The regions that answered.</param>
public sealed record TotalsMerge(JobRun Run, IReadOnlyList<string> Regions);

/// <summary>The result.</summary>
/// <param name="Columns">Its columns.</param>
/// <param name="File">Its file.</param>
/// <param name="Rows">How many rows it has.</param>
/// <param name="Bytes">How many bytes.</param>
/// <param name="Error">Why there is none.</param>
public sealed record TotalsOutcome(IReadOnlyList<ResultColumn> Columns, string File, long Rows, long Bytes, JobError? Error = null);
