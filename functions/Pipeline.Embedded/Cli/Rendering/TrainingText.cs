using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Training;

namespace Pipeline.Embedded.Cli.Rendering;

/// <summary>What <c>train</c> says about a job, beside the model's metrics.</summary>
internal static class TrainingText
{
    /// <summary>Shows the models that <c>best</c> has compared.</summary>
    public static async Task NoteCandidatesAsync(CliContext context, PipelineClient client, JobView job)
    {
        if (context.Settings.Quiet)
            return;
        if (await IfAllowedAsync(context, client.GetResultAsync(job.Id, Algorithms.All.Count, null, context.Interrupted)) is not { } result)
            return;
        var names = result.Columns.Select(column => column.Name.Replace('_', '-')).ToList();
        var metrics = names[names.IndexOf("loss")..names.IndexOf("chosen")];
        var table = TextTable.Of(
            [new("model"), .. metrics.Select(metric => new TextTable.Column(metric, true))],
            result.Rows,
            row => [Title(row), .. metrics.Select(metric => Metrics.Show(metric, Cell(row, metric).GetDouble()))]);
        context.Note("On the validation rows; the model with the lowest loss is kept:");
        context.Error.Write(table.Render(context.Error.Width, out _));

        JsonElement Cell(JsonElement row, string name) => row[names.IndexOf(name)];

        string Title(JsonElement row) => $"{Cell(row, "model")}{(Cell(row, "chosen").GetBoolean() ? " (kept)" : "")}";
    }

    /// <summary>Notes which features are text, and how long the model was trained.</summary>
    public static async Task NoteTrainedAsync(CliContext context, PipelineClient client, JobView job, string name)
    {
        var version = (int)job.Output!.Statistics["version"];
        var document = await IfAllowedAsync(context, client.GetModelVersionAsync(name, version, context.Interrupted));
        var texts = document?["data"]!["features"]!.AsArray().Where(feature => feature!["text"] is not null)
            .Select(feature => Shown.Text((string)feature!["column"]!)).ToList();
        if (texts is { Count: > 0 })
            context.Note($"Used as text: {string.Join(", ", texts)}");
        var steps = Shown.Count(job.Output.Statistics["epochs"], Algorithms.StepName((string?)document?["model"]!["algorithm"]));
        context.Note($"Trained {name}/{version} in {steps}. See: result {job.Id}");
    }

    // A residency policy may let a user train on data whose results they cannot read from here.
    private static async Task<T?> IfAllowedAsync<T>(CliContext context, Task<T> request)
        where T : class
    {
        try
        {
            return await request;
        }
        catch (CliException e) when (e.Fault.Status == 403)
        {
            context.Note($"Some details are not shown: {Shown.Text(e.Message)}");
            return null;
        }
    }
}
