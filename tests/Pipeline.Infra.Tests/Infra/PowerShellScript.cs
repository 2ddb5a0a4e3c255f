using System.Diagnostics;
using System.Text.Json;

namespace Pipeline.Tests.Infra;

/// <summary>Runs a script in PowerShell's own engine, in <see cref="PowerShellHost"/>. Of the commands that are not the engine's, it has
/// what our scripts use, and an <c>az</c> that notes what it is asked.</summary>
internal static class PowerShellScript
{
    private const string Commands = """
        function Write-Output { $args | ForEach-Object { $_ } }
        function Join-Path([string] $path, [string] $child) { [IO.Path]::Combine($path, $child) }
        function Start-Sleep([int] $Seconds) { $global:Slept += $Seconds }
        function azd { $global:Calls.Add($args -join ' ') }
        function az {
            $line = $args -join ' '
            $global:Calls.Add($line)
            $global:LASTEXITCODE = 0
            if ($line -like "*$env:PIPELINE_TEST_FAILING*" -and $global:Failures-- -gt 0) { $global:LASTEXITCODE = 1; return }
            switch -wildcard ($line) {
                '*keys list*' { 'key-of-default' }
                '*POST --url https://graph.microsoft.com/v1.0/applications *' { 'client-of-test'; break }
                'ad sp create*' { 'principal-of-test' }
                'ad signed-in-user*' { 'me' }
                'ad app show*' { 'https://old' }
                'ad app list*' { 'object-of-test' }
                'account show --subscription other*' { 'other-tenant'; break }
                'account show*' { 'tenant' }
                '*--method POST*' { $global:Assigned = $true }
                '*appRoleId==*' { if ($global:Assigned) { 'assignment' } }
            }
        }
        """;

    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(3);
    private static readonly Lock s_lock = new();

    // One process runs all scripts: the engine takes seconds to start.
    private static Process? s_host;

    /// <summary>Runs it with these variables of the environment, and no others of azd or the app; az fails the first
    /// times, counting only the calls that contain PIPELINE_TEST_FAILING.</summary>
    public static (int Exit, string Output, List<string> Calls) Run(
        string path, int failures, IReadOnlyList<(string Name, string Value)> environment)
    {
        var variables = environment.ToDictionary(pair => pair.Name, string? (pair) => pair.Value);
        variables.Add("PIPELINE_HOOK_PAUSE_SECONDS", "1");
        var response = Send(new PowerShellHost.Request(path, Commands, failures, variables));
        Assert.Empty(response.SyntaxErrors);
        return (response.Exit, response.Output, response.Calls);
    }

    private static PowerShellHost.Response Send(PowerShellHost.Request request)
    {
        lock (s_lock)
        {
            var host = s_host ??= Process.Start(new ProcessStartInfo("dotnet", [typeof(PowerShellHost).Assembly.Location, PowerShellHost.Verb])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            })!;
            host.StandardInput.WriteLine(JsonSerializer.Serialize(request));
            var line = host.StandardOutput.ReadLineAsync();
            if (line.Wait(s_timeout) && line.Result is { } json)
                return JsonSerializer.Deserialize<PowerShellHost.Response>(json)!;

            s_host = null;
            using (host)
            {
                host.Kill();
                throw new InvalidOperationException($"{request.Path} hung or crashed PowerShell. {host.StandardError.ReadToEnd()}");
            }
        }
    }
}
