using System.Runtime.InteropServices;
using Pipeline.Embedded.Volunteer;
using Pipeline.Embedded.Volunteer.Sandbox;
using Pipeline.Grid.Applications;

using var interrupted = new CancellationTokenSource();
using var onInterrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
using var onTerminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
var program = new VolunteerProgram(GridApplications.BuiltIn(new WasmSandbox()), Console.Out, Console.Error)
{
    LowerPriority = ProcessPriority.Lower,
};
return await program.RunAsync(args, interrupted.Token);

// The first signal saves the running tasks; a second one ends the process.
void Stop(PosixSignalContext signal)
{
    signal.Cancel = !interrupted.IsCancellationRequested;
    interrupted.Cancel();
}
