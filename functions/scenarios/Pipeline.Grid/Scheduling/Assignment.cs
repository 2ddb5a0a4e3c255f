namespace Pipeline.Grid.Scheduling;

/// <summary>A task: one instance of a work unit, assigned to a host.</summary>
/// <param name="ResultId">The result id.</param>
/// <param name="JobId">The job that it belongs to.</param>
/// <param name="UnitName">The work unit's name within the job.</param>
/// <param name="Application">The application to run.</param>
/// <param name="InputPath">The input, in the container <c>grid</c>.</param>
/// <param name="InputSha256">SHA-256 of the input, in lower-case hexadecimal.</param>
/// <param name="SharedFiles">Files shared by many work units, worth caching.</param>
/// <param name="Deadline">When the result must be reported.</param>
/// <param name="Flops">Estimated floating-point operations.</param>
/// <param name="MemoryBytes">Memory that it may use.</param>
/// <param name="DiskBytes">Disk space that it may use.</param>
/// <param name="MaxResultBytes">Maximum size of the result file in bytes.</param>
public sealed record Assignment(
    string ResultId,
    string JobId,
    string UnitName,
    ApplicationVersion Application,
    string InputPath,
    string InputSha256,
    IReadOnlyList<SharedFile> SharedFiles,
    DateTimeOffset Deadline,
    double Flops,
    long MemoryBytes,
    long DiskBytes,
    long MaxResultBytes);
