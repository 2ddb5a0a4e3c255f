namespace Pipeline.EndToEnd.Cli;

/// <summary>One <c>serve</c> for the tests of a class, and the folder that it serves.</summary>
public sealed class ServedFolder : IAsyncLifetime
{
    /// <summary>The folder.</summary>
    public string Path { get; } = Directory.CreateTempSubdirectory("pipeline-served-").FullName;

    /// <summary>The app.</summary>
    internal ServedApp App { get; private set; } = null!;

    /// <inheritdoc/>
    public async ValueTask InitializeAsync() => App = await ServedApp.StartAsync(Path);

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await App.DisposeAsync();
        Directory.Delete(Path, recursive: true);
    }
}
