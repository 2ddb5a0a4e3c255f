using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Pipeline.Jobs;

/// <summary>Puts dates in the place of <c>{today}</c>, <c>{yesterday}</c>, <c>{now}</c>, <c>{intervalStart}</c> and
/// <c>{intervalEnd}</c>, with or without arithmetic as in <c>{today-7d}</c>, in the strings of a spec's parameters and in the
/// name of its output.</summary>
/// <param name="moment">The present.</param>
/// <param name="zone">The time zone whose days count.</param>
/// <param name="schedule">The times of the spec's runs.</param>
/// <param name="faults">Takes what is none of these, but was meant to be.</param>
internal sealed partial class DateTexts(DateTimeOffset moment, IanaZone zone, JobSchedule schedule, List<SpecFault> faults)
{
    private static readonly string[] Words = ["now", "today", "yesterday", "intervalStart", "intervalEnd"];

    private readonly DateTimeOffset _now = zone.Convert(moment);

    private (DateTimeOffset Start, DateTimeOffset End) Interval =>
        schedule.IntervalAt(_now) ?? throw new ArgumentOutOfRangeException(nameof(moment));

    /// <summary>Replaces them in a spec.</summary>
    /// <returns>Whether there were any.</returns>
    public bool Resolve(JsonObject spec) => Resolve(spec, "");

    private bool Resolve(JsonObject spec, string pointer)
    {
        Nesting.EnsureStack();
        var changed = spec["parameters"] is { } parameters && ResolveIn(parameters, $"{pointer}/parameters");
        if (spec["output"] is JsonObject output && output["dataset"] is JsonValue dataset
            && Dated(dataset, $"{pointer}/output/dataset") is { } name)
        {
            output["dataset"] = name;
            changed = true;
        }
        // All steps of a workflow get its dates, however late they start.
        foreach (var (step, value) in spec["steps"] as JsonObject ?? [])
        {
            if (value is not JsonObject job)
                continue;
            var at = $"{pointer}/steps/{SpecReader.Escape(step)}";
            changed |= Resolve(job, at) | (job["forEach"] is { } lists && ResolveIn(lists, $"{at}/forEach"));
        }
        return changed;
    }

    private bool ResolveIn(JsonNode node, string pointer)
    {
        Nesting.EnsureStack();
        var changed = false;
        switch (node)
        {
            case JsonObject members:
                foreach (var (name, value) in members.ToList())
                    changed |= Replace(value, $"{pointer}/{SpecReader.Escape(name)}", dated => members[name] = dated);
                break;
            case JsonArray items:
                foreach (var (index, item) in items.ToList().Index())
                    changed |= Replace(item, string.Create(CultureInfo.InvariantCulture, $"{pointer}/{index}"), dated => items[index] = dated);
                break;
        }
        return changed;
    }

    private bool Replace(JsonNode? value, string pointer, Action<string> replace)
    {
        if (value is not JsonValue text) return value is not null && ResolveIn(value, pointer);
        if (Dated(text, pointer) is not { } dated) return false;
        replace(dated);
        return true;
    }

    // Null where the value stays as it is.
    private string? Dated(JsonValue value, string pointer)
    {
        if (value.GetValueKind() != JsonValueKind.String || value.GetValue<string>() is not { } text || !text.Contains('{', StringComparison.Ordinal)) return null;
        // In a step, ${today} refers to a parameter.
        var isStep = pointer.StartsWith("/steps/", StringComparison.Ordinal);
        var dated = Placeholder()
            .Replace(text, match => isStep && text.AsSpan(0, match.Index) is [.., '$'] ? match.Value : Date(match, pointer));
        return dated == text ? null : dated;
    }

    private string Date(Match match, string pointer)
    {
        var (word, arithmetic) = (match.Groups["word"].Value, match.Groups["arithmetic"].Value.Replace(" ", "", StringComparison.Ordinal));
        if (!Words.Contains(word, StringComparer.Ordinal))
        {
            // Braces have other uses, and short words are near to many others.
            if (word.Length >= 5 && word != "interval" && NearestName.Find(word, Words) is { } meant)
                faults.Add(new SpecFault(pointer, $"{match.Value} is not a date. Did you mean {{{meant}{arithmetic}}}?"));
            return match.Value;
        }

        var isTime = word is not ("today" or "yesterday");
        var steps = Step().Matches(arithmetic);
        if (steps.Sum(step => step.Length) != arithmetic.Length || steps.Any(step => !isTime && step.Groups["unit"].Value is "h" or "m"))
        {
            faults.Add(new SpecFault(pointer,
                $"{match.Value} is not a date. Add or subtract days (d), weeks (w), months (M) or years (y), as in {{today-7d}}; "
                + $"to a time such as {{now}}, also hours (h) and minutes (m)."));
            return match.Value;
        }

        try
        {
            var start = word switch
            {
                "now" => _now,
                "intervalStart" => Interval.Start,
                "intervalEnd" => Interval.End,
                _ => zone.AtLocal(_now.Date.AddDays(word == "yesterday" ? -1 : 0)),
            };
            var time = steps.Aggregate(start, Add);
            if (isTime && steps.All(step => step.Groups["unit"].Value is not ("h" or "m"))) time = schedule.Align(start, time);
            return time.ToString(isTime ? "yyyy-MM-dd'T'HH:mm:sszzz" : "yyyy-MM-dd", CultureInfo.InvariantCulture);
        }
        catch (ArgumentOutOfRangeException)
        {
            faults.Add(new SpecFault(pointer, $"{match.Value} is before the year 1 or after the year 9999."));
            return match.Value;
        }
    }

    // A day has as many hours as the clocks of the zone give it.
    private DateTimeOffset Add(DateTimeOffset time, Match step)
    {
        var count = int.Parse(step.Groups["count"].ValueSpan, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture);
        return step.Groups["unit"].Value switch
        {
            "m" => zone.Convert(time.AddMinutes(count)),
            "h" => zone.Convert(time.AddHours(count)),
            "d" => zone.AtLocal(time.DateTime.AddDays(count)),
            "w" => zone.AtLocal(time.DateTime.AddDays(7L * count)),
            "M" => zone.AtLocal(time.DateTime.AddMonths(count)),
            _ => zone.AtLocal(time.DateTime.AddYears(count)),
        };
    }

    [GeneratedRegex(@"\{ *(?<word>[A-Za-z]+) *(?<arithmetic>([+-][^{}]*)?)\}")]
    private static partial Regex Placeholder();

    [GeneratedRegex("(?<count>[+-][0-9]{1,6})(?<unit>[mhdwMy])")]
    private static partial Regex Step();
}
