using System.Globalization;
using Pipeline.Jobs;
using Pipeline.Training;

namespace Pipeline.Embedded.Cli.Rendering;

/// <summary>Models in each of the formats.</summary>
internal static class ModelText
{
    private const int MaxFeatures = 15;

    /// <summary>The version that is used if none is specified.</summary>
    public static ModelVersionView InUse(ModelView model) =>
        model.Versions.FirstOrDefault(v => v.Version == model.Promoted) ?? (model.Versions is [var newest, ..] ? newest
            : throw new CliException(CliFault.NotFound($"Model '{model.Name}' has no complete version.")));

    /// <summary>Writes a list of models as the answer, each with the version in use.</summary>
    public static void Answer(CliContext context, ModelView[] models) => context.AnswerList(
        models, CliJson.Readable.ModelViewArray, WriteCsv,
        TextTable.Of(
            [new("model"), new("versions", true), new("in use", true), new("created"), new("metric")],
            models.Where(m => m.Versions.Count > 0).Select(m => (Model: m, Used: InUse(m))),
            m =>
            [
                m.Model.Name, Shown.Number(m.Model.Versions.Count), Version(m.Model, m.Used),
                Shown.Moment(m.Used.CreatedAt, context.Time.LocalTimeZone), Scores(m.Used).FirstOrDefault("")
            ]).WithOptional(3, "owner", [.. models.Where(m => m.Versions.Count > 0).Select(m => m.Owner)])
            .WithOptional(1, "label", [.. models.Where(m => m.Versions.Count > 0).Select(m => InUse(m).Label)]),
        "There are no models. Try: train FILE --label COLUMN");

    /// <summary>Writes the versions of a model as the answer, and notes the warnings of the one in use.</summary>
    public static void Answer(CliContext context, ModelView model)
    {
        context.Answer(model, CliJson.Readable.ModelView, (writer, one) => WriteCsv(writer, [one]), one =>
        {
            context.WriteTable(MetricsTable(one, context.Time.LocalTimeZone));
            foreach (var line in one.Versions.SelectMany(Describe))
                context.Out.WriteLine(Shown.Text(line));
            WriteImportance(context, InUse(one));
        });
        Warn(context, InUse(model));
    }

    /// <summary>A job's notices, with those of drift marked as warnings.</summary>
    public static List<string> MarkDriftWarnings(JobOutput? output)
    {
        var drift = DriftCounts.WarningsOf(output?.Drift);
        return [.. (output?.Warnings ?? []).Select(notice => drift.Contains(notice) ? $"Warning: {notice}" : notice)];
    }

    private static TextTable MetricsTable(ModelView model, TimeZoneInfo zone) => TextTable.Of(
        [new("version", true), new("created"), new("metric"), new("value", true), new("baseline", true)],
        model.Versions.SelectMany(v => Names(v).Select((name, i) => (Version: v, Name: name, IsFirst: i == 0))),
        row =>
        [
            row.IsFirst ? Version(model, row.Version) : "", row.IsFirst ? Shown.Moment(row.Version.CreatedAt, zone) : "",
            Metrics.Title(row.Name), Show(row.Version.Metrics, row.Name), Show(row.Version.Baseline, row.Name)
        ]);

    private static IEnumerable<string> Describe(ModelVersionView version)
    {
        if (version.Features is { } features)
        {
            var more = features.Count > MaxFeatures ? $" and {features.Count - MaxFeatures} more" : "";
            var action = version.Label is null ? "was imported, and reads" : $"predicts {version.Label} from";
            yield return $"Version {version.Version} {action} {string.Join(", ", features.Take(MaxFeatures))}{more}";
        }
        if (version.Settings is { } settings)
            yield return $"  {string.Join(" · ", settings.Select(setting => $"{setting.Key}: {setting.Value}"))}";
        foreach (var score in version.Scores ?? [])
            yield return $"  {ModelCard.Describe(score)}";
        foreach (var evaluation in version.Evaluations ?? [])
        {
            var metrics = evaluation.Metrics.Select(metric => $"{Metrics.Title(metric.Key)} {Metrics.Show(metric.Key, metric.Value)}");
            yield return $"  Evaluated on {Shown.Count(evaluation.Rows, "row")} of {evaluation.Dataset}: {string.Join(" · ", metrics)}";
        }
    }

    private static void WriteImportance(CliContext context, ModelVersionView version)
    {
        if (version.Importance is not { Count: > 0 } importance)
            return;
        var shown = importance.Count > MaxFeatures ? $"the top {MaxFeatures} features" : "the features";
        context.Out.WriteLine($"Importance of {shown} of version {version.Version}:");
        context.WriteTable(TextTable.Of(
            [new("feature"), new($"{version.ImportanceMetric} lost if shuffled", true)],
            importance.OrderByDescending(feature => feature.Value).Take(MaxFeatures),
            feature => [feature.Key, feature.Value.ToString("0.0000;-0.0000;0.0000", CultureInfo.InvariantCulture)]));
    }

    /// <summary>Notes the metrics and warnings of the model that a job has trained, or scored with.</summary>
    public static async Task NoteAsync(CliContext context, PipelineClient client, JobView job)
    {
        // A model with a profile has warnings by column instead.
        if (job.Output is { Drift: null } && job.Output.Statistics.GetValueOrDefault("rowsOutsideRange") is > 0 and var outside)
        {
            context.Note($"Warning: {Shown.Number(outside)} of {Shown.Count(job.Output.Rows, "row")} had a number or a date outside the "
                + "range that the model was trained on. Their predictions are less reliable; train on rows like them.");
        }
        // models/{name}/{version}/README.md
        if (job is not { Kind: "training", Output.Artifacts: [var card, ..] }
            || card.Split('/') is not [ModelFiles.Container, var name, _, _])
            return;
        try
        {
            if ((await client.GetModelAsync(name, context.Interrupted)).Versions.FirstOrDefault(v => v.JobId == job.Id) is not { } made)
                return;
            context.Note($"Model {name}/{made.Version}: {string.Join(" · ", Scores(made))}");
            Warn(context, made);
        }
        catch (CliException e) when (e.Fault.ExitCode == ExitCode.NotFound)
        {
            // It has been deleted since.
        }
    }

    private static void Warn(CliContext context, ModelVersionView version)
    {
        foreach (var warning in version.Warnings ?? [])
            context.Note($"Warning: {Shown.Text(warning)}");
    }

    private static IEnumerable<string> Scores(ModelVersionView version) => version.Metrics.Select(m =>
        $"{Metrics.Title(m.Key)} {Metrics.Show(m.Key, m.Value)}{(version.Baseline is { } all ? $" (baseline {Show(all, m.Key)})" : "")}");

    // A version without metrics still has a row.
    private static IEnumerable<string> Names(ModelVersionView version) => version.Metrics.Keys.DefaultIfEmpty("");

    private static string Version(ModelView model, ModelVersionView version) =>
        $"{(model.Promoted == version.Version ? "promoted: " : "")}{Shown.Number(version.Version)}";

    private static string Show(IReadOnlyDictionary<string, double>? values, string metric) =>
        values is not null && values.TryGetValue(metric, out var value) ? Metrics.Show(metric, value) : "";

    private static string? Exact(IReadOnlyDictionary<string, double>? values, string metric) =>
        values is not null && values.TryGetValue(metric, out var value) ? value.ToString(CultureInfo.InvariantCulture) : null;

    private static void WriteCsv(TextWriter writer, ModelView[] models) => CsvText.Write(
        writer,
        ["model", "version", "promoted", "jobId", "metric", "value", "baseline"],
        from model in models from version in model.Versions from metric in Names(version) select (model, version, metric),
        row =>
        [
            row.model.Name, CsvText.Number(row.version.Version), row.model.Promoted == row.version.Version ? "true" : "false",
            row.version.JobId, row.metric, Exact(row.version.Metrics, row.metric), Exact(row.version.Baseline, row.metric)
        ]);
}
