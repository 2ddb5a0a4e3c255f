using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.RegularExpressions;

namespace Pipeline.Embedded.Volunteer.Availability;

/// <summary>Asks the operating system about power and user input.</summary>
/// <param name="time">The clock.</param>
/// <param name="root">On Linux, the folder that holds <c>sys</c> and <c>dev</c>.</param>
/// <param name="variable">Reads an environment variable.</param>
internal sealed partial class Machine(TimeProvider time, string root, Func<string, string?> variable)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(3);

    /// <summary>Whether it runs on its battery.</summary>
    public bool IsOnBattery()
    {
        if (OperatingSystem.IsWindows())
        {
            // SYSTEM_POWER_STATUS starts with ACLineStatus, which is 0 when offline.
            var status = new byte[12];
            return GetSystemPowerStatus(status) && status[0] == 0;
        }
        if (OperatingSystem.IsMacOS())
            return Run("/usr/bin/pmset", "-g batt").Contains("'Battery Power'", StringComparison.Ordinal);
        // A wireless mouse has a battery too, with the scope 'Device'.
        var supplies = Entries("sys/class/power_supply", "*").Where(supply => Read(supply, "scope") != "Device").ToList();
        return supplies.Exists(supply => Read(supply, "status") == "Discharging")
            && !supplies.Exists(supply => Read(supply, "type") != "Battery" && Read(supply, "online") == "1");
    }

    /// <summary>The time since the last keyboard or mouse input; null if it cannot be measured.</summary>
    public TimeSpan? IdleTime()
    {
        if (OperatingSystem.IsWindows())
        {
            // LASTINPUTINFO is its own size and a tick count.
            uint[] info = [8, 0];
            return GetLastInputInfo(info) ? TimeSpan.FromMilliseconds((uint)Environment.TickCount - info[1]) : null;
        }
        if (OperatingSystem.IsMacOS())
            return Time(Run("/usr/sbin/ioreg", "-r -c IOHIDSystem -k HIDIdleTime"), perSecond: 1e9);
        // Typing in a terminal sets its access time, which is how 'w' measures it.
        var typed = Entries("dev/pts", "*").Concat(Entries("dev", "tty?")).Where(path => char.IsAsciiDigit(path[^1]))
            .Select(File.GetLastAccessTimeUtc).DefaultIfEmpty().Max();
        var terminals = time.GetUtcNow().UtcDateTime - typed;
        var isWayland = variable("WAYLAND_DISPLAY") is { Length: > 0 };
        if (!isWayland && variable("DISPLAY") is not { Length: > 0 })
            return terminals;
        var desktop = Time(Run("gdbus", "call --session --dest org.gnome.Mutter.IdleMonitor "
            + "--object-path /org/gnome/Mutter/IdleMonitor/Core --method org.gnome.Mutter.IdleMonitor.GetIdletime"))
            ?? (isWayland ? null : Time(Run("xprintidle", "")));
        return desktop > terminals ? terminals : desktop;
    }

    private string[] Entries(string folder, string pattern) =>
        Path.Combine(root, folder) is var path && Directory.Exists(path) ? Directory.GetFileSystemEntries(path, pattern) : [];

    private static string? Read(string folder, string name)
    {
        try
        {
            return PortableFile.ReadAllText(Path.Combine(folder, name)).Trim();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static TimeSpan? Time(string output, double perSecond = 1e3) => Number().Match(output) is { Success: true } match
        ? TimeSpan.FromSeconds(Math.Min(1e9, double.Parse(match.Groups[1].ValueSpan, CultureInfo.InvariantCulture) / perSecond))
        : null;

    // Empty if the program is missing or does not answer.
    private static string Run(string program, string arguments)
    {
        try
        {
            var start = new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
            return Process.RunAndCaptureText(start, s_timeout).StandardOutput;
        }
        catch (Exception e) when (e is Win32Exception or TimeoutException)
        {
            return "";
        }
    }

    // As xprintidle, gdbus and ioreg print it.
    [GeneratedRegex("""(?:^|uint64 |"HIDIdleTime" = )([0-9]+)""")]
    private static partial Regex Number();

    [DllImport("kernel32.dll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern bool GetSystemPowerStatus([Out] byte[] status);

    [DllImport("user32.dll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.System32)]
    private static extern bool GetLastInputInfo([In, Out] uint[] info);
}
