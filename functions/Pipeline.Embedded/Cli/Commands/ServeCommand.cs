using System.CommandLine;
using System.Globalization;
using Pipeline.Embedded.Cluster;
using Pipeline.Embedded.EventHubs;
using Pipeline.Embedded.Hosting;
using Pipeline.Embedded.Http;
using Pipeline.Embedded.Worker;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>serve</c>: the app, until somebody stops it.</summary>
internal sealed class ServeCommand : Verb
{
    /// <summary>The port where the documentation looks for the app.</summary>
    public const int UsualPort = 7071;

    private readonly GlobalOptions _globals;
    private readonly Option<int?> _port = CommonArguments.Number("--port", "PORT", $"Port to listen on; 0 picks a free one [default: {UsualPort}]", 0, 65535);
    private readonly Option<string> _listen = new("--listen") { Description = "Address to listen on; 0.0.0.0 for all interfaces", HelpName = "ADDRESS", DefaultValueFactory = _ => "127.0.0.1" };

    private readonly Option<string?> _worker = new("--worker")
    {
        Description = "Run the functions in the official worker, as on Azure, from the folder of the published app [default: the output of functions/Pipeline.Azure]",
        HelpName = "FOLDER",
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly MemberArguments _member = new();
    private readonly TlsArguments _tls = new();
    private readonly SqlEndpointArguments _sql =
        new("--sql-port", "Accept PostgreSQL clients on this port, with DuckDB's SQL", "--sql-listen");

    private readonly Option<int?> _slots = CommonArguments.Number(
        "--slots", "N", "Max concurrent tasks [default: 4 per core, at least 8; with --cluster 1 per core, at least 2]", 1, 1000);

    public ServeCommand(GlobalOptions globals)
        : base("serve", "Start the app on this machine and keep it running")
    {
        _globals = globals;
        Options.Add(_port);
        Options.Add(_listen);
        Options.Add(_slots);
        _sql.AddTo(this);
        _tls.AddTo(this);
        _member.AddTo(this);
        Options.Add(_worker);
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples => [
        ("serve --port 8080", "serve on another port"),
        ("serve --cluster --role tasks --slots 1", "join the cluster in AzureWebJobsStorage, and run one task at a time"),
        ("serve --worker out", "run the output of 'dotnet publish functions/Pipeline.Azure --output out'"),
    ];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        _globals.RefuseUrl(parsed,
            "serve starts an app on this machine; --url is for commands that use a running one. Set its address with --listen and --port.");
        var member = _member.Read(parsed);
        if (member is not null && parsed.GetResult(_worker) is not null)
            throw new CliException(
                CliFault.Usage("--worker runs the official worker on one machine only. In a cluster, use --role worker."));
        var settings = new Dictionary<string, string?>(context.Settings.App.Settings);
        if (parsed.GetValue(_slots) is { } slots)
            settings[HostSettings.SlotsKey] = slots.ToString(CultureInfo.InvariantCulture);
        var options = context.Settings.App with
        {
            Member = member,
            Proxy = _tls.ReadProxy(parsed),
            Certificate = _tls.ReadCertificate(context, parsed),
            Settings = settings,
            Url = Address(parsed.GetRequiredValue(_listen), parsed.GetValue(_port) ?? UsualPort),
            EventHubsPort = EventHubsOptions.UsualPort,
            KafkaPort = EventHubsOptions.UsualKafkaPort,
            Worker = parsed.GetResult(_worker) is null ? null : parsed.GetValue(_worker) ?? WorkerProgram.BuiltBeside(AppContext.BaseDirectory),
        };
        var endpoints = _sql.Read(parsed, options.Certificate);
        await using var app = await LocalApp.StartAsync(options, context.Note, context.Interrupted);
        var url = app.Host.BaseAddress;
        await using var sql = _sql.Start(context, parsed, endpoints.DuckDb, isPostgres: false, url, options.Certificate);
        await using var postgres = _sql.Start(context, parsed, endpoints.Postgres, isPostgres: true, url, options.Certificate);
        app.Announce();
        if (!context.Settings.Quiet)
        {
            WriteSignIn(context, app.Host);
            app.Host.WriteFunctions(context.Out.Writer, showKey: context.Environment.OutIsTerminal, context.Settings.Verbose);
            if (app.Host.Member is { } joined)
                context.Out.WriteLine($"Joined the cluster as {joined.Name}, with roles {string.Join(", ", joined.Roles.Names())}.");
            context.Out.WriteLine($"Serving {context.Settings.Root} at {app.Host.PublicAddress} (keys in {Path.Combine(context.Settings.Root, HostKeys.FileName)}; Ctrl-C stops)");
        }
        var serving = Task.WhenAll(UntilInterruptedAsync(context.Interrupted), Uploads.QueryCopies.ExpireHourlyAsync(context, app.Host));
        if (app.Host.Member?.Superseded is { } moved && await Task.WhenAny(serving, moved) == moved)
        {
            throw new CliException(CliFault.Conflict(
                $"The event hubs were moved to member {await moved} while this member hosted them.",
                "Start it again to use the new ones."));
        }

        await serving;
        context.Note("Stopping; running activities may finish (Ctrl-C again quits immediately)");
        await app.Host.StopAsync();
    }

    // The link is worth the operator's key, so neither goes to a file or a pipe: logs have more readers than that.
    private static void WriteSignIn(CliContext context, EmbeddedHost host)
    {
        if (!context.Environment.OutIsTerminal)
        {
            context.Out.WriteLine($"Dashboard: {host.PublicAddress}");
            context.Out.WriteLine($"Sign in with the key 'function' in {Path.Combine(context.Settings.Root, HostKeys.FileName)}. "
                + "Keys and sign-in links are only printed to a terminal.");
            context.Out.WriteLine("");
            return;
        }

        host.SignIn.Used += () =>
            context.Out.WriteLine($"A browser has signed in. Link for the next one: {host.PublicAddress}{host.SignIn.Fragment}");
        context.Out.WriteLine($"Dashboard: {host.PublicAddress}{host.SignIn.Fragment}");
        context.Out.WriteLine("This link signs in one browser. A new link is then printed for the next.");
        // The file with the keys is in a volume there, out of sight.
        if (context.Environment.Variable("DOTNET_RUNNING_IN_CONTAINER") == "true")
            context.Out.WriteLine($"Key: {host.FunctionKey}");
        context.Out.WriteLine("");
    }

    private static async Task UntilInterruptedAsync(CancellationToken interrupted)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var registration = interrupted.Register(ended.SetResult);
        await ended.Task;
    }

    private static Uri Address(string listen, int port)
    {
        var host = listen.Contains(':') && !listen.StartsWith('[') ? $"[{listen}]" : listen;
        return Uri.TryCreate($"http://{host}:{port}", UriKind.Absolute, out var url) && url.AbsolutePath == "/" && url.UserInfo.Length == 0
            ? url
            : throw new CliException(CliFault.Usage($"--listen must be an address of this machine, such as 127.0.0.1; got '{listen}'."));
    }
}
