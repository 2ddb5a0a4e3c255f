using System.CommandLine;
using System.Globalization;
using Pipeline.Embedded.Volunteer.Availability;
using Pipeline.Grid.Applications;
using Pipeline.Grid.Applications.Modules;
using Pipeline.Grid.Volunteers;
using Pipeline.Grid.Wire;

namespace Pipeline.Embedded.Volunteer;

/// <summary>The options that <c>pipeline volunteer</c> and <c>pipeline-volunteer</c> share.</summary>
/// <param name="defaultFolder">The default of <c>--folder</c>, for the help.</param>
internal sealed class VolunteerOptions(string defaultFolder)
{
    private readonly Option<string?> _name = Text("--name", "NAME", "Name on the leaderboard [default: the user's name]");
    private readonly Option<string?> _invitation = Text("--invitation", "TOKEN", "Join as the volunteer that the operator has invited");
    private readonly Option<string?> _cpu = Text("--cpu", "PERCENT", "Share of a CPU core per task [default: 100%]");
    private readonly Option<int?> _tasks = Number("--tasks", "N", "Concurrent tasks [default: one per core]", WireChecks.MaxTasks);
    private readonly Option<string?> _folder =
        Text("--folder", "DIR", $"Folder for account, inputs, checkpoints and results; one per project [default: {defaultFolder}]");
    private readonly Option<string?> _disk = Text("--disk", "SIZE", "Maximum disk space [default: 4GB]");
    private readonly Option<string?> _hours = Text("--hours", "FROM-TO", "Compute only in these hours of local time, such as 22:00-07:00");
    private readonly Option<int?> _idle =
        Number("--idle", "MINUTES", "Compute only after this long without keyboard or mouse input", 1_440);
    private readonly Option<bool> _battery = new("--pause-on-battery") { Description = "Pause while the machine runs on battery" };
    private readonly Option<string?> _pauseFile = Text("--pause-file", "FILE", "Pause while this file exists");
    private readonly Option<string?> _projectKey =
        Text("--project-key", "SHA256", "Fingerprint of the project's key [default: trust the first one seen]");
    private readonly Option<int?> _count = Number("--count", "N", "Stop after N results", 1_000_000);
    private readonly Option<int?> _checkpoint =
        Number("--checkpoint", "SECONDS", "Time between checkpoints of a running task [default: 20]", 3_600);
    private readonly Option<bool> _noModules =
        new("--no-modules") { Description = "Run only built-in applications, no WebAssembly modules" };
    private readonly Option<bool> _untilIdle = new("--until-idle") { Description = "Stop when there is no more work" };
    private readonly Option<int?> _buffer =
        Number("--buffer", "HOURS", "Download this much work ahead, to compute while offline [default: none]", 240);
    private readonly Option<bool> _normalPriority = new("--normal-priority") { Description = "Do not lower the process's priority" };

    public IEnumerable<Option> All =>
    [
        _name, _cpu, _tasks, _folder, _disk, _hours, _idle, _battery, _pauseFile, _projectKey, _checkpoint, _count, _noModules, _untilIdle,
        _buffer, _normalPriority, _invitation,
    ];

    /// <summary>The applications that the volunteer accepts.</summary>
    public List<IGridApplication> Accepted(ParseResult parsed, IEnumerable<IGridApplication> applications) =>
        [.. applications.Where(application => application is not ModuleApplication || !parsed.GetValue(_noModules))];

    /// <summary>Applies the options to the default settings.</summary>
    /// <exception cref="FormatException">An option is not valid.</exception>
    public VolunteerSettings Read(ParseResult parsed, VolunteerSettings defaults, string workingFolder, Func<string, string?> variable)
    {
        var untilIdle = parsed.GetValue(_untilIdle);
        return defaults with
        {
            Folder = parsed.GetValue(_folder) is { } folder ? Path.GetFullPath(folder, workingFolder) : defaults.Folder,
            Name = DisplayName(parsed.GetValue(_name) ?? variable("USER") ?? variable("USERNAME")),
            HasChosenName = parsed.GetValue(_name) is not null,
            Invitation = Invitation(parsed.GetValue(_invitation)),
            Tasks = parsed.GetValue(_tasks) ?? Environment.ProcessorCount,
            CpuShare = Share(parsed.GetValue(_cpu)),
            KeepsPriority = parsed.GetValue(_normalPriority),
            Buffer = TimeSpan.FromHours(parsed.GetValue(_buffer) ?? 0),
            Conditions = ReadConditions(parsed, new Machine(defaults.Time, "/", variable)),
            PauseFile = parsed.GetValue(_pauseFile) is { } file ? Path.GetFullPath(file, workingFolder) : null,
            ProjectKey = Fingerprint(parsed.GetValue(_projectKey)),
            Count = parsed.GetValue(_count),
            UntilIdle = untilIdle,
            CheckpointEvery = parsed.GetValue(_checkpoint) is { } seconds ? TimeSpan.FromSeconds(seconds) : defaults.CheckpointEvery,
            DiskBytes = parsed.GetValue(_disk) is { } disk ? Disk(disk) : defaults.DiskBytes,
            WorkWait = untilIdle ? TimeSpan.FromSeconds(2) : defaults.WorkWait,
        };
    }

    private Conditions? ReadConditions(ParseResult parsed, Machine machine)
    {
        var hours = parsed.GetValue(_hours) is not { } text ? null : Hours.TryParse(text)
            ?? throw new FormatException($"--hours must be two different times of day, such as 22:00-07:00; got '{text}'.");
        var (idle, battery) = (parsed.GetValue(_idle), parsed.GetValue(_battery));
        if (idle is not null && machine.IdleTime() is null)
        {
            throw new FormatException(
                "--idle cannot measure input on this desktop. On Linux it needs GNOME, or xprintidle under X11. Use --hours instead.");
        }
        return hours is null && idle is null && !battery ? null : new Conditions(hours, idle * TimeSpan.FromMinutes(1), battery, machine);
    }

    private static Option<string?> Text(string name, string helpName, string description) =>
        new(name) { Description = description, HelpName = helpName };

    private static Option<int?> Number(string name, string helpName, string description, int max) => new(name)
    {
        Description = description,
        HelpName = helpName,
        CustomParser = result =>
        {
            var text = result.Tokens[0].Value;
            if (int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number >= 1 && number <= max)
                return number;
            result.AddError(string.Create(CultureInfo.InvariantCulture, $"{name} must be an integer between 1 and {max}; got '{text}'."));
            return null;
        },
    };

    private static string DisplayName(string? text) => text is { Length: > 0 } ? text.Length > 50 ? text[..50] : text : "anonymous";

    // The whole link is accepted too.
    private static string? Invitation(string? text) => text?.Split("#invitation=")[^1] switch
    {
        null => null,
        var token when GridToken.Parse(token) is { Kind: GridToken.Volunteer } => token,
        _ => throw new FormatException("--invitation must be the whole token or link that the project's operator has sent you."),
    };

    private static double Share(string? text) => text is null ? 1
        : double.TryParse(text.TrimEnd('%'), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var percent)
            && percent is >= 1 and <= 100
            ? percent / 100
            : throw new FormatException($"--cpu must be a percentage between 1% and 100%; got '{text}'.");

    private static string? Fingerprint(string? text) => text is null || GridNames.IsSha256(text.ToLowerInvariant())
        ? text?.ToLowerInvariant()
        : throw new FormatException("--project-key must be the key's SHA-256 (64 hex digits), as returned by GET /api/grid/key.");

    private static long Disk(string text) => ByteSize.TryParse(text, out var bytes) && bytes >= 1 << 20
        ? bytes
        : throw new FormatException($"--disk must be a size of at least 1MB, such as 2GB; got '{text}'.");
}
