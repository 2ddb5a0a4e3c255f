using System.Globalization;
using System.Management.Automation;
using System.Management.Automation.Language;
using System.Management.Automation.Runspaces;
using System.Text.Json;

namespace Pipeline.Tests.Infra;

/// <summary>
/// Runs scripts in PowerShell's own engine, one per line of its input. A script reads the environment of its process, so that must not be
/// the process of the tests.
/// </summary>
internal static class PowerShellHost
{
    public const string Verb = "powershell";

    // It ends with its input, which closes when the tests end, however they end.
    public static int Serve()
    {
        while (Console.ReadLine() is { } line)
            Console.WriteLine(JsonSerializer.Serialize(Run(JsonSerializer.Deserialize<Request>(line)!)));
        return 0;
    }

    private static Response Run(Request request)
    {
        Parser.ParseFile(request.Path, out _, out var errors);
        if (errors.Length > 0)
            return new Response(1, "", []) { SyntaxErrors = [.. errors.Select(error => error.ToString())] };

        var before = ReplaceVariables(request.Variables);
        try
        {
            return Invoke(request);
        }
        finally
        {
            ReplaceVariables(before);
        }
    }

    private static Response Invoke(Request request)
    {
        var calls = new List<string>();
        using var space = RunspaceFactory.CreateRunspace(InitialSessionState.CreateDefault2());
        space.Open();
        space.SessionStateProxy.SetVariable("global:Calls", calls);
        space.SessionStateProxy.SetVariable("global:Failures", request.Failures);
        space.SessionStateProxy.SetVariable("global:Slept", 0);
        space.SessionStateProxy.SetVariable("global:Assigned", false);
        using var shell = PowerShell.Create(space);
        shell.AddScript(request.Commands).Invoke();
        shell.Commands.Clear();
        var output = new PSDataCollection<PSObject>();
        try
        {
            shell.AddScript("param($script) $global:LASTEXITCODE = 0; & $script").AddArgument(request.Path).Invoke(null, output);
            var exit = Convert.ToInt32(space.SessionStateProxy.GetVariable("LASTEXITCODE"), CultureInfo.InvariantCulture);
            return new Response(exit, string.Join('\n', output), calls);
        }
        catch (RuntimeException e)
        {
            return new Response(1, $"{string.Join('\n', output)}\n{e.Message}", calls);
        }
    }

    // Returns what was there before.
    private static Dictionary<string, string?> ReplaceVariables(Dictionary<string, string?> wanted)
    {
        var names = Environment.GetEnvironmentVariables().Keys.Cast<string>()
            .Where(name => name.StartsWith("AZURE_", StringComparison.Ordinal) || name.StartsWith("PIPELINE_", StringComparison.Ordinal))
            .Union(wanted.Keys).ToList();
        var before = names.ToDictionary(name => name, Environment.GetEnvironmentVariable, StringComparer.Ordinal);
        foreach (var name in names)
            Environment.SetEnvironmentVariable(name, wanted.GetValueOrDefault(name));
        return before;
    }

    internal sealed record Request(string Path, string Commands, int Failures, Dictionary<string, string?> Variables);

    internal sealed record Response(int Exit, string Output, List<string> Calls)
    {
        public string[] SyntaxErrors { get; init; } = [];
    }
}
