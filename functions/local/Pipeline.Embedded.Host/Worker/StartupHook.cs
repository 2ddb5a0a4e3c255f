using Pipeline.Embedded.Worker;

/// <summary>
/// The runtime runs this in the worker's process before the app, by the name and place that it prescribes: a worker whose host was killed
/// must not live on.
/// </summary>
#pragma warning disable CA1050 // It has to stand outside any namespace.
internal static class StartupHook
#pragma warning restore CA1050
{
    /// <summary>Ends the process when the host no longer holds its standard input.</summary>
    public static void Initialize()
    {
        // What the app starts is its own affair.
        Environment.SetEnvironmentVariable(WorkerProgram.Hooks, null);
        var watch = new Thread(() =>
        {
            using var input = Console.OpenStandardInput();
            while (input.ReadByte() >= 0)
            {
                // The host writes nothing.
            }

            Environment.Exit(1);
        })
        {
            IsBackground = true,
            Name = "Host watch",
        };
        watch.Start();
    }
}
