using Pipeline.Jobs;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace Pipeline.Embedded.Cli.Rendering;

/// <summary>A workflow's graph: its steps in dependency order, each with those that it waits for.</summary>
internal static class WorkflowText
{
    /// <summary>Adds the steps to a job that was shown as a table, if it is a workflow.</summary>
    public static async Task ShowAsync(CliContext context, PipelineClient client, JobView job)
    {
        if (job.Kind == WorkflowSpec.Kind && context.Settings.Output == OutputFormat.Table)
            Write(context.Out, await client.GetStepsAsync(job.Id, context.Interrupted));
    }

    /// <summary>Shows how far a workflow got, before its error.</summary>
    public static async Task NoteAsync(CliContext context, PipelineClient client, JobView job)
    {
        if (job.Kind == WorkflowSpec.Kind && context.Settings is { Output: OutputFormat.Table, Quiet: false })
            Write(context.Error, await client.GetStepsAsync(job.Id, context.Interrupted));
    }

    /// <summary>The graph of a plan.</summary>
    public static IRenderable Graph(JobPlan plan)
    {
        var text = new Paragraph();
        foreach (var (level, step) in ByLevel(plan.Stages, stage => stage.Name, stage => stage.DependsOn))
        {
            text.Append($"{level,2}  ").Append(Shown.Text(step.Name), new Style(decoration: Decoration.Bold));
            text.Append(
                $"{(step.Tasks > 1 ? $" × {step.Tasks}" : "")}{(step.DependsOn.Count > 0 ? $"  after {After(step.DependsOn)}" : "")}\n");
            foreach (var detail in step.Details)
                text.Append($"      {Shown.Text(detail)}\n", new Style(Color.Grey));
        }
        return text;
    }

    private static void Write(Terminal terminal, WorkflowSteps workflow)
    {
        if (workflow.Steps.Count == 0)
            return;
        var steps = ByLevel(workflow.Steps, step => step.Name, step => step.DependsOn).Select(step => step.Item).ToList();
        terminal.WriteLine("");
        terminal.Write(TextTable.Of(
            [new("step"), new("kind"), new("status"), new("after"), new("took", true), new("rows", true), new("job")],
            steps,
            step =>
            [
                step.Name,
                step.Kind,
                step.Attempts > 1 ? $"{step.Status}, attempt {step.Attempts}" : step.Status.ToString(),
                After(step.DependsOn),
                step.Milliseconds is { } took ? Shown.Duration(TimeSpan.FromMilliseconds(took)) : "",
                JobText.RowCount(step.Summary, step.Rows, step.RowsAffected),
                step.JobId ?? "",
            ]).Render(terminal.Width, out _));
        foreach (var step in steps.Where(step => step.Note is not null && (step.Kind != WorkflowSpec.Kind || step.Rows is null)))
            terminal.WriteLine(Shown.Text($"{step.Name}: {step.Note}"));
    }

    private static string After(IReadOnlyList<string> steps) =>
        Shown.Text(string.Join(", ", steps.Take(6)) + (steps.Count > 6 ? $" and {steps.Count - 6} more" : ""));

    // A step's level is one more than that of the last step that it waits for.
    private static IEnumerable<(int Level, T Item)> ByLevel<T>(
        IReadOnlyList<T> steps, Func<T, string> name, Func<T, IReadOnlyList<string>> after)
    {
        var named = steps.SelectMany(step => new[] { name(step), name(step).Split('[')[0] }.Distinct().Select(key => (key, step)))
            .ToLookup(entry => entry.key, entry => entry.step);
        var levels = new Dictionary<string, int>(StringComparer.Ordinal);
        return steps.Select(step => (Level: LevelOf(name(step)), Item: step)).OrderBy(step => step.Level);

        int LevelOf(string key)
        {
            Nesting.EnsureStack();
            if (levels.TryAdd(key, 0))
                levels[key] = named[key].Max(step => 1 + after(step).Select(LevelOf).DefaultIfEmpty().Max());
            return levels[key];
        }
    }
}
