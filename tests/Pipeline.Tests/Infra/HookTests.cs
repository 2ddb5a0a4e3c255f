using System.Diagnostics;
using Pipeline.Tests.Architecture;

namespace Pipeline.Tests.Infra;

/// <summary>The scripts that azd runs around a deployment, from either system, with stand-ins for the Azure CLI and azd that note what they are asked.</summary>
[Trait("Tier", "Full")]
public sealed class HookTests : IDisposable
{
    /// <summary>The script for a POSIX shell, and the one for PowerShell.</summary>
    public static TheoryData<string> Scripts => ["postdeploy.sh", "postdeploy.ps1"];

    private static readonly (string Name, string Value)[] s_environment =
    [
        ("AZURE_SUBSCRIPTION_ID", "subscription-of-azd"), ("AZURE_RESOURCE_GROUP", "rg-test"), ("AZURE_FUNCTION_APP_NAME", "func-test"), ("AZURE_EVENT_GRID_TOPIC", "evgst-test"),
        ("AZURE_DATA_STORAGE_ACCOUNT", "stdatatest"), ("AZURE_UNDELIVERED_CONTAINER", "undelivered-events"), ("PIPELINE_UPLOADS_BY", "webhook"),
    ];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("pipeline-hook-");

    public void Dispose() => _folder.Delete(recursive: true);

    [SkippableTheory]
    [MemberData(nameof(Scripts))]
    public void PostDeploy_AppThatIsReady_HasEventGridCallIt(string script)
    {
        var (exit, output, calls) = Run(script, failures: 0, s_environment);

        Assert.True(exit == 0, output);
        var call = Assert.Single(calls);
        Assert.Contains("deployment group create", call, StringComparison.Ordinal);
        // az has a subscription of its own, which may be another.
        Assert.Contains("--subscription subscription-of-azd --resource-group rg-test", call, StringComparison.Ordinal);
        Assert.Contains("--name blob-subscriptions", call, StringComparison.Ordinal);
        var template = call.Split("--template-file ")[1].Split(" --parameters ")[0];
        Assert.Equal(Path.Combine(Repository.Root, "infra", "modules", "blob-subscriptions.bicep"), Path.GetFullPath(template));
        Assert.Contains("functionAppName=func-test systemTopicName=evgst-test dataStorageName=stdatatest undeliveredContainerName=undelivered-events", call, StringComparison.Ordinal);
    }

    [SkippableTheory]
    [MemberData(nameof(Scripts))]
    public void PostDeploy_AppThatIsNotReadyYet_IsTriedAgain(string script)
    {
        var (exit, output, calls) = Run(script, failures: 2, s_environment);

        Assert.True(exit == 0, output);
        Assert.Equal(3, calls.Count);
        Assert.Contains("attempt 2 of 10", output, StringComparison.Ordinal);
    }

    [SkippableTheory]
    [MemberData(nameof(Scripts))]
    public void PostDeploy_AppThatIsNeverReady_FailsAndSaysWhatToDo(string script)
    {
        var (exit, output, calls) = Run(script, failures: 99, s_environment);

        Assert.Equal(1, exit);
        Assert.Equal(10, calls.Count);
        Assert.Contains("azd hooks run postdeploy", output, StringComparison.Ordinal);
    }

    [SkippableTheory]
    [MemberData(nameof(Scripts))]
    public void PostDeploy_PrivateNetwork_HasNothingToDo(string script)
    {
        var (exit, _, calls) = Run(script, failures: 0, [.. s_environment.Where(pair => pair.Name != "PIPELINE_UPLOADS_BY"), ("PIPELINE_UPLOADS_BY", "hub")]);

        Assert.Equal(0, exit);
        Assert.Empty(calls);
    }

    [SkippableTheory]
    [MemberData(nameof(Scripts))]
    public void PostDeploy_WithoutItsVariables_NamesTheFirstThatIsMissing(string script)
    {
        var (exit, output, calls) = Run(script, failures: 0, [.. s_environment.Where(pair => pair.Name != "AZURE_EVENT_GRID_TOPIC")]);

        Assert.Equal(1, exit);
        Assert.Empty(calls);
        Assert.Contains("AZURE_EVENT_GRID_TOPIC is not set", output, StringComparison.Ordinal);
    }

    [SkippableTheory]
    [MemberData(nameof(Scripts))]
    public void PostDeploy_LeastRoleForOtherKeys_MakesTheDefaultKeyAnOperators(string script)
    {
        var (exit, output, calls) = Run(script, failures: 0, [.. s_environment, ("PIPELINE_DEFAULT_ROLE", "reader")]);
        var (_, _, again) = Run(script, failures: 0, [.. s_environment, ("PIPELINE_DEFAULT_ROLE", "reader"), ("PIPELINE_OPERATOR_KEYS", "given")]);

        Assert.True(exit == 0, output);
        const string Hash = "639f09c613c5147452c0fda1564bd78ce5977d03fb57683227b8b6ce1c83d576"; // printf %s key-of-default | sha256sum
        Assert.Equal(4, calls.Count);
        Assert.Contains("functionapp keys list", calls[0], StringComparison.Ordinal);
        Assert.Contains($"--settings PipelineRoleKeys__operator={Hash} --subscription subscription-of-azd", calls[1], StringComparison.Ordinal);
        Assert.Equal($"env set PIPELINE_OPERATOR_KEYS {Hash}", calls[2]);
        Assert.Single(again);
    }

    [SkippableTheory]
    [InlineData("preprovision.sh")]
    [InlineData("preprovision.ps1")]
    public void PreProvision_NewEnvironment_GetsTheLeastRoleAndAnOldOneIsTold(string script)
    {
        var (_, told, none) = Run(script, failures: 0, ("GITHUB_ACTIONS", ""), ("AZURE_FUNCTION_APP_NAME", "func-test"));
        var (_, _, chosen) = Run(script, failures: 0, ("GITHUB_ACTIONS", ""), ("PIPELINE_DEFAULT_ROLE", "operator"));
        var (exit, output, calls) = Run(script, failures: 0, ("GITHUB_ACTIONS", ""), ("AZURE_ENV_NAME", "new"));

        Assert.True(exit == 0, output);
        Assert.Equal(["env set PIPELINE_DEFAULT_ROLE reader", "env set PIPELINE_SIGN_IN app", "env set PIPELINE_ENTRA_CLIENT_ID client-of-test"], calls.Where(call => call.StartsWith("env", StringComparison.Ordinal)));
        Assert.Contains(calls, call => call.Contains("ad app create", StringComparison.Ordinal) && call.Contains("--display-name pipeline-new", StringComparison.Ordinal));
        Assert.Contains(calls, call => call.Contains("POST", StringComparison.Ordinal) && call.Contains("servicePrincipals/principal-of-test/appRoleAssignedTo", StringComparison.Ordinal));
        Assert.Contains("has the operator role", told, StringComparison.Ordinal);
        Assert.Empty(none);
        Assert.Empty(chosen);
    }

    [SkippableTheory]
    [MemberData(nameof(Scripts))]
    public void PostDeploy_AppThatIsRegistered_GetsItsAddressBesideThoseThatAreThere(string script)
    {
        var (exit, output, calls) = Run(script, failures: 0, [.. s_environment, ("PIPELINE_URL", "https://func"), ("PIPELINE_ENTRA_CLIENT_ID", "client")]);
        var (_, _, without) = Run(script, failures: 0, [.. s_environment, ("PIPELINE_URL", "https://func"), ("PIPELINE_ENTRA_CLIENT_ID", "none")]);

        Assert.True(exit == 0, output);
        Assert.Contains(calls, call => call.EndsWith("--id client --web-redirect-uris https://old https://func/.auth/login/aad/callback", StringComparison.Ordinal));
        Assert.Single(without);
    }

    [SkippableFact]
    public void Hooks_WhatTheyPass_IsWhatTheTemplateWantsAndTheDeploymentTells()
    {
        var (exit, json, complaints) = Bicep.Run(Path.Combine(Repository.Root, "infra", "modules"), "build", "blob-subscriptions.bicep", "--stdout");
        Assert.True(exit == 0, complaints);
        using var template = System.Text.Json.JsonDocument.Parse(json);
        // azd itself keeps the subscription in each of its environments.
        var outputs = Deployment.OfScenario("public").Outputs.EnumerateObject().Select(output => output.Name).Append("AZURE_SUBSCRIPTION_ID").ToHashSet(StringComparer.Ordinal);

        foreach (var script in new[] { Repository.Read("infra/hooks/postdeploy.sh"), Repository.Read("infra/hooks/postdeploy.ps1") })
        {
            Assert.All(template.RootElement.GetProperty("parameters").EnumerateObject(), parameter => Assert.Contains($"{parameter.Name}=$", script, StringComparison.Ordinal));
            Assert.All(
                System.Text.RegularExpressions.Regex.Matches(script, @"\b(AZURE_[A-Z_]+|PIPELINE_UPLOADS_BY)\b").Select(match => match.Value),
                name => Assert.Contains(name, outputs));
        }
    }

    private (int Exit, string Output, List<string> Calls) Run(string script, int failures, params (string Name, string Value)[] environment) =>
        script.EndsWith(".ps1", StringComparison.Ordinal)
            ? PowerShellScript.Run(Path.Combine(Repository.Root, "infra", "hooks", script), failures, environment)
            : RunInShell(script, failures, environment);

    private (int Exit, string Output, List<string> Calls) RunInShell(string script, int failures, (string Name, string Value)[] environment)
    {
        if (OperatingSystem.IsWindows())
        {
            throw new SkipException("This test needs a POSIX shell.");
        }

        var log = Path.Combine(_folder.FullName, "calls");
        File.Delete(log);
        foreach (var tool in new[] { "az", "azd" }.Select(name => Path.Combine(_folder.FullName, name)).Where(tool => !File.Exists(tool)))
        {
            File.WriteAllText(tool, $"#!/bin/sh\necho \"$*\" >> '{log}'\ncase \"$*\" in *'keys list'*) echo key-of-default ;; *'ad app create'*) echo client-of-test ;; *'ad sp create'*) echo principal-of-test ;; *'signed-in-user'*) echo me ;; *'ad app show'*) echo https://old ;; esac\n[ \"$(wc -l < '{log}')\" -gt {failures} ]\n");
            File.SetUnixFileMode(tool, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }

        var start = new ProcessStartInfo("sh", [Path.Combine(Repository.Root, "infra", "hooks", script)]) { RedirectStandardOutput = true, RedirectStandardError = true };
        foreach (var name in start.Environment.Keys.Where(name => name.StartsWith("AZURE_", StringComparison.Ordinal) || name.StartsWith("PIPELINE_", StringComparison.Ordinal)).ToList())
        {
            start.Environment.Remove(name);
        }

        start.Environment["PATH"] = $"{_folder.FullName}:{Environment.GetEnvironmentVariable("PATH")}";
        start.Environment["PIPELINE_HOOK_PAUSE_SECONDS"] = "0";
        foreach (var (name, value) in environment)
        {
            start.Environment[name] = value;
        }

        using var process = Process.Start(start)!;
        var errors = process.StandardError.ReadToEndAsync();
        var output = process.StandardOutput.ReadToEnd();
        process.WaitForExit();
        return (process.ExitCode, output + errors.Result, File.Exists(log) ? [.. File.ReadAllLines(log)] : []);
    }
}
