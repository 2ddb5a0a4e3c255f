using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Pipeline.Jobs;

/// <summary>The <c>backfill</c> field of a workflow: one spec, run as of each date of a range.</summary>
internal static class BackfillSpec
{
    public const string Pointer = "/backfill/job";

    public static readonly SpecTable Table = new();

    private static readonly SpecField<string?> s_from = Table.Text("from", "The first date, as 2026-11-01.", required: true);
    private static readonly SpecField<string?> s_to = Table.Text("to", "The last date, inclusive.", required: true);
    private static readonly SpecField<SpecReader?> s_job = Table.Section("job", SpecTable.Anything,
        "The spec to run: at each time of its schedule, or else once for each date.", required: true);

    /// <summary>Parses a date such as 2026-11-01; null if it is none.</summary>
    public static DateOnly? Date(string? text) =>
        DateOnly.TryParseExact(text, "yyyy-MM-dd", CultureInfo.InvariantCulture, DateTimeStyles.None, out var date)
            && date.Year is >= 1900 and <= 2400 ? date : null;

    /// <summary>The runs, oldest first; none if the field has errors.</summary>
    public static List<WorkflowStep> Read(SpecReader reader, List<SpecFault> faults)
    {
        var (from, to, job) = (ReadDate(reader, s_from), ReadDate(reader, s_to), reader.Read(s_job));
        reader.End();
        if (to < from)
            reader.Fault("to", "The last date is before the first.");
        if (from is null || to is null || to < from || job is null)
            return [];
        try
        {
            var spec = JobSpec.Parse(JsonSerializer.SerializeToUtf8Bytes(job.Element, StoredJson.Options), null);
            var first = spec.At(Midnight(from.Value, spec.Zone));
            if (first.Faults.Count > 0)
                throw new SpecException(first.Faults);
            // A year later, dates differ under any schedule.
            var later = spec.At(Midnight(from.Value.AddDays(367), spec.Zone));
            if (JsonElement.DeepEquals(first.Document, later.Document))
                throw new SpecException("/parameters", "All runs would be the same. Use a date in the spec, such as \"day\": \"{today}\".");
            IncrementalSteps.EnsureCanBackfill(first, later);

            var times = Times(spec, from.Value, to.Value).Take(WorkflowSpec.MaxJobs + 1).ToList();
            if (times.Count == 0)
                reader.Fault("to", "The spec's schedule has no time in this range.");
            else if (times.Count > WorkflowSpec.MaxJobs || (long)times.Count * job.Element.GetRawText().Length > WorkflowSpec.MaxBytes)
                reader.Fault("to", $"A backfill can have at most {WorkflowSpec.MaxJobs:N0} runs, with "
                    + $"{ByteSize.Format(WorkflowSpec.MaxBytes)} of specs. Choose a shorter range.");
            else
                return [.. times.Select(time => Run(spec, time.Name, time.At))];
        }
        catch (SpecException e)
        {
            faults.AddRange(e.Faults.Select(fault => new SpecFault(Pointer + fault.Pointer, fault.Detail)));
        }
        return [];
    }

    private static DateOnly? ReadDate(SpecReader reader, SpecField<string?> field)
    {
        var text = reader.Read(field);
        if (text is not null && Date(text) is null)
            reader.Fault(field.Name, $"Must be a date such as 2026-11-01; got '{SpecValue.Shorten(text)}'.");
        return Date(text);
    }

    private static IEnumerable<(string Name, DateTimeOffset At)> Times(JobSpec spec, DateOnly from, DateOnly to)
    {
        if (spec.Schedule is not { } schedule)
        {
            for (var date = from; date <= to; date = date.AddDays(1))
                yield return (date.ToString("O", CultureInfo.InvariantCulture), Midnight(date, spec.Zone));
            yield break;
        }
        var end = Midnight(to.AddDays(1), spec.Zone);
        for (var at = schedule.Next(Midnight(from, spec.Zone).AddSeconds(-1)); at < end; at = schedule.Next(at.Value))
            yield return (at.Value.UtcDateTime.ToString(ScheduleService.TimeFormat, CultureInfo.InvariantCulture), at.Value);
    }

    private static DateTimeOffset Midnight(DateOnly date, IanaZone zone) => zone.AtLocal(date.ToDateTime(TimeOnly.MinValue));

    private static WorkflowStep Run(JobSpec spec, string name, DateTimeOffset at)
    {
        var job = JsonObject.Create(spec.At(at).Document)!;
        job.Remove("id");
        return new WorkflowStep(name, name, Pointer, JsonSerializer.SerializeToElement(job, StoredJson.Options));
    }
}
