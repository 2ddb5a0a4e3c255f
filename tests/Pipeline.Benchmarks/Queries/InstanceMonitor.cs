using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;

namespace Pipeline.Benchmarks.Queries;

/// <summary>Samples the resident memory of a process and the size of its temporary folder.</summary>
internal sealed class InstanceMonitor(int processId, string tempFolder)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(20);

    /// <summary>Samples until it is stopped. On Linux, the memory is the kernel's high-water mark, which misses no spike.</summary>
    public async Task<PeakUsage> WatchAsync(CancellationToken stop)
    {
        var (memory, temp) = (0L, 0L);
        try
        {
            using var process = Process.GetProcessById(processId);
            // Resets the high-water mark; see proc(5).
            if (OperatingSystem.IsLinux())
                await File.WriteAllTextAsync($"/proc/{processId}/clear_refs", "5", CancellationToken.None);
            while (!stop.IsCancellationRequested)
            {
                await Task.Delay(s_interval, CancellationToken.None);
                process.Refresh();
                memory = Math.Max(memory, OperatingSystem.IsLinux() ? process.PeakWorkingSet64 : process.WorkingSet64);
                temp = Math.Max(temp, SizeOf(new DirectoryInfo(tempFolder)));
            }
        }
        catch (Exception e) when (e is ArgumentException or InvalidOperationException)
        {
            // The process has exited, which fails the query.
        }

        return new PeakUsage(memory / (double)(1 << 20), temp / 1e6);
    }

    private static long SizeOf(FileSystemInfo entry)
    {
        try
        {
            return entry is DirectoryInfo folder ? folder.EnumerateFileSystemInfos().Sum(SizeOf) : DiskUsage((FileInfo)entry);
        }
        catch (IOException)
        {
            // A task deleted it meanwhile.
            return 0;
        }
    }

    // Tasks fetch column chunks into sparse files, which take less disk than their length. Outside Linux, the length is an upper bound.
    private static long DiskUsage(FileInfo file)
    {
        const int CurrentDirectory = -100, BlocksMask = 0x400, BlocksField = 6, BlockBytes = 512;
        if (!OperatingSystem.IsLinux())
            return file.Length;
        // struct statx has the same 256 bytes on every architecture; see statx(2).
        var status = new long[32];
        var path = Encoding.UTF8.GetBytes(file.FullName + '\0');
        return Statx(CurrentDirectory, path, flags: 0, BlocksMask, status) == 0 ? status[BlocksField] * BlockBytes : 0;
    }

    [DllImport("libc", EntryPoint = "statx")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Statx(int directory, byte[] path, int flags, int mask, [Out] long[] status);
}
