using System.Diagnostics;

namespace Pipeline.Tests.Infra;

/// <summary>A project with only the Azure app's Publish.props and host.json, whose targets run without a restore or a compiler.</summary>
internal sealed class AzureProject
{
    /// <param name="repository">The root of the repository.</param>
    /// <param name="root">An empty folder.</param>
    public AzureProject(string repository, string root)
    {
        Folder = Directory.CreateDirectory(Path.Combine(root, "src", "App")).FullName;
        File.Copy(Path.Combine(repository, "host.json"), Path.Combine(root, "host.json"));
        File.Copy(Path.Combine(repository, "functions", "Pipeline.Azure", "Publish.props"), Path.Combine(Folder, "App.proj"));
    }

    public string Folder { get; }

    /// <summary>The text of the host.json that is published with these variables of azd.</summary>
    public async Task<string> PublishHostJsonAsync(params (string Name, string Value)[] variables)
    {
        await BuildAsync(["-t:WriteHostJson", $"-p:PublishDir={Folder}", .. variables.Select(one => $"-p:{one.Name}={one.Value}")]);
        return await File.ReadAllTextAsync(Path.Combine(Folder, "host.json"));
    }

    /// <summary>Runs MSBuild, and returns its output.</summary>
    /// <exception cref="InvalidOperationException">It failed.</exception>
    public async Task<string> BuildAsync(params string[] arguments)
    {
        var start = new ProcessStartInfo("dotnet", ["msbuild", "App.proj", "-nologo", "-nodeReuse:false", .. arguments])
        {
            WorkingDirectory = Folder,
            RedirectStandardOutput = true,
        };
        using var process = Process.Start(start)!;
        var output = (await process.StandardOutput.ReadToEndAsync()).Trim();
        await process.WaitForExitAsync();
        return process.ExitCode == 0 ? output : throw new InvalidOperationException(output);
    }
}
