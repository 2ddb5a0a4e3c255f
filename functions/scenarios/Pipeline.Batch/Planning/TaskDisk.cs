using Microsoft.Extensions.Configuration;
using Pipeline.Jobs;
using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>The temporary disk of an instance, to which tasks fetch. A job that is certain to overflow it is rejected.</summary>
/// <param name="Bytes">Its size.</param>
internal sealed record TaskDisk(long Bytes)
{
    private const string Setting = "PipelineTaskDisk";
    private const long FlexBytes = 800L << 20;

    /// <summary>That of the settings, or of an instance on Azure; null if neither is known.</summary>
    /// <exception cref="InvalidOperationException">The setting is no size.</exception>
    public static TaskDisk? Of(IConfiguration? configuration)
    {
        if (configuration?[Setting] is not { Length: > 0 } text)
            return configuration is not null && FlexPlan.IsInUse(configuration) ? new TaskDisk(FlexBytes) : null;
        return ByteSize.TryParse(text, out var bytes)
            ? new TaskDisk(bytes)
            : throw new InvalidOperationException($"The setting {Setting} is '{text}'; it must be a size such as 800MB.");
    }

    /// <exception cref="SpecException">A task of the plan would have to fetch more than the disk holds.</exception>
    public void EnsureFits(BatchPlan plan, QueryPlan query)
    {
        const string ReadLess = "Read fewer columns or partitions, or aggregate first.";
        const string TaskSize = "its taskSize or a row group is that large. Lower taskSize, or write smaller row groups.";
        if (query.Split is null)
        {
            var because = query.Reason == QueryPlanner.TooSmall ? TaskSize : $"{query.Reason}. {ReadLess}";
            EnsureFits(CertainBytes(plan, plan.FilesOf(plan.FinalInputs)), because);
            return;
        }

        foreach (var bottleneck in query.Bottlenecks.Where(own => own.IsCertain))
            EnsureFits(bottleneck.Bytes, $"{bottleneck.Reason}. {ReadLess}");
        foreach (var task in plan.Stages.SelectMany(stage => stage.Tasks)) EnsureFits(CertainBytes(plan, task.Files), TaskSize);
    }

    // A task skips those row groups of its slices that the filter rules out.
    private static long CertainBytes(BatchPlan plan, IEnumerable<BatchFile> files)
    {
        var mayPrune = plan.Tables.Any(table => table.Filter is not null);
        return files.Where(file => RowGroupSelector.IsParquet(file.ETag) && !(mayPrune && file.Slices > 0)).Sum(file => file.Bytes);
    }

    private void EnsureFits(long bytes, string because)
    {
        if (bytes <= Bytes) return;
        throw new SpecException("/query",
            $"An instance has {ByteSize.Format(Bytes)} of disk, but one task would fetch {ByteSize.Format(bytes)}, because {because}");
    }
}
