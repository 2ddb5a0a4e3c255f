using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Jobs;

namespace Pipeline.Embedded.Cli;

/// <summary>The rows of a job.</summary>
internal sealed class JobRows(PipelineClient client, string id) : ResultOutput.IRows
{
    /// <summary>What the app has said about rows that are incomplete.</summary>
    public List<string> Warnings { get; } = [];

    public async Task<JobResult?> ReadAsync(int top, string? continuationToken, CancellationToken cancellationToken)
    {
        var page = await client.GetResultAsync(id, top, continuationToken, cancellationToken);
        if (continuationToken is null) Warnings.AddRange(page.Warnings ?? []);
        return page;
    }

    public async Task<bool> SaveAsync(ResultFormat format, int? top, Stream target, CancellationToken cancellationToken)
    {
        await client.SaveResultAsync(id, format, target, forExcel: false, top, Warnings.Add, cancellationToken);
        return true;
    }
}
