using System.CommandLine;
using Pipeline.Grid.Applications;

namespace Pipeline.Embedded.Volunteer;

/// <summary>The command line of <c>pipeline-volunteer</c>: one line per event, and the exit codes of <c>pipeline</c>.</summary>
internal sealed class VolunteerProgram(IReadOnlyList<IGridApplication> applications, TextWriter output, TextWriter error)
{
    private const int Unexpected = 1;
    private const int Usage = 2;
    private const int InvalidInput = 3;
    private const int Unauthorized = 6;
    private const int CannotStart = 7;
    private const int Interrupted = 130;

    private readonly VolunteerOptions _options = new("a folder per project, in the user's application data");
    private readonly Option<string> _url = new("--url") { Description = "The project's address", HelpName = "URL", Required = true };

    /// <summary>Lowers the priority, where the process is the program's own. It is given a way to warn.</summary>
    public Action<Action<string>>? LowerPriority { get; init; }

    /// <returns>The exit code.</returns>
    public async Task<int> RunAsync(string[] args, CancellationToken interrupted)
    {
        var command = new RootCommand("Contribute this machine's idle capacity to a grid project") { _url };
        foreach (var option in _options.All)
            command.Options.Add(option);
        command.SetAction((parsed, _) => RunAsync(parsed, interrupted));
        var result = command.Parse(args.Length == 0 ? ["--help"] : args);
        var configuration = new InvocationConfiguration { Output = output, Error = error, ProcessTerminationTimeout = null };
        return result.Errors is [var first, ..]
            ? Fail(Usage, $"{first.Message} See --help.")
            : await result.InvokeAsync(configuration, CancellationToken.None);
    }

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken interrupted)
    {
        VolunteerSettings settings;
        VolunteerFolder folder;
        try
        {
            settings = _options.Read(
                parsed, Defaults(parsed.GetRequiredValue(_url)), Environment.CurrentDirectory, Environment.GetEnvironmentVariable);
            folder = VolunteerFolder.Open(settings.Folder);
        }
        catch (Exception e) when (e is FormatException or ArgumentException)
        {
            return Fail(Usage, e.Message);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return Fail(CannotStart, $"{e.Message} If another volunteer is using this folder, choose a different one with --folder.");
        }
        using (folder)
            return await WorkAsync(settings, folder, _options.Accepted(parsed, applications), interrupted);
    }

    private async Task<int> WorkAsync(
        VolunteerSettings settings, VolunteerFolder folder, List<IGridApplication> accepted, CancellationToken interrupted)
    {
        if (!settings.KeepsPriority)
            LowerPriority?.Invoke(error.WriteLine);
        var lines = TextWriter.Synchronized(output);
        using var client = GridClient.Create(settings.Url, settings.Time);
        using var agent = new VolunteerAgent(
            settings, client, folder, accepted, new PauseSwitch(), what => lines.WriteLine(Printable(what.Text)));
        lines.WriteLine($"Computing for {settings.Url} in {settings.Folder}. Ctrl-C saves and quits.");
        try
        {
            await agent.RunAsync(interrupted);
            lines.WriteLine($"{agent.Status.Reported} reported, {agent.Status.Failed} failed.");
            return 0;
        }
        catch (OperationCanceledException) when (interrupted.IsCancellationRequested)
        {
            return Fail(Interrupted, "Interrupted. Running tasks are saved; run the same command to resume.");
        }
        catch (ServerRefusedException e) when (e.IsOfIdentity)
        {
            return Fail(Unauthorized, $"{e.Message} {e.AdviceFor(settings.Folder)}".TrimEnd());
        }
        catch (Exception e) when (e is UntrustedWorkException or ServerRefusedException or InvalidDataException)
        {
            return Fail(e is UntrustedWorkException ? Unauthorized : InvalidInput, e.Message);
        }
        catch (Sandbox.SandboxUnavailableException e)
        {
            return Fail(Unexpected, e.Message);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return Fail(Unexpected, $"The folder {settings.Folder} can no longer be used: {e.Message}");
        }
    }

    private static VolunteerSettings Defaults(string address)
    {
        if (!Uri.TryCreate(address.TrimEnd('/') + "/", UriKind.Absolute, out var url) || url.Scheme is not ("http" or "https"))
            throw new FormatException("--url must be an address such as https://grid.example.org.");
        var data = Environment.GetFolderPath(Environment.SpecialFolder.LocalApplicationData, Environment.SpecialFolderOption.DoNotVerify);
        var project = string.Concat(url.Authority.Select(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' ? c : '_'));
        return new VolunteerSettings(url, Path.GetFullPath(Path.Combine(data, "pipeline-volunteer", project)));
    }

    // The server's and modules' words must not control the terminal.
    private static string Printable(string text) => string.Concat(text.Select(c => char.IsControl(c) ? ' ' : c));

    private int Fail(int code, string message)
    {
        error.WriteLine(Printable(message));
        return code;
    }
}
