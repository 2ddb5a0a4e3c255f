using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>
/// Decides whether a stream keeps a materialized view current. One over a source must be live. One over live views is live if it can be,
/// and otherwise refreshed, with a warning.
/// </summary>
internal sealed class LiveViewLowering(DatasetCatalog datasets, Lazy<IStreamStatements>? streams)
{
    private readonly StreamLowering _streams = new(datasets, streams);

    /// <summary>Plans a statement about a materialized view; null if the view is refreshed.</summary>
    /// <param name="job">Its job.</param>
    /// <param name="view">The statement.</param>
    /// <param name="notices">Takes the reason why a view over a live view is refreshed.</param>
    /// <param name="ct">Cancels the work.</param>
    public async Task<PlannedStatement?> TryPlanAsync(LoweredQuery job, ViewStatement view, List<string> notices, CancellationToken ct)
    {
        var name = job.Spec.Output!.Dataset;
        if (view.Query is { } query && StreamLowering.ReadsEvents(job, query.Text)) return await PlanAsync(job, view, ct);
        var stored = await datasets.Relations.FindAsync(name, ct);
        if (stored is StreamingView && (view.Query is null || view.Action == ViewAction.CreateIfNotExists))
            return new PlannedStatement(view.Operation) { Flush = new PlannedFlush(name) };

        var live = view.Query is null ? null : await FindLiveInputAsync(job, ct);
        if (live is null && view.Stream is not null)
            throw StreamLowering.WrongType("Only a materialized view over a source has options. Remove WITH (…).");
        if (live is null && stored is StreamingView)
            throw StreamLowering.WrongType($"The materialized view '{name}' reads a source, and the new query reads none. Drop it first.");
        if (live is null) return null;
        if (stored is StreamingView || view.Stream is not null) return await PlanOverViewsAsync(job, view, ct);

        var reason = await WhyRefreshedAsync(job, view, stored, ct);
        try
        {
            if (reason is null) return await PlanOverViewsAsync(job, view, ct);
        }
        // A refreshed view would not wait for a timeout either.
        catch (SpecException e) when (e.Faults[0].Code != ErrorCodes.NotSupported)
        {
            reason = e.Faults[0].Detail;
        }

        notices.Add($"'{name}' does not follow the live view '{live}', and changes only when it is refreshed. {reason}");
        return null;
    }

    // A view that the query reads, directly or through plain views.
    private async Task<string?> FindLiveInputAsync(LoweredQuery job, CancellationToken ct)
    {
        foreach (var name in job.Tables.Select(table => table.Dataset.Name).Where(name => name != job.Spec.Output!.Dataset))
        {
            if (await StreamingViews.FindPartAsync(datasets, name, ct) is { Stream.Kind: StreamPartKind.View }) return name;
        }

        return null;
    }

    private async Task<string?> WhyRefreshedAsync(LoweredQuery job, ViewStatement view, Relation stored, CancellationToken ct)
    {
        if (view.Timing is not null || view.PartitionBy.Count > 0 || job.Spec.Checks is not null || view.Checks.Count > 0)
            return "A live view has no schedule, freshness, checks or PARTITIONED BY.";
        if (stored.Kind is not null && await datasets.ExistsAsync(stored.Name, ct))
        {
            if (stored is not RefreshedView || view.Action != ViewAction.Replace) return "CREATE OR REPLACE makes it a live view.";
            if (await new TableSchedules(datasets).FindAsync(stored.Table!, ct) is not null) return "It has a schedule.";
        }

        if (SchemaNames.IsTemporary(stored.Name)) return "A live view cannot be temporary.";
        if (await AccessContext.FindUserAsync(ct) is { IsOperator: false }) return "A live view needs the operator role.";
        if (job.Tables.FirstOrDefault(table => table.View is not null) is { } plain)
            return $"A stream cannot read the plain view '{plain.Dataset.Name}'.";
        // Until 1.5, a table made a view a refreshed one. A script that is run again must not turn its join into a lookup.
        if (stored is RefreshedView && await FindTableAsync(job, ct) is { } lookup)
            return $"It is stored as a refreshed view, and reads the table '{lookup}'. To make it live, drop it and create it again.";
        return streams is null ? "This app does not include streams." : null;
    }

    // An input that no stream writes.
    private async Task<string?> FindTableAsync(LoweredQuery job, CancellationToken ct)
    {
        foreach (var name in job.Tables.Select(table => table.Dataset.Name).Where(name => name != job.Spec.Output!.Dataset))
        {
            if (await StreamingViews.FindPartAsync(datasets, name, ct) is null) return name;
        }

        return null;
    }

    private async Task<PlannedStatement> PlanOverViewsAsync(LoweredQuery job, ViewStatement view, CancellationToken ct)
    {
        var planned = await PlanAsync(job, view, ct);
        return planned with { Streams = planned.Streams is { } defined ? defined with { AwaitsRows = true } : null };
    }

    private Task<PlannedStatement> PlanAsync(LoweredQuery job, ViewStatement view, CancellationToken ct) => view.PartitionBy.Count == 0
        ? _streams.PlanAsync(job.Spec, view.Stream ?? new StreamPart(StreamPartKind.View), view.Query!.Text, view.Action, ct)
        : throw StreamLowering.WrongType(
            "A view over a source is partitioned by time. Write WITH (partition_by = 'day') in place of PARTITIONED BY.");
}
