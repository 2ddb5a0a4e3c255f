using System.Globalization;
using Pipeline.Jobs;
using Pipeline.Training;

namespace Pipeline.Embedded.Cli.Rendering;

/// <summary>Models in each of the formats.</summary>
internal static class ModelText
{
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
            ]).WithOptional(3, "owner", [.. models.Where(m => m.Versions.Count > 0).Select(m => m.Owner)]),
        "There are no models. Try: train FILE --label COLUMN");

    /// <summary>Writes the versions of a model as the answer, and notes the warnings of the one in use.</summary>
    public static void Answer(CliContext context, ModelView model)
    {
        context.Answer(model, CliJson.Readable.ModelView, (writer, one) => WriteCsv(writer, [one]), one => context.WriteTable(TextTable.Of(
            [new("version", true), new("created"), new("metric"), new("value", true), new("baseline", true)],
            one.Versions.SelectMany(v => Names(v).Select((name, i) => (Version: v, Name: name, IsFirst: i == 0))),
            row =>
            [
                row.IsFirst ? Version(one, row.Version) : "",
                row.IsFirst ? Shown.Moment(row.Version.CreatedAt, context.Time.LocalTimeZone) : "",
                Metrics.Title(row.Name), Show(row.Version.Metrics, row.Name), Show(row.Version.Baseline, row.Name)
            ])));
        Warn(context, InUse(model));
    }

    /// <summary>Notes the metrics and warnings of the model that a job has trained, or scored with.</summary>
    public static async Task NoteAsync(CliContext context, PipelineClient client, JobView job)
    {
        if (job.Output?.Statistics.GetValueOrDefault("rowsOutsideRange") is > 0 and var outside)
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
