using System.Globalization;

namespace Pipeline.Tests.Storage;

/// <summary>Keeps the temporary files of tests in memory, where a machine has enough of it: they make and remove more small files than a disk is quick at.</summary>
internal static class TemporaryFiles
{
    private const string Variable = "TMPDIR";
    private const string Memory = "/dev/shm";
    private const string Prefix = "pipeline-tests-";
    private const long Needed = 8L << 30;

    // Called before the first test. Programs that a test has started find the variable set, and use the folder of the test.
    internal static void KeepInMemory()
    {
        // Wine shows the host's /dev/shm, but not as a drive.
        if (!OperatingSystem.IsLinux() || Environment.GetEnvironmentVariable(Variable) is not null) return;
        if (!Directory.Exists(Memory) || new DriveInfo(Memory).AvailableFreeSpace < Needed) return;
        foreach (var left in Directory.EnumerateDirectories(Memory, $"{Prefix}*").Where(left => !Directory.Exists($"/proc/{left[(left.LastIndexOf('-') + 1)..]}")))
            Remove(left);
        var folder = Directory.CreateDirectory(Path.Combine(Memory, string.Create(CultureInfo.InvariantCulture, $"{Prefix}{Environment.ProcessId}"))).FullName;
        Environment.SetEnvironmentVariable(Variable, folder);
        AppDomain.CurrentDomain.ProcessExit += (_, _) => Remove(folder);
    }

    private static void Remove(string folder)
    {
        try
        {
            Directory.Delete(folder, recursive: true);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Somebody else still writes there, or removes it as well: the next run does it.
        }
    }
}
