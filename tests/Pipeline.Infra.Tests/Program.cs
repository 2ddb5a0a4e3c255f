using Pipeline.Tests.Infra;
using Xunit.Runner.InProc.SystemConsole;

return args is [PowerShellHost.Verb] ? PowerShellHost.Serve() : await ConsoleRunner.Run(args);
