using Pipeline.Commands;
using Pipeline.Embedded.Hosting;
using Pipeline.Tests.Api;
using Pipeline.Tests.Cli;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Commands;

/// <summary>An app that runs any program.</summary>
public sealed class CommandApp : IAsyncLifetime
{
    internal WholeApp App { get; } = new()
    {
        Settings = new Dictionary<string, string?> { [ProgramPolicy.RoleSetting] = "submitter", ["PipelineLabels"] = "big" },
    };

    public async ValueTask InitializeAsync() => await App.InitializeAsync();

    public async ValueTask DisposeAsync() => await App.DisposeAsync();
}

/// <summary>A user's folder and command line, connected to an app.</summary>
internal sealed class CommandBed(EmbeddedHost host) : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public CommandBed(WholeApp app)
        : this(app.Host)
    {
    }

    public string Key { get; set; } = host.FunctionKey;

    public CancellationToken Interrupted { get; set; }

    public string this[string path] => _folder[path];

    public void Dispose() => _folder.Dispose();

    public string Write(string file, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_folder[file])!);
        File.WriteAllText(_folder[file], text);
        return file;
    }

    public string Read(string file) => File.ReadAllText(_folder[file]);

    public Task<CliRun> TryAsync(params string[] args) => CliRun.OfAsync(
        environment => environment with { WorkingFolder = _folder.Path, Interrupted = Interrupted },
        [args[0], "--url", host.BaseAddress.ToString(), "--key", Key, .. args[1..]]);

    public async Task<CliRun> RunAsync(params string[] args)
    {
        var run = await TryAsync(args);
        Assert.True(run.ExitCode == 0, run.Error);
        return run;
    }

    /// <summary>The rows of a command's answer, without the header.</summary>
    public async Task<string[]> RowsAsync(params string[] args) =>
        [.. (await RunAsync([.. args, "--output", "csv"])).Out.Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries).Skip(1)];
}
