using Pipeline.Monitoring;

namespace Pipeline.Embedded.Cli;

internal sealed partial class PipelineClient
{
    /// <summary>The newest entries of a job's log.</summary>
    public Task<JobLog> GetJobLogAsync(string id, int top, CancellationToken cancellationToken) => SendAsync(
        HttpMethod.Get,
        $"api/jobs/{Segment(id, "job's id")}/logs{Query(("top", CsvText.Number(top)))}",
        null,
        CliJson.Default.JobLog,
        cancellationToken);
}
