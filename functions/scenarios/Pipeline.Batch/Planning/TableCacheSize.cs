using Microsoft.Extensions.Configuration;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>How much of its temporary disk an instance uses for the <see cref="ChunkCache"/>.</summary>
internal static class TableCacheSize
{
    private const string Setting = "PipelineTableCache";
    private const long MaxDefaultBytes = 32L << 30;

    // Tasks need the rest, for their inputs, their outputs and what they spill.
    private const int SharesOfDisk = 10;

    /// <exception cref="InvalidOperationException">The setting is no size.</exception>
    public static long Of(IConfiguration? configuration) =>
        CacheSetting.Read(configuration, Setting, "10GB") ?? TaskDisk.Of(configuration)?.Bytes / SharesOfDisk ?? OfTemporaryFolder();

    // A folder in memory, such as a tmpfs, is not part of the instance's memory budget.
    private static long OfTemporaryFolder()
    {
        try
        {
            var drive = new DriveInfo(ProcessFolder.Shared.Parent);
            return drive.DriveType == DriveType.Ram
                ? ChunkCache.DefaultBytes : Math.Min(drive.AvailableFreeSpace / SharesOfDisk, MaxDefaultBytes);
        }
        catch (Exception e) when (e is IOException or ArgumentException or UnauthorizedAccessException)
        {
            return ChunkCache.DefaultBytes; // The folder does not exist yet, or is on a network share.
        }
    }
}
