using System.Text.Json;
using Pipeline.Tests.Batch.Statements;

namespace Pipeline.Tests.Batch.Tables;

/// <summary>How a statement has ended.</summary>
/// <param name="Code">The code of its error; null if it has succeeded.</param>
/// <param name="Text">The error's message, or the warnings.</param>
internal sealed record Outcome(string? Code, string Text)
{
    public void AssertIs(string? code, string text)
    {
        Assert.Contains(text, Text, StringComparison.Ordinal);
        Assert.Equal(code, Code);
    }
}

/// <summary>Runs statements that may fail at any step of their job.</summary>
internal static class TableRuns
{
    public static async Task<Outcome> TryAsync(this BatchBed bed, string sql, object? fields = null)
    {
        var spec = JsonSerializer.SerializeToNode(fields ?? new { })!;
        spec["kind"] = "batch";
        spec["name"] = "job";
        spec["query"] = sql;
        try
        {
            spec = await bed.ExpandAsync(spec.ToJsonString(), isStep: true) ?? spec;
        }
        catch (SpecException e)
        {
            return new Outcome(ErrorCodes.Of(e) ?? "", e.Message);
        }

        var id = Guid.NewGuid().ToString("n")[..12];
        var (run, shape) = await bed.PlanAsync(spec.ToJsonString(), $"job-{id}", id);
        if (shape.Error is { } rejection) return new Outcome(rejection.Code ?? "", rejection.Message);
        Assert.Empty(shape.Stages);
        var report = (await bed.Activities.RunFinalTask(run, default)).Report;
        return report.Error is { } error ? new(error.Code ?? "", error.Message) : new(null, string.Join('\n', report.Warnings ?? []));
    }

    /// <summary>Runs statements that must succeed.</summary>
    public static async Task ExecuteAsync(this BatchBed bed, string script, object? fields = null)
    {
        foreach (var statement in Pipeline.Sql.SqlScript.Split(script))
        {
            var outcome = await bed.TryAsync(statement.Text, fields);
            Assert.True(outcome.Code is null, $"{statement.Text}: {outcome.Text}");
        }
    }
}
