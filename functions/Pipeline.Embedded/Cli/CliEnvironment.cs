using System.Reflection;
using System.Runtime.InteropServices;
using System.Text;
using Azure.Core;
using Azure.Identity;
using Pipeline.Commands;
using Pipeline.Embedded.Cli.Doctor;
using Pipeline.Embedded.Hosting;
using Pipeline.Embedded.Volunteer;
using Pipeline.Grid.Applications;
using PrettyPrompt.Consoles;

namespace Pipeline.Embedded.Cli;

/// <summary>What standard input is connected to.</summary>
internal enum InputKind
{
    Empty,
    Terminal,
    Redirected,
}

/// <summary>What the command line uses of the process around it, so that tests can put their own in its place.</summary>
internal sealed record CliEnvironment
{
    /// <summary>Where answers go.</summary>
    public required TextWriter Out { get; init; }

    /// <summary>Where everything else goes: progress, notes, errors.</summary>
    public required TextWriter Error { get; init; }

    /// <summary>Opens standard input, for a spec named <c>-</c>.</summary>
    public required Func<Stream> OpenInput { get; init; }

    /// <summary>Keyboard and screen of a prompt; null where standard input or output is no terminal.</summary>
    public Func<IConsole>? PromptConsole { get; init; }

    /// <summary>Opens standard output for answers that are no text; null where there is none.</summary>
    public Func<Stream>? OpenOutput { get; init; }

    /// <summary>The same for standard error.</summary>
    public Func<Stream>? OpenError { get; init; }

    /// <inheritdoc cref="InputKind"/>
    public Func<InputKind> Input { get; init; } = () => InputKind.Empty;

    /// <inheritdoc cref="OwnStreams.IsOutputClosed"/>
    public Func<bool> IsOutputClosed { get; init; } = () => false;

    /// <summary>Whether answers are read from a terminal by a person.</summary>
    public bool OutIsTerminal { get; init; }

    /// <summary>Whether progress is seen in a terminal that can redraw a line.</summary>
    public bool ErrorIsTerminal { get; init; }

    /// <summary>The terminal's width in cells; null takes what the console says.</summary>
    public int? Width { get; init; }

    /// <summary>Reads an environment variable.</summary>
    public Func<string, string?> Variable { get; init; } = _ => null;

    /// <summary>The names of all environment variables.</summary>
    public Func<IReadOnlyList<string>> VariableNames { get; init; } = () => [];

    /// <summary>The account that this machine has at Microsoft Entra.</summary>
    public Func<TokenCredential> Account { get; init; } = () => new DefaultAzureCredential();

    /// <summary>The app that verbs start on this machine.</summary>
    public EmbeddedHostOptions App { get; init; } = new();

    /// <summary>What <c>doctor</c> asks of the machine.</summary>
    public Func<Machine> Machine { get; init; } = () => new Machine();

    /// <summary>The words that start this program.</summary>
    public IReadOnlyList<string> Program { get; init; } = ["pipeline"];

    /// <summary>The folder that relative paths start from.</summary>
    public required string WorkingFolder { get; init; }

    /// <summary>Time, for polling and for what is shown.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Cancelled by the first Ctrl-C or SIGTERM.</summary>
    public CancellationToken Interrupted { get; init; }

    /// <summary>The key that was pressed last and not yet taken, null for none; null where there is no keyboard.</summary>
    public Func<char?>? PressedKey { get; init; }

    /// <summary>The applications that a volunteer's client has built in.</summary>
    public Func<IReadOnlyList<IGridApplication>> GridApplications { get => field ?? (() => VolunteerApplications.Of(App)); init; }

    /// <summary>Lowers the priority, and is given a way to warn; null where the process is not the command's own.</summary>
    public Action<Action<string>>? LowerPriority { get; init; }

    /// <summary>That of this process.</summary>
    public static CliEnvironment OfProcess(CancellationToken interrupted)
    {
        if (OperatingSystem.IsWindows())
            Console.OutputEncoding = new UTF8Encoding(encoderShouldEmitUTF8Identifier: false);
        var dumb = Environment.GetEnvironmentVariable("TERM") == "dumb";
        return new CliEnvironment
        {
            Out = Console.Out,
            Error = Console.Error,
            OpenInput = Console.OpenStandardInput,
            PromptConsole = Console.IsInputRedirected || Console.IsOutputRedirected || dumb ? null : () => new SystemConsole(),
            OpenOutput = Console.OpenStandardOutput,
            OpenError = Console.OpenStandardError,
            Input = InputOfProcess,
            IsOutputClosed = () => OwnStreams.IsOutputClosed(),
            OutIsTerminal = !Console.IsOutputRedirected && !dumb,
            ErrorIsTerminal = !Console.IsErrorRedirected && !dumb,
            Variable = Environment.GetEnvironmentVariable,
            VariableNames = () => [.. Environment.GetEnvironmentVariables().Keys.Cast<string>().Order(StringComparer.Ordinal)],
            Program = ProgramOfProcess(),
            WorkingFolder = Environment.CurrentDirectory,
            Interrupted = interrupted,
            LowerPriority = ProcessPriority.Lower,
            PressedKey = Console.IsInputRedirected ? null : () => Console.KeyAvailable ? Console.ReadKey(intercept: true).KeyChar : null,
        };
    }

    private static InputKind InputOfProcess()
    {
        if (!Console.IsInputRedirected)
            return InputKind.Terminal;
        return OwnStreams.IsInputNull() ? InputKind.Empty : InputKind.Redirected;
    }

    // A program that needs .NET installed may only have found it because 'dotnet run' told it where: so 'dotnet' itself is to run it.
    private static IReadOnlyList<string> ProgramOfProcess()
    {
        var program = Environment.ProcessPath;
        var dotnet = Path.GetFullPath(OperatingSystem.IsWindows() ? "../../../dotnet.exe" : "../../../dotnet", RuntimeEnvironment.GetRuntimeDirectory());
        var isShim = Path.GetFileNameWithoutExtension(program) is not (null or "dotnet") && Path.GetDirectoryName(program) != Path.TrimEndingDirectorySeparator(AppContext.BaseDirectory);
        return isShim || !File.Exists(dotnet) ? [program!] : [dotnet, "exec", Assembly.GetEntryAssembly()!.Location];
    }
}
