using System.Runtime.InteropServices;
using Pipeline.EndToEnd.Cli;
using Pipeline.EndToEnd.EventHubs;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Install;

/// <summary>The Azure package, read-only as on Azure, running in the official worker with its data in Azurite.</summary>
public sealed class PublishedAzureApp(Packages packages) : IAsyncLifetime
{
    private Task? _started;
    private ReadOnlyFolder? _package;
    private Azurite? _storage;
    private RunningEndpoint? _kafka;
    private RunningApp? _app;

    /// <summary>The published folder.</summary>
    internal ReadOnlyFolder Package => _package!;

    /// <summary>The app.</summary>
    public RunningApp App => _app!;

    /// <summary>The broker behind the Kafka connection <c>other</c>.</summary>
    internal RunningEndpoint Kafka => _kafka!;

    /// <summary>The working folder of <see cref="RunAsync"/>.</summary>
    public string Folder => packages.Folder("azure-user");

    /// <summary>Skips the test unless this machine can run what is published for Azure.</summary>
    public static void RequirePlatform() =>
        Assert.SkipUnless(RuntimeInformation.RuntimeIdentifier == "linux-x64", "The package is for linux-x64.");

    /// <summary>Publishes and starts the app at the first call.</summary>
    public Task EnsureStartedAsync() => _started ??= StartAsync();

    /// <summary>Runs a command against the app; it must succeed. Returns its standard output.</summary>
    public async Task<string> RunAsync(params string[] args)
    {
        var key = App.Http.DefaultRequestHeaders.GetValues("x-functions-key").Single();
        (string, string?)[] variables = [("PIPELINE_URL", App.Http.BaseAddress!.ToString()), ("PIPELINE_KEY", key)];
        await using var command = PipelineCommand.Start(Folder, args, variables: variables);
        var outcome = (await command.EndAsync(TimeSpan.FromMinutes(5))).Expect(0);
        Package.AssertUnchanged();
        return outcome.Out;
    }

    /// <inheritdoc/>
    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        foreach (var part in new IAsyncDisposable?[] { _app, _kafka, _storage }.OfType<IAsyncDisposable>())
            await part.DisposeAsync();
        _package?.Dispose();
    }

    /// <inheritdoc/>
    private async Task StartAsync()
    {
        RequirePlatform();
        _storage = await Azurite.StartAsync();
        var project = Path.Combine(Repository.Root, "functions/Pipeline.Azure");
        _package = new ReadOnlyFolder(await packages.PublishForAzureAsync(project, TestTier.IsLong ? [] : Packages.AsBuilt));
        _kafka = await RunningEndpoint.StartAsync();
        _app = await RunningApp.StartAsync(_storage.ConnectionString, worker: _package.Path, settings: new Dictionary<string, string?>
        {
            ["PipelineSignIn"] = "app",
            ["PipelineCommandPrograms"] = "printf",
            ["PipelineKafka:other:bootstrapServers"] = $"localhost:{_kafka.Endpoint.KafkaPort}",
            ["PipelineKafka:other:securityProtocol"] = "SASL_PLAINTEXT",
            ["PipelineKafka:other:saslMechanism"] = "PLAIN",
            ["PipelineKafka:other:saslUsername"] = "$ConnectionString",
            ["PipelineKafka:other:saslPassword"] = _kafka.ConnectionString,
        });
    }
}
