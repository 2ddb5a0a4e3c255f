using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Jobs;

namespace Pipeline.Embedded.Cli.Rendering;

/// <summary>A workflow's result for people: a statement's step has the rows that it wrote, and not the one row that it returned.</summary>
internal sealed class WorkflowRows(PipelineClient client, string id) : ResultOutput.IRows
{
    private readonly JobRows _stored = new(client, id);

    public async Task<JobResult?> ReadAsync(int top, string? continuationToken, CancellationToken cancellationToken)
    {
        var page = (await _stored.ReadAsync(top, continuationToken, cancellationToken))!;
        var steps = (await client.GetStepsAsync(id, cancellationToken)).Steps.ToDictionary(step => step.Name);
        var column = page.Columns.ToList().FindIndex(own => own.Name == "rows");
        return page with { Rows = [.. page.Rows.Select(WithAffectedRows)] };

        JsonElement WithAffectedRows(JsonElement row)
        {
            if (steps.GetValueOrDefault(row[0].ToString()) is not { Summary: not null, Status: StepStatus.Completed } step) return row;
            var values = JsonArray.Create(row)!;
            values[column] = step.RowsAffected;
            return JsonSerializer.SerializeToElement(values);
        }
    }

    public Task<bool> SaveAsync(ResultFormat format, int? top, Stream target, CancellationToken cancellationToken) =>
        _stored.SaveAsync(format, top, target, cancellationToken);
}
