using Pipeline.Embedded.Cli.Commands;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Embedded.Cli.Uploads;
using Pipeline.Jobs;

namespace Pipeline.Embedded.Cli;

/// <summary>Runs queries: at once where they read little, and else as a job whose progress is shown.</summary>
internal static class QueryRunner
{
    /// <summary>Does everything from the query to its rows.</summary>
    /// <inheritdoc cref="RunAsync(CliContext, AppConnection, SpecFile, ResultOutput.Target)"/>
    public static async Task RunAsync(CliContext context, SpecFile spec, ResultOutput.Target target)
    {
        if (spec.Script is not null)
        {
            await ScriptSession.RunAsync(context, spec, target);
            return;
        }

        await using var app = context.ConnectToData();
        await RunAsync(context, app, spec, target);
    }

    /// <summary>The same over a connection that there is.</summary>
    /// <param name="context">The command.</param>
    /// <param name="app">The connection.</param>
    /// <param name="spec">The spec that the query makes.</param>
    /// <param name="target">Where the rows go.</param>
    public static async Task RunAsync(CliContext context, AppConnection app, SpecFile spec, ResultOutput.Target target)
    {
        if (spec.IsExplained)
        {
            await PlanCommand.ExplainAsync(context, spec);
            return;
        }

        if (spec.IsLive)
        {
            await new LiveRows(context, target).ShowAsync(spec.Document);
            return;
        }

        await NearbyData.UploadMissingAsync(context, app.Client, spec);
        await QueryCopies.ExpireAsync(context, app.Client);
        var rows = new QueryRows(app.Client, spec.Json);
        var isDone = await target.WriteAsync(rows);
        JobText.Warn(context, rows.Warnings);
        if (rows.IsCached) context.Note("These rows are from the cache: the tables have not changed since you last ran the query.");
        if (isDone) return;
        if (rows.Job is { Id.Length: > 0 } job)
            await JobRunner.FinishAsync(context, app, job.Id, target);
        else if (app.InProcess)
            await JobRunner.FinishAsync(context, app, (await app.Client.SubmitAsync(spec.Json, CancellationToken.None)).Id, target);
        else
            await JobRunner.RunAsync(context, spec with { Updates = DataUpdates.None }, target, volunteers: null); // Its data is uploaded.
    }

    /// <summary>Rows that the app finds while it is asked.</summary>
    private sealed class QueryRows(PipelineClient client, ReadOnlyMemory<byte> query) : ResultOutput.IRows
    {
        /// <summary>The job that finds them instead.</summary>
        public JobAccepted? Job { get; private set; }

        public bool IsCached { get; private set; }

        /// <summary>What was guessed, skipped or changed in the files that the query read.</summary>
        public List<string> Warnings { get; } = [];

        public async Task<JobResult?> ReadAsync(int top, string? continuationToken, CancellationToken cancellationToken)
        {
            (var rows, Job) = await client.QueryAsync(query, top, cancellationToken);
            IsCached = rows?.Cached == true;
            Warnings.AddRange(rows?.Warnings ?? []);
            return rows;
        }

        public async Task<bool> SaveAsync(ResultFormat format, int? top, Stream target, CancellationToken cancellationToken)
        {
            Job = await client.SaveQueryAsync(query, format, target, forExcel: false, top, Warnings.Add, cancellationToken);
            return Job is null;
        }
    }
}
