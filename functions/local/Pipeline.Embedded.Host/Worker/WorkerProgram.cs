using System.Diagnostics;
using Pipeline.Embedded.Hosting;

namespace Pipeline.Embedded.Worker;

/// <summary>The published app: a folder with one program in it.</summary>
/// <param name="Folder">The folder, absolute.</param>
/// <param name="Assembly">The program's file.</param>
internal sealed record WorkerProgram(string Folder, string Assembly)
{
    /// <summary>The variable that names what the runtime runs before the app.</summary>
    public const string Hooks = "DOTNET_STARTUP_HOOKS";

    private const string Marker = ".runtimeconfig.json";

    /// <summary>Finds the program in a folder.</summary>
    /// <exception cref="EmbeddedHostException">There is none, or more than one.</exception>
    public static WorkerProgram In(string folder)
    {
        var path = Path.GetFullPath(folder);
        var found = Directory.Exists(path) ? Directory.GetFiles(path, "*" + Marker) : [];
        return found is [var only]
            ? new WorkerProgram(path, only[..^Marker.Length] + ".dll")
            : throw new EmbeddedHostException(
                $"{path} is not a published app: it contains {(found.Length == 0 ? "no program" : "several programs")}. Publish the app to its own folder with " +
                "'dotnet publish functions/Pipeline.Azure --output FOLDER'.");
    }

    /// <summary>Where the app is that was built with the program in a folder: their projects lie side by side.</summary>
    public static string BuiltBeside(string folder) => folder.Replace("Pipeline.Embedded", "Pipeline.Azure", StringComparison.Ordinal);

    /// <summary>Starts the program as the official host does.</summary>
    /// <param name="host">Where the host answers.</param>
    /// <param name="workerId">The name by which the program reports to it.</param>
    /// <param name="settings">The app's settings, as environment variables.</param>
    public Process Start(Uri host, string workerId, IEnumerable<KeyValuePair<string, string>> settings)
    {
        var requestId = Guid.NewGuid().ToString();
        var length = int.MaxValue.ToString();
        var start = new ProcessStartInfo(Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") is { Length: > 0 } dotnet ? dotnet : "dotnet",
        [
            Assembly,
            "--host", host.Host, "--port", host.Port.ToString(), "--workerId", workerId, "--requestId", requestId, "--grpcMaxMessageLength", length,
            "--functions-uri", host.AbsoluteUri, "--functions-worker-id", workerId, "--functions-request-id", requestId, "--functions-grpc-max-message-length", length,
        ])
        {
            WorkingDirectory = Folder,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (name, value) in settings) start.Environment[name] = value;
        start.Environment["FUNCTIONS_APPLICATION_DIRECTORY"] = Folder;
        start.Environment["FUNCTIONS_WORKER_RUNTIME"] = "dotnet-isolated";
        start.Environment[Hooks] = typeof(StartupHook).Assembly.Location;
        return Process.Start(start)!;
    }
}
