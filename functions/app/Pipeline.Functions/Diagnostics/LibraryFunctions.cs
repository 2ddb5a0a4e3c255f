using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Pipeline.Commands;

namespace Pipeline.Api;

/// <summary>Checks the native libraries of a deployment.</summary>
public static class LibraryFunctions
{
    // Nobody chooses the image of an instance on Azure.
    private static readonly NativeLibraryCheck s_commands = new("posix_spawn", () =>
    {
        using var scope = new ProcessScope(new Dictionary<string, string>());
        string[] command = OperatingSystem.IsWindows() ? ["cmd", "/c", "exit"] : [Posix.Shell, "-c", ":"];
        using var process = scope.Start(command, Path.GetPathRoot(AppContext.BaseDirectory)!);
        return $"{command[0]} starts";
    }, "command jobs", IsOptional: true);

    /// <summary>Loads each native library on the instance that responds, and trains a tiny model. Stores nothing.</summary>
    [Function("GetLibraries")]
    [RequiresRole(Role.Operator)]
    [Answers(200, typeof(LibrariesView))]
    public static IActionResult Run(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/diagnostics/libraries")] HttpRequest request) =>
        Responses.Ok(new LibrariesView([.. NativeLibraryCheck.OfApp.Append(s_commands).Select(library => library.Run())]));
}

/// <summary>The native libraries of an app.</summary>
/// <param name="Libraries">One entry per library.</param>
internal sealed record LibrariesView(IReadOnlyList<LibraryStatus> Libraries);

/// <summary>The result of using a native library.</summary>
/// <param name="Name">The library's name.</param>
/// <param name="Works">Whether it works, or will be downloaded on first use.</param>
/// <param name="IsOptional">Whether the app is sound without it, as on a platform that has no PyTorch.</param>
/// <param name="Detail">Its version, or what does not work and why.</param>
internal sealed record LibraryStatus(string Name, bool Works, bool IsOptional, string Detail);
