using System.Globalization;
using Pipeline.Jobs;

namespace Pipeline.Embedded.Cli.Rendering;

/// <summary>Jobs in each of the formats.</summary>
internal static class JobText
{
    /// <summary>Shows the warnings of a job, a query or an upload.</summary>
    public static void Warn(CliContext context, IReadOnlyList<string>? warnings)
    {
        foreach (var warning in warnings ?? []) context.Note(Shown.Text(warning));
    }

    /// <summary>Writes a job as the answer.</summary>
    public static void Answer(CliContext context, JobView job) => context.Answer(job, CliJson.Readable.JobView, (writer, one) => WriteCsv(writer, [one]), one =>
    {
        foreach (var line in Lines(one, context.Time.LocalTimeZone))
            context.Out.WriteLine(line);
        if (one.Tasks is not { } tasks)
            return;
        context.Out.WriteLine("");
        context.Out.Write(Stages(tasks).Render(context.Out.Width, out _));
        if (tasks.Slowest.Count > 1)
            context.Out.Write(Slowest(tasks).Render(context.Out.Width, out _));
    });

    /// <summary>A list of jobs for a person.</summary>
    public static TextTable Table(IReadOnlyList<JobView> jobs, TimeZoneInfo zone) => TextTable.Of(
        [new("id"), new("kind"), new("name"), new("status"), new("created"), new("took", true), new("tasks", true), new("rows", true)],
        jobs,
        j =>
        [
            j.Id,
            j.Kind,
            j.Name,
            j.Status.ToString(),
            Shown.Moment(j.CreatedAt, zone),
            IsOver(j) ? Shown.Duration(j.UpdatedAt - j.CreatedAt) : "",
            j.Progress is { TasksTotal: > 0 } p ? string.Create(CultureInfo.InvariantCulture, $"{p.TasksDone} of {p.TasksTotal}") : "",
            RowCount(j.Output?.Summary, j.Output?.Rows, j.Output?.RowsAffected),
        ]).WithOptional(4, "owner", [.. jobs.Select(job => job.Owner)]);

    /// <summary>Jobs as CSV, with a header; times are UTC.</summary>
    public static void WriteCsv(TextWriter writer, IEnumerable<JobView> jobs) => CsvText.Write(
        writer,
        ["id", "kind", "name", "status", "createdAt", "updatedAt", "stage", "tasksDone", "tasksTotal", "rowsRead", "bytesRead", "rows", "bytes", "error"],
        jobs,
        j =>
        [
            j.Id,
            j.Kind,
            j.Name,
            j.Status.ToString(),
            Utc(j.CreatedAt),
            Utc(j.UpdatedAt),
            j.Progress?.Stage,
            CsvText.Number(j.Progress?.TasksDone),
            CsvText.Number(j.Progress?.TasksTotal),
            CsvText.Number(j.Progress?.RowsRead),
            CsvText.Number(j.Progress?.BytesRead),
            CsvText.Number(j.Output?.Rows),
            CsvText.Number(j.Output?.Bytes),
            j.Error?.Message,
        ]);

    private static TextTable Stages(JobTasks tasks)
    {
        var spilled = tasks.Stages.Any(s => s.Figures is { BytesSpilled: > 0 });
        return TextTable.Of(
            [new("stage"), new("tasks", true), new("rows in", true), new("rows out", true), new("read", true), new("written", true), .. spilled ? [new("spilled", true)] : Array.Empty<TextTable.Column>(), new("time", true), new("slowest", true)],
            tasks.Stages,
            s =>
            [
                s.Name,
                s.TasksDone == s.TasksTotal ? Shown.Number(s.TasksTotal) : string.Create(CultureInfo.InvariantCulture, $"{s.TasksDone} of {s.TasksTotal}"),
                .. s.Figures is not { } did ? Enumerable.Repeat("", spilled ? 7 : 6) :
                [
                    Shown.Number(did.RowsRead),
                    Shown.Number(did.RowsWritten),
                    ByteSize.Format(did.BytesRead),
                    ByteSize.Format(did.BytesWritten),
                    .. spilled ? [ByteSize.Format(did.BytesSpilled)] : Array.Empty<string>(),
                    Time(did.Milliseconds),
                    Time(did.SlowestMilliseconds),
                ],
            ]);
    }

    private static TextTable Slowest(JobTasks tasks) => TextTable.Of(
        [new("slowest tasks"), new("time", true), new("read", true), new("reason")],
        tasks.Slowest,
        t => [t.Task, Time(t.Milliseconds), ByteSize.Format(t.BytesRead), t.Reason ?? ""]);

    private static string Time(long milliseconds) => Shown.Duration(TimeSpan.FromMilliseconds(milliseconds));

    // A fact a line.
    private static IEnumerable<string> Lines(JobView job, TimeZoneInfo zone)
    {
        yield return $"id        {Shown.Text(job.Id)}";
        yield return $"kind      {Shown.Text(job.Kind)}";
        yield return $"name      {Shown.Text(job.Name)}";
        yield return $"status    {job.Status}";
        if (job.Owner is { } owner)
            yield return $"owner     {Shown.Text(owner)}";
        yield return $"created   {Shown.Moment(job.CreatedAt, zone)}";
        yield return $"updated   {Shown.Moment(job.UpdatedAt, zone)}{(IsOver(job) ? $", took {Shown.Duration(job.UpdatedAt - job.CreatedAt)}" : "")}";
        if (job.Progress is not null)
        {
            var step = ProgressStep.Of(job);
            yield return $"progress  {step.Label}{(step.Detail.Length == 0 ? "" : $", {step.Detail}")}";
        }
        if (job.Output is { } output)
        {
            if (output.Summary is { } summary)
                yield return $"summary   {Shown.Text(summary)}";
            yield return $"result    {Shown.Count(output.Rows, "row")}, {ByteSize.Format(output.Bytes)} in {Shown.Count(output.FileCount, "file")}";
            foreach (var file in output.Files.Take(5))
                yield return $"          {Shown.Text($"{output.Container}/{file}")}";
            if (output.FileCount > 5)
                yield return $"          … and {Shown.Count(output.FileCount - 5, "file")} more";
            foreach (var (index, artifact) in (output.Artifacts ?? []).Index())
                yield return $"{(index == 0 ? "see also" : "        ")}  {Shown.Text(artifact)}";
        }
        if (job.Error is not { } error)
            yield break;
        yield return $"error     {Shown.Text(error.Message)}";
        if (error.Task is not null)
            yield return $"task      {Shown.Text(error.Task)}";
        if (error.Blob is not null)
            yield return $"blob      {Shown.Text(error.Blob)}";
        if (error.Advice is not null)
            yield return $"advice    {Shown.Text(error.Advice)}";
    }

    /// <summary>The rows that a job has returned, or those that it has affected if it has a statement's summary.</summary>
    public static string RowCount(string? summary, long? returned, long? affected)
    {
        var rows = summary is null ? returned : affected;
        return rows is { } count ? Shown.Number(count) : "";
    }

    /// <summary>What a completed job did, in one line: rows, time, tasks, bytes.</summary>
    public static string Summary(JobView job, bool withResult = true)
    {
        var facts = new List<string>();
        if (withResult && job.Output is { } output)
            facts.Add(Shown.Text(output.Summary ?? Shown.Count(output.Rows, job.Kind == WorkflowSpec.Kind ? "step" : "row")));
        facts.Add(Shown.Duration(job.UpdatedAt - job.CreatedAt));
        // The output's own figures are final; progress may be a step behind.
        if (Figure(job, "supersteps") is { } supersteps)
        {
            facts.Add(Shown.Count(supersteps, "superstep"));
        }
        else if (job.Kind != WorkflowSpec.Kind)
        {
            if ((Figure(job, "tasks") ?? job.Progress?.TasksDone) is { } tasks)
                facts.Add(Shown.Count(tasks, "task"));
            if ((Figure(job, "bytesRead") ?? job.Progress?.BytesRead) is { } bytes)
                facts.Add($"{ByteSize.Format(bytes)} read");
        }
        facts.Add($"job {Shown.Text(job.Id)}");
        return string.Join(" · ", facts);
    }

    private static long? Figure(JobView job, string name) =>
        job.Output?.Statistics is { } statistics && statistics.TryGetValue(name, out var figure) ? figure : null;

    private static bool IsOver(JobView job) => job.Status is JobStatus.Completed or JobStatus.Failed or JobStatus.Canceled;

    private static string Utc(DateTimeOffset moment) => moment.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);
}
