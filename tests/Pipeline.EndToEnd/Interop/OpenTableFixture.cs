using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Interop;

/// <summary>An app on Azurite, where a dropped table's files stay in its folder, beside delta-rs 0.18 and the newest delta-rs.</summary>
public sealed class OpenTableFixture : IAsyncLifetime
{
    private readonly List<DeltaEngines> _engines = [];
    private Azurite? _azurite;
    private RunningApp? _app;
    private Task? _starting;

    internal RunningApp App => _app!;

    internal IReadOnlyList<DeltaEngines> Engines => _engines;

    /// <summary>Starts all at the first call; skips the test if a tool is missing.</summary>
    internal Task StartAsync() => _starting ??= StartOnceAsync();

    internal Task OpenAsync(DeltaEngines engine, string name)
    {
        var account = _azurite!.ConnectionString.Split(';').Select(part => part.Split('=', 2)).ToDictionary(one => one[0], one => one[1]);
        var options = new
        {
            account_name = account["AccountName"],
            account_key = account["AccountKey"],
            endpoint = account["BlobEndpoint"],
            allow_http = "true",
        };
        return engine.RunAsync("open", new { action = "open", name, options });
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        _engines.ForEach(engine => engine.Dispose());
        if (_app is not null) await _app.DisposeAsync();
        if (_azurite is not null) await _azurite.DisposeAsync();
    }

    private async Task StartOnceAsync()
    {
        const string Missing = "This test needs Python with deltalake 0.18; name it in PIPELINE_TEST_OLD_DELTA.";
        var old = Environment.GetEnvironmentVariable("PIPELINE_TEST_OLD_DELTA");
        Requires.That(old is not null, Missing);
        _engines.Add(await DeltaEngines.StartAsync("open_table.py", old, Missing));
        _engines.Add(await DeltaEngines.StartAsync("open_table.py"));
        _azurite = await Azurite.StartAsync();
        _app = await RunningApp.StartAsync(_azurite.ConnectionString);
    }
}
