using System.Net;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Client;
using Pipeline.Streams;

namespace Pipeline.Embedded.Cli.Sending;

/// <summary>Finds the event hubs that <c>send</c> sends to: those of <c>--connection</c>, else those that the environment names as it does for
/// the app itself, else those of the app on the folder.</summary>
internal sealed class HubConnection : IAsyncDisposable
{
    // Among the values of 'azd env get-values'.
    private const string NamespaceVariable = "AZURE_EVENT_HUBS_NAMESPACE";

    private static readonly string[] s_variables =
        [EventHubServices.ConnectionName, $"{EventHubServices.ConnectionName}__fullyQualifiedNamespace", $"{EventHubServices.ConnectionName}__clientId"];

    private readonly AppConnection? _app;
    private readonly bool _ownsApp;
    private readonly ServiceProvider _services;

    private HubConnection(AppConnection? app, IConfiguration configuration, bool ownsApp = true)
    {
        (_app, _ownsApp) = (app, ownsApp);
        var services = new ServiceCollection().AddLogging();
        services.AddEventHubSender(configuration);
        _services = services.BuildServiceProvider();
        var official = _services.GetRequiredService<IEventHubSender>();
        Sender = DirectEndpoint.Of(configuration[EventHubServices.ConnectionName]) is { } local
            ? new DirectSender(local, official)
            : official;
    }

    /// <summary>Sends.</summary>
    public IEventHubSender Sender { get; }

    /// <summary>Whether the hubs are those of an app that lives and dies with this process.</summary>
    public bool InProcess => _ownsApp && _app is { InProcess: true };

    /// <summary>Connects.</summary>
    /// <param name="context">The verb.</param>
    /// <param name="connection">What <c>--connection</c> says.</param>
    public static async Task<HubConnection> OpenAsync(CliContext context, string? connection)
    {
        if ((connection is null ? OfEnvironment(context.Environment) : Settings((EventHubServices.ConnectionName, connection))) is { } named)
            return new HubConnection(IsAppRunning(context) ? await context.ConnectAsync() : null, named);
        var app = await context.ConnectAsync();
        if (app.EventHubs is { } own)
            return new HubConnection(app, Settings((EventHubServices.ConnectionName, own)));
        if (OfDeployment(context.Settings.Url, context.Environment.Variable) is { } deployed)
            return new HubConnection(app, deployed);
        await app.DisposeAsync();
        throw HasNoHubs(context);
    }

    /// <summary>Connects to the hubs of an app that the verb has connected to already, and that stays the verb's. Where this command does not
    /// know them, they are those that the environment names.</summary>
    public static HubConnection Of(CliContext context, AppConnection app) =>
        new(app, (app.EventHubs is { } own ? Settings((EventHubServices.ConnectionName, own)) : OfEnvironment(context.Environment))
            ?? OfDeployment(context.Settings.Url, context.Environment.Variable) ?? throw HasNoHubs(context), ownsApp: false);

    /// <summary>Asks the app who reads a hub. Nobody is known without an app, or for a hub that is not the app's.</summary>
    public async Task<HubReaders> ReadersAsync(string hub, CancellationToken cancellationToken)
    {
        try
        {
            return new HubReaders(_app is null ? [] : (await _app.Client.ListHubSourcesAsync(hub, cancellationToken)).Sources);
        }
        catch (PipelineException e) when (e.Status == HttpStatusCode.NotFound)
        {
            return new HubReaders([]);
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (Sender is DirectSender direct)
            await direct.DisposeAsync();
        await _services.DisposeAsync();
        if (_ownsApp && _app is not null)
            await _app.DisposeAsync();
    }

    private static bool IsAppRunning(CliContext context) =>
        context.Settings.Url is not null || RootClaim.Served(context.Settings.Root) is { Url: not null };

    private static CliException HasNoHubs(CliContext context) => new(CliFault.Usage(
        $"The app {(context.Settings.Url is { } url ? $"at {url}" : $"on {context.Settings.Root}")} has no event hubs that this command can reach.",
        $"On Azure, set {NamespaceVariable} to NAME.servicebus.windows.net and run 'az login'. Otherwise set their connection string in "
        + $"{EventHubServices.ConnectionName}, or send to them with 'send HUB … --connection STRING'."));

    /// <summary>The namespace of the deployment, for a remote app only: a local command must not send to it.</summary>
    internal static IConfiguration? OfDeployment(Uri? url, Func<string, string?> variable) =>
        url is { IsLoopback: false } && variable(NamespaceVariable) is { Length: > 0 } host
            ? Settings(($"{EventHubServices.ConnectionName}__fullyQualifiedNamespace", host))
            : null;

    private static IConfiguration? OfEnvironment(CliEnvironment environment)
    {
        var given = s_variables.Select(name => (Name: name, Value: environment.Variable(name))).Where(one => !string.IsNullOrEmpty(one.Value)).ToArray();
        return given.Any(one => !one.Name.EndsWith("__clientId", StringComparison.Ordinal)) ? Settings(given) : null;
    }

    private static IConfiguration Settings(params (string Name, string? Value)[] values) =>
        new ConfigurationBuilder().AddInMemoryCollection(values.ToDictionary(one => one.Name, one => one.Value)).Build();
}
