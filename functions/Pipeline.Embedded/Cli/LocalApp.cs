using Pipeline.Commands;
using Pipeline.Embedded.Cluster;
using Pipeline.Embedded.EventHubs;
using Pipeline.Embedded.Hosting;
using Pipeline.Embedded.Http;
using Pipeline.Storage;
using Pipeline.Streams;

namespace Pipeline.Embedded.Cli;

/// <summary>An app in this process, on a folder that belongs to it while it runs.</summary>
internal sealed class LocalApp : IAsyncDisposable
{
    private readonly RootClaim _claim;
    private readonly string _store;

    private LocalApp(RootClaim claim, EmbeddedHost host, string store) => (_claim, Host, _store) = (claim, host, store);

    /// <summary>The host.</summary>
    public EmbeddedHost Host { get; }

    /// <summary>Connects to the app that 'serve' runs on the folder, or else starts one for the length of one verb, on a port that only
    /// this process knows.</summary>
    public static async Task<AppConnection> ConnectAsync(
        CliSettings settings, bool startsPrograms, Action<string> onWait, CancellationToken cancellationToken)
    {
        if (FindServed(settings) is { } app)
            return app;
        var options = settings.App with
        {
            StartsPrograms = startsPrograms,
            Url = new Uri("http://127.0.0.1:0"),
            // Somebody waits for the outputs of the stream that this verb runs.
            Settings = new Dictionary<string, string?>(OwnSettings(settings)) { [DatasetSinkServices.Setting] = "1s" },
        };
        // What goes wrong comes back as an answer; a log between the lines of a result would help nobody who did not ask for it.
        try
        {
            var started = await StartAsync(settings.Verbose ? options : options with { Logging = _ => { } }, onWait, cancellationToken);
            return new AppConnection(PipelineClient.Create(started.Host.BaseAddress, started.Host.FunctionKey), started) { EventHubs = started.Host.EventHubsConnectionString };
        }
        catch (CliException) when (FindServed(settings) is { } sinceThen)
        {
            return sinceThen;
        }
    }

    /// <summary>Connects to the app that 'serve' runs on the folder, or else to the folder's datasets alone, without an app.</summary>
    public static AppConnection ConnectToData(CliSettings settings) =>
        FindServed(settings)
            ?? new AppConnection(LocalFunctions.Connect(WithPasses(settings.App with { Settings = OwnSettings(settings) })), host: null);

    /// <summary>Connects to the app that 'serve' runs on the folder.</summary>
    /// <exception cref="CliException">None does.</exception>
    public static AppConnection ConnectToServed(CliSettings settings) => FindServed(settings)
        ?? throw new CliException(
            CliFault.Conflict($"No app is running on {settings.Root}, so no events arrive.", "Start one in another terminal: serve"));

    // An app that lives for one command has no other user, and runs programs as the one who typed it.
    private static Dictionary<string, string?> OwnSettings(CliSettings settings) =>
        new(settings.App.Settings) { [ProgramPolicy.RoleSetting] = nameof(Role.Submitter) };

    // The other members of a cluster could not read a pass.
    private static EmbeddedHostOptions WithPasses(EmbeddedHostOptions options) => options.Member is not null ? options : options with
    {
        Settings = new Dictionary<string, string?>(options.Settings) { [LocalPass.FolderSetting] = LocalPass.FolderIn(options.Root) },
    };

    private static AppConnection? FindServed(CliSettings settings)
    {
        if (RootClaim.Served(settings.Root) is not { Url: { } url } served)
            return null;
        var key = settings.Key ?? HostKeys.LoadOrCreate(Path.Combine(settings.Root, HostKeys.FileName)).Keys.Function;
        return new AppConnection(PipelineClient.Create(url, key), host: null) { EventHubs = EventHubsOf(served, settings.Root) };
    }

    /// <summary>What clients of the event hubs of the app at an address connect with; null where it is not the one that serves the folder.</summary>
    public static string? EventHubsAt(Uri url, string root) => RootClaim.Served(root) is { } served && served.Url == url ? EventHubsOf(served, root) : null;

    /// <summary>Starts an app.</summary>
    /// <param name="options">How.</param>
    /// <param name="onWait">Is told that another command has to end first.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="CliException">It cannot start: its folder or its port is in use, or a setting is wrong.</exception>
    public static async Task<LocalApp> StartAsync(EmbeddedHostOptions options, Action<string> onWait, CancellationToken cancellationToken)
    {
        var reserve = new DiskReserve(options.Root);
        reserve.MakeRoom();
        var claim = await RootClaim.TakeAsync(options.Root, onWait, cancellationToken);
        try
        {
            if (options.Member is null)
                await ClusterGuard.EnsureNoClusterAsync(options, cancellationToken);
            Commands.RestoreCommand.EnsureComplete(options.Root);
            Backups.FolderSnapshot.DeleteAbandoned(options.Root);
            var store = HostConfiguration.StoreOf(options);
            FileTimes.Restore(store);
            reserve.Refill();
            return new LocalApp(claim, await EmbeddedHost.StartAsync(WithPasses(options), cancellationToken), store);
        }
        catch (Exception e) when (IsOfTheSettings(e))
        {
            claim.Dispose();
            throw new CliException(CliFault.CannotStart(e.Message), e);
        }
        catch
        {
            claim.Dispose();
            throw;
        }
    }

    /// <summary>Tells other processes where this app answers.</summary>
    public void Announce() => _claim.Announce(Host.BaseAddress, Host.EventHubsPort);

    private static string? EventHubsOf(RootClaim.Holder served, string root) =>
        served.EventHubsPort is { } port ? EventHubsKey.ConnectionString(port, EventHubsKey.LoadOrCreate(root)) : null;

    public async ValueTask DisposeAsync()
    {
        await Host.DisposeAsync();
        try
        {
            FileTimes.Note(_store);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Only jobs in a copy of the folder would miss them.
        }
        _claim.Dispose();
    }

    // Who reads a setting says what is wrong with it, each in the exception of its own part of the app.
    private static bool IsOfTheSettings(Exception e) => e is EmbeddedHostException or BrokerException or StorageException or EventHubException
        || (e is InvalidOperationException && e.Message.StartsWith("The setting ", StringComparison.Ordinal));
}
