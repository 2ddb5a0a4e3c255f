using Pipeline.EndToEnd.Faults;
using Xunit.Runner.InProc.SystemConsole;

// The crash tests start this assembly again with a verb, and kill it. Without one, it runs the tests.
return args switch
{
    [CrashHost.Verb, var root, var journal, var life] => await CrashHost.RunAsync(root, journal, life),
    [EventWorkload.Verb, var folder, var seen] => await EventWorkload.HostAsync(folder, seen),
    [TableWriter.Verb, var store, var first, var count] => await TableWriter.AppendAsync(store, first, count),
    _ => await ConsoleRunner.Run(args),
};
