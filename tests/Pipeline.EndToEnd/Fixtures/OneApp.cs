namespace Pipeline.EndToEnd.Fixtures;

/// <summary>One running app for the tests of a class.</summary>
public sealed class OneApp : IAsyncLifetime
{
    /// <summary>The app.</summary>
    public RunningApp App { get; private set; } = null!;

    /// <inheritdoc/>
    public async ValueTask InitializeAsync() => App = await RunningApp.StartAsync();

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await App.DisposeAsync();
}
