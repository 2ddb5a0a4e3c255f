using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Completions;
using System.CommandLine.Invocation;
using Pipeline.Embedded.Cli.Commands;
using Pipeline.Embedded.Cli.Completion;
using Pipeline.Embedded.Cli.Rendering;

namespace Pipeline.Embedded.Cli;

/// <summary>The command line: reads it, does what it says, and ends with an <see cref="ExitCode"/>.</summary>
internal sealed class CommandLine
{
    private readonly CliEnvironment _environment;
    private readonly GlobalOptions _globals = new();
    private readonly RootCommand _root = new(
        "Distributed processing as one serverless app, locally or on Azure: batch jobs over partitioned data, "
        + "continuous queries over events, training, simulation and volunteer grids.")
    { HelpName = "pipeline" };

    private CommandLine(CliEnvironment environment)
    {
        _environment = environment;
        var groups = CreateGroups();
        var verbs = groups.SelectMany(group => group.Commands).ToList();
        foreach (var verb in verbs)
            _root.Subcommands.Add(verb);
        foreach (var verb in verbs.Concat(verbs.SelectMany(v => v.Subcommands.OfType<Verb>())))
            verb.SetAction(parsed => ExecuteAsync(verb, parsed));
        _globals.AddTo(_root);
        var help = _root.Options.OfType<HelpOption>().Single();
        help.Action = new HelpText((HelpAction)help.Action!, groups, environment);
        _root.Directives.OfType<SuggestDirective>().Single().Action = new SuggestAction(new Candidates(environment, _globals));
    }

    /// <summary>Runs a command line.</summary>
    /// <returns>The exit code.</returns>
    public static Task<int> RunAsync(IReadOnlyList<string> args, CliEnvironment environment) => new CommandLine(environment).RunAsync(args);

    /// <summary>The names of all verbs.</summary>
    public static IReadOnlyList<string> Verbs => [.. new CommandLine(CliEnvironment.OfProcess(CancellationToken.None))._root.Subcommands.Select(verb => verb.Name)];

    /// <summary>All commands, with their arguments and options.</summary>
    public static Command Root => new CommandLine(CliEnvironment.OfProcess(CancellationToken.None))._root;

    /// <summary>Reads a command line without doing what it says.</summary>
    /// <returns>What is wrong with it; null for nothing.</returns>
    public static CliFault? Check(IReadOnlyList<string> args)
    {
        var parsed = new CommandLine(CliEnvironment.OfProcess(CancellationToken.None))._root.Parse(args);
        return parsed.Action is ParseErrorAction ? UsageFaults.Of(parsed) : null;
    }

    // In the order of --help.
    private CommandGroup[] CreateGroups() =>
    [
        new("First steps", [new QueryCommand(), new UploadCommand(), new ServeCommand(_globals), new NewCommand(), new RunCommand()]),
        new("Work with data",
            [new DatasetsCommand(), new PreviewCommand(), new GenerateCommand(), new LineageCommand(), new GatewayCommand()]),
        new("Run and inspect jobs",
        [
            new PlanCommand(), new SubmitCommand(), new JobsCommand(), new JobCommand(), new ResultCommand(), new LogsCommand(),
            new CancelCommand(), new RestartCommand(),
        ]),
        new("Run jobs regularly", [new SchedulesCommand(), new SubscriptionsCommand(), new BackfillCommand()]),
        new("Process events", [new StreamCommand(), new SendCommand(), new SubscribeCommand(), new HubsCommand()]),
        new("Train and use models", [new TrainCommand(), new PredictCommand(), new EvaluateCommand(), new ModelsCommand()]),
        new("Run programs", [new ExecCommand(), new PoolsCommand(), new RunnerCommand(), new TryCommand(_globals), new VolunteerCommand()]),
        new("Control access and protect data",
        [
            new UsersCommand(), new GroupsCommand(), new GrantsCommand(), new AuditCommand(), new SubjectCommand(), new PseudonymCommand(),
            new ReleaseCommand(),
        ]),
        new("Set up and operate",
        [
            new DoctorCommand(), new QueriesCommand(), new ClusterCommand(), new BackupCommand(), new RestoreCommand(),
            new CompletionCommand(),
        ]),
    ];

    private async Task<int> RunAsync(IReadOnlyList<string> args)
    {
        var parsed = _root.Parse(args.Count == 0 ? ["--help"] : args);
        if (parsed.Action is ParseErrorAction)
        {
            FaultText.Write(new Terminal(_environment.Error, _environment.ErrorIsTerminal, _environment.Width, color: true), UsageFaults.Of(parsed), _globals.Format(parsed));
            return ExitCode.Usage;
        }
        // Signals are ours: the library would end the process before a job is cancelled.
        return await parsed.InvokeAsync(new InvocationConfiguration
        {
            Output = _environment.Out,
            Error = _environment.Error,
            EnableDefaultExceptionHandler = false,
            ProcessTerminationTimeout = null,
        });
    }

    private async Task<int> ExecuteAsync(Verb verb, ParseResult parsed)
    {
        CliContext? context = null;
        try
        {
            context = new CliContext(_environment, _globals.Read(parsed, _environment));
            await verb.RunAsync(context, parsed);
            return ExitCode.Ok;
        }
        catch (CliException e)
        {
            return Fail(e.Fault);
        }
        catch (OperationCanceledException) when (_environment.Interrupted.IsCancellationRequested)
        {
            return Fail(CliFault.Interrupted("Interrupted."));
        }
        catch (System.Text.DecoderFallbackException)
        {
            return Fail(CliFault.InvalidInput("The input is not UTF-8.", "Convert it to UTF-8."));
        }
        catch (InsufficientExecutionStackException e)
        {
            return Fail(CliFault.InvalidInput(e.Message));
        }
        catch (Exception e) when (Storage.StorageFullException.IsCauseOf(e))
        {
            return Fail(CliFault.Unexpected($"A disk is full. {e.Message}", "Free up space, and try again."));
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // With its trace: nobody expected it, so only that can tell what it was.
            return Fail(CliFault.Unexpected(e.ToString(), "This is a bug in the CLI; please report it with the lines above."));
        }

        int Fail(CliFault fault)
        {
            var error = context?.Error ?? new Terminal(_environment.Error, _environment.ErrorIsTerminal, _environment.Width, color: false);
            var format = _globals.Format(parsed);
            var wording = new CommandWording(parsed.CommandResult, context?.Copies ?? []);
            FaultText.Write(error, format == OutputFormat.Json ? fault : wording.Apply(fault), format);
            return fault.ExitCode;
        }
    }
}
