using System.Text.Json;
using Pipeline.Embedded.Http;

namespace Pipeline.Embedded.Cli;

/// <summary>The right to run an app on a folder. One process has it at a time, because two task hubs on the same files would run
/// the same work twice; the operating system takes it back when the process ends, however it ends.</summary>
internal sealed class RootClaim : IDisposable
{
    // What a process says that finds a file locked: that of Linux, of macOS, and of Windows.
    private static readonly int[] s_locked = [11, 35, unchecked((int)0x80070020)];

    private static readonly TimeSpan s_pause = TimeSpan.FromMilliseconds(50);

    private readonly FileStream _lock;
    private readonly string _holderPath;

    private RootClaim(FileStream claimed, string holderPath) => (_lock, _holderPath) = (claimed, holderPath);

    /// <summary>Who has the claim.</summary>
    /// <param name="ProcessId">The process; 0 where it has not said.</param>
    /// <param name="Url">Where it answers to others; null if it is there for one command only.</param>
    /// <param name="EventHubsPort">The port of its own event hubs; null where it has none.</param>
    internal sealed record Holder(int ProcessId, Uri? Url, int? EventHubsPort = null);

    /// <summary>Claims a folder, which appears if it is not there, as soon as no other command uses it.</summary>
    /// <param name="root">The folder.</param>
    /// <param name="onWait">Is told once that another command is to end first.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="CliException">Another process serves it, or the folder cannot be made.</exception>
    public static async Task<RootClaim> TakeAsync(string root, Action<string> onWait, CancellationToken cancellationToken)
    {
        for (var waits = false; ; waits = true)
        {
            if (TryTake(root) is { } claim)
                return claim;
            if (Served(root) is { } served)
                throw new CliException(Taken(root, served));
            if (!waits)
                onWait("Waiting for another command"
                    + (ReadHolder(Path.Combine(root, "app.json")) is { } holder ? $" ({holder.ProcessId})" : "")
                    + $" that is using {root}. To run commands concurrently, start 'serve' on the folder.");
            await Task.Delay(s_pause, cancellationToken);
        }
    }

    /// <summary>The same at once; null where another process has it.</summary>
    /// <exception cref="CliException">The folder cannot be made.</exception>
    public static RootClaim? TryTake(string root)
    {
        var holderPath = Path.Combine(root, "app.json");
        FileStream claimed;
        try
        {
            Directory.CreateDirectory(root);
            claimed = new FileStream(Path.Combine(root, "app.lock"), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException e) when (IsLocked(e))
        {
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(CliFault.InvalidInput($"Cannot use folder {root}: {e.Message}", "Choose another with --root DIR."), e);
        }
        var claim = new RootClaim(claimed, holderPath);
        claim.Announce(null, null);
        return claim;
    }

    /// <summary>Whether opening a file failed because another process has locked it.</summary>
    public static bool IsLocked(IOException exception) => s_locked.Contains(exception.HResult);

    /// <summary>The app that answers to others on this folder; null where there is none.</summary>
    public static Holder? Served(string root) => ReadHolder(Path.Combine(root, "app.json")) is { Url: not null } ? Held(root) : null;

    /// <summary>Who has the claim now; null where nobody does.</summary>
    public static Holder? Held(string root)
    {
        var holder = ReadHolder(Path.Combine(root, "app.json")) ?? new Holder(0, null);
        try
        {
            // What a killed process left: nobody holds the lock any more.
            using var free = new FileStream(Path.Combine(root, "app.lock"), FileMode.Open, FileAccess.Read, FileShare.Read);
            return null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e is FileNotFoundException or DirectoryNotFoundException ? null : holder;
        }
    }

    /// <summary>Leaves word of who has the claim, for the message that the next one gets.</summary>
    public void Announce(Uri? url, int? eventHubsPort)
    {
        // Moved into place, so that nobody reads half of it.
        var temporary = _holderPath + ".tmp";
        File.WriteAllText(temporary, JsonSerializer.Serialize(new Holder(Environment.ProcessId, url, eventHubsPort), CliJson.Default.Holder));
        PortableFile.Replace(temporary, _holderPath);
    }

    public void Dispose()
    {
        PortableFile.Delete(_holderPath);
        _lock.Dispose();
    }

    private static CliFault Taken(string root, Holder holder) => CliFault.CannotStart(
        $"Another process ({holder.ProcessId}) is already serving folder {root} at {holder.Url}.",
        $"Use that one: --url {holder.Url} --key KEY, where KEY is the function key in {Path.Combine(root, HostKeys.FileName)}. "
            + "Or choose another folder with --root DIR.");

    private static Holder? ReadHolder(string path)
    {
        try
        {
            return JsonSerializer.Deserialize(PortableFile.ReadAllText(path), CliJson.Default.Holder);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or JsonException)
        {
            return null; // It only makes the message better.
        }
    }
}
