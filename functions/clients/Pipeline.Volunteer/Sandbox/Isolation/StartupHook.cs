using Pipeline.Embedded.Volunteer.Sandbox.Isolation;

/// <summary>
/// The entry point of a sandbox process. The runtime calls a class of this name, without a namespace, before <c>Main</c>, in each assembly
/// that <c>DOTNET_STARTUP_HOOKS</c> names. So any program with this library can be its own sandbox, and its <c>Main</c> never runs there.
/// </summary>
internal static class StartupHook
{
    public static void Initialize()
    {
        SandboxServer.Serve(Console.OpenStandardInput(), Console.OpenStandardOutput());
        Environment.Exit(0);
    }
}
