using System.Diagnostics;
using Pipeline.Tests.Architecture;

namespace Pipeline.Tests.Infra;

/// <summary>The scripts that azd runs around a deployment, from either system, with stand-ins for the Azure CLI and azd that note what they are asked.</summary>
[Trait("Tier", "Full")]
public sealed class HookTests : IDisposable
{
    private const string FakeAz = """
        #!/bin/sh
        echo "$*" >> "$CALLS"
        case "$*" in *"$PIPELINE_TEST_FAILING"*) [ "$(grep -c -e "$PIPELINE_TEST_FAILING" "$CALLS")" -gt "$FAILURES" ] || exit 1 ;; esac
        case "$*" in
          *'keys list'*) echo key-of-default ;;
          *'POST --url https://graph.microsoft.com/v1.0/applications '*) echo client-of-test ;;
          'ad app list'*) echo object-of-test ;;
          'ad sp create'*) echo principal-of-test ;;
          'ad signed-in-user'*) echo me ;;
          'ad app show'*) echo https://old ;;
          'account show --subscription other'*) echo other-tenant ;;
          'account show'*) echo tenant ;;
          *'--method POST'*) touch "$CALLS.assigned" ;;
          *appRoleId==*) [ ! -e "$CALLS.assigned" ] || echo assignment ;;
        esac
        """;

    private const string SignInCheck = "account get-access-token --output none";
    private const string Create = "POST --url https://graph.microsoft.com/v1.0/applications ";
    private const string Assign = "POST --url https://graph.microsoft.com/v1.0/servicePrincipals";

    private static readonly string[] s_registered = ["ENTRA_PENDING true", "ENTRA_CLIENT_ID client-of-test", "ENTRA_PENDING false"];

    public static TheoryData<string> PreProvisionScripts => ["preprovision.sh", "preprovision.ps1"];

    /// <summary>The script for a POSIX shell, and the one for PowerShell.</summary>
    public static TheoryData<string> Scripts => ["postdeploy.sh", "postdeploy.ps1"];

    private static readonly (string Name, string Value)[] s_environment =
    [
        ("AZURE_SUBSCRIPTION_ID", "subscription-of-azd"), ("AZURE_RESOURCE_GROUP", "rg-test"), ("AZURE_FUNCTION_APP_NAME", "func-test"), ("AZURE_EVENT_GRID_TOPIC", "evgst-test"),
        ("AZURE_UNDELIVERED_ACCOUNT", "stdeadtest"), ("AZURE_UNDELIVERED_CONTAINER", "undelivered-events"),
    ];

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("pipeline-hook-");

    public void Dispose() => _folder.Delete(recursive: true);

    [Theory]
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
        Assert.EndsWith(
            "functionAppName=func-test systemTopicName=evgst-test uploadHubId= undeliveredAccountName=stdeadtest "
            + "undeliveredContainerName=undelivered-events", call, StringComparison.Ordinal);
        Assert.DoesNotContain("WARNING", output, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Scripts))]
    public void PostDeploy_AppThatIsNotReadyYet_IsTriedAgain(string script)
    {
        var (exit, output, calls) = Run(script, failures: 2, s_environment);

        Assert.True(exit == 0, output);
        Assert.Equal(3, calls.Count);
        Assert.Contains("attempt 2 of 10", output, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Scripts))]
    public void PostDeploy_AppThatIsNeverReady_FailsAndSaysWhatToDo(string script)
    {
        var (exit, output, calls) = Run(script, failures: 99, s_environment);

        Assert.Equal(1, exit);
        Assert.Equal(11, calls.Count);
        Assert.Contains("azd hooks run postdeploy", output, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Scripts))]
    public void PostDeploy_DeadLettersThatAreRejected_LeaveWorkingSubscriptionsAndAWarning(string script)
    {
        var (exit, output, calls) = Run(script, failures: 99, [.. s_environment, ("PIPELINE_TEST_FAILING", "stdeadtest")]);

        Assert.True(exit == 0, output);
        Assert.Contains("undeliveredAccountName= ", calls[^1], StringComparison.Ordinal);
        Assert.Contains("WARNING: Event Grid rejected the dead-letter account", output, StringComparison.Ordinal);
    }

    // Listing keys fails until the host runs (github.com/Azure/Azure-Functions/issues/1657, github.com/Azure/azure-cli/issues/20892).
    [Theory]
    [MemberData(nameof(Scripts))]
    public void PostDeploy_KeysThatAreNotThereYet_AreRetried(string script)
    {
        (string, string)[] environment = [.. s_environment, ("PIPELINE_SIGN_IN", "app"), ("PIPELINE_TEST_FAILING", "keys list")];

        var (exit, output, calls) = Run(script, failures: 9, environment);
        var (failed, error, without) = Run(script, failures: 10, environment);

        Assert.True(exit == 0, output);
        Assert.StartsWith("OPERATOR_KEYS 639f09c6", Assert.Single(Variables(calls)), StringComparison.Ordinal);
        Assert.Equal(1, failed);
        Assert.Contains("not read the function key", error, StringComparison.Ordinal);
        Assert.Empty(Variables(without));
    }

    [Theory]
    [MemberData(nameof(Scripts))]
    public void PostDeploy_PrivateNetwork_SubscribesTheHub(string script)
    {
        var (exit, _, calls) = Run(script, failures: 0, [.. s_environment, ("AZURE_UPLOAD_HUB_ID", "/hubs/uploads")]);

        Assert.Equal(0, exit);
        Assert.Contains(" uploadHubId=/hubs/uploads ", Assert.Single(calls), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("postprovision.sh", 2, "The alert rules are deployed")]
    [InlineData("postprovision.ps1", 2, "The alert rules are deployed")]
    [InlineData("postprovision.sh", 99, "run 'azd hooks run postprovision'")]
    [InlineData("postprovision.ps1", 99, "run 'azd hooks run postprovision'")]
    public void PostProvision_AlertsThatFail_AreRetriedAndNeverStopTheDeployment(string script, int failures, string message)
    {
        var (exit, output, calls) = Run(script, failures, [
            .. s_environment, ("AZURE_ENV_NAME", "test"), ("AZURE_ALERT_GROUP", "ag"), ("AZURE_ALERT_EMAIL", "a@example.com"),
            ("AZURE_LOG_WORKSPACE", "log"), ("AZURE_EVENT_HUBS_NAMESPACE", "hubs.example"), ("AZURE_ALERT_LAG_EVENTS", "7")]);

        Assert.True(exit == 0, output);
        Assert.Equal(3, calls.Count);
        Assert.Contains("--subscription subscription-of-azd --resource-group rg-test", calls[0], StringComparison.Ordinal);
        Assert.EndsWith(
            "alerts.bicep --parameters environmentName=test actionGroupName=ag email=a@example.com workspaceName=log "
            + "systemTopicName=evgst-test eventHubsHostName=hubs.example streamLagEvents=7", calls[0], StringComparison.Ordinal);
        Assert.Contains(message, output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("postprovision.sh", "alerts", "Redis is deployed")]
    [InlineData("postprovision.ps1", "alerts", "Redis is deployed")]
    [InlineData("postprovision.sh", "redis", "If the cache redis-test has failed, delete it")]
    [InlineData("postprovision.ps1", "redis", "If the cache redis-test has failed, delete it")]
    public void PostProvision_Redis_IsTriedOnceAndNeverStopsTheDeployment(string script, string failing, string message)
    {
        var (exit, output, calls) = Run(script, failures: 99, [
            .. s_environment, ("PIPELINE_TEST_FAILING", $"name {failing}"), ("AZURE_ENV_NAME", "test"), ("AZURE_REDIS_NAME", "redis-test"),
            ("AZURE_REDIS_SKU", "Balanced_B0"), ("AZURE_IDENTITY_NAME", "id"), ("AZURE_REDIS_ENDPOINT_NAME", "pep")]);

        Assert.True(exit == 0, output);
        var call = Assert.Single(calls, call => call.Contains("--name redis", StringComparison.Ordinal));
        Assert.Contains("--subscription subscription-of-azd --resource-group rg-test", call, StringComparison.Ordinal);
        Assert.EndsWith(
            "redis.bicep --parameters environmentName=test name=redis-test sku=Balanced_B0 identityName=id networkName= endpointName=pep",
            call, StringComparison.Ordinal);
        Assert.Contains(message, output, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Scripts))]
    public void PostDeploy_WithoutItsVariables_NamesTheFirstThatIsMissing(string script)
    {
        var (exit, output, calls) = Run(script, failures: 0, [.. s_environment.Where(pair => pair.Name != "AZURE_EVENT_GRID_TOPIC")]);

        Assert.Equal(1, exit);
        Assert.Empty(calls);
        Assert.Contains("AZURE_EVENT_GRID_TOPIC is not set", output, StringComparison.Ordinal);
    }

    [Theory]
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

    [Theory]
    [MemberData(nameof(PreProvisionScripts))]
    public void PreProvision_NewEnvironment_GetsTheLeastRoleAndAnOldOneIsTold(string script)
    {
        var (_, told, none) = PreProvision(script, failures: 0, ("AZURE_FUNCTION_APP_NAME", "func-test"));
        var (exit, output, calls) = PreProvision(script, failures: 0, ("AZURE_SUBSCRIPTION_ID", "0123abcd-4567"));

        Assert.True(exit == 0, output);
        Assert.Equal(["DEFAULT_ROLE reader", "SIGN_IN app", .. s_registered], Variables(calls));
        // That command would take over a registration with the same name (github.com/Azure/azure-cli, create_application).
        Assert.DoesNotContain(calls, call => call.Contains("ad app create", StringComparison.Ordinal));
        Assert.Single(calls, call => call.Contains(Create, StringComparison.Ordinal));
        Assert.Contains("pipeline-new-0123abcd.", output, StringComparison.Ordinal);
        Assert.Single(calls, call => call.Contains("POST", StringComparison.Ordinal)
            && call.Contains("servicePrincipals/principal-of-test/appRoleAssignedTo", StringComparison.Ordinal));
        Assert.Contains("you have the operator role", output, StringComparison.Ordinal);
        Assert.Contains("has the operator role", told, StringComparison.Ordinal);
        Assert.Equal([SignInCheck], none);
    }

    [Theory]
    [MemberData(nameof(PreProvisionScripts))]
    public void PreProvision_WithoutAzLogin_StopsBeforeAnythingIsChanged(string script)
    {
        var (exit, output, calls) = PreProvision(script, failures: 99);

        Assert.Equal(1, exit);
        Assert.Contains("Run 'az login'", output, StringComparison.Ordinal);
        Assert.Equal([SignInCheck], calls);
    }

    [Theory]
    [MemberData(nameof(PreProvisionScripts))]
    public void PreProvision_VariablesThatAreSet_DoNotSuppressTheOthers(string script)
    {
        var (_, _, withRole) = PreProvision(script, failures: 0, ("PIPELINE_DEFAULT_ROLE", "none"));
        var (_, _, withSignIn) = PreProvision(script, failures: 0, ("PIPELINE_SIGN_IN", "host"), ("PIPELINE_ENTRA_CLIENT_ID", "none"));

        Assert.Equal(["SIGN_IN app", .. s_registered], Variables(withRole));
        Assert.Equal([SignInCheck, "env set PIPELINE_DEFAULT_ROLE reader"], withSignIn);
    }

    [Theory]
    [MemberData(nameof(PreProvisionScripts))]
    public void PreProvision_RegistrationThatFailed_IsRetriedWhenTheAppExists(string script)
    {
        var (exit, output, calls) = PreProvision(script, failures: 99, ("PIPELINE_TEST_FAILING", Create));
        var (_, _, later) = PreProvision(
            script, failures: 0, ("AZURE_FUNCTION_APP_NAME", "func-test"), ("PIPELINE_DEFAULT_ROLE", "reader"),
                ("PIPELINE_ENTRA_PENDING", "true"));

        Assert.True(exit == 0, output);
        Assert.Contains("tries again", output, StringComparison.Ordinal);
        Assert.Equal("ENTRA_PENDING true", Variables(calls).Last());
        Assert.Equal(s_registered, Variables(later));
    }

    [Theory]
    [MemberData(nameof(PreProvisionScripts))]
    public void PreProvision_RegistrationThatIsHalfDone_IsFinishedByItsId(string script)
    {
        var (_, output, calls) = PreProvision(script, failures: 99, ("PIPELINE_TEST_FAILING", "PATCH"));
        var (_, _, later) = PreProvision(script, failures: 0, ("PIPELINE_ENTRA_UNFINISHED", "earlier"));

        Assert.Contains("tries again", output, StringComparison.Ordinal);
        Assert.Equal("ENTRA_UNFINISHED client-of-test", Variables(calls).Last());
        Assert.DoesNotContain(later, call => call.Contains(Create, StringComparison.Ordinal));
        Assert.Equal(["ENTRA_CLIENT_ID earlier", "ENTRA_PENDING false", "ENTRA_UNFINISHED "], Variables(later).TakeLast(3));
    }

    [Theory]
    [MemberData(nameof(PreProvisionScripts))]
    public void PreProvision_NewObjectsThatAreNotFoundAtFirst_AreWaitedFor(string script)
    {
        foreach (var step in new[] { "ad app list", "PATCH", "ad sp create", Assign })
        {
            var (_, output, calls) = PreProvision(script, failures: 3, ("PIPELINE_TEST_FAILING", step));

            Assert.Contains("you have the operator role", output, StringComparison.Ordinal);
            Assert.Equal(step == "PATCH" ? 6 : 4, calls.Count(call => call.Contains(step, StringComparison.Ordinal)));
        }
    }

    [Theory]
    [MemberData(nameof(PreProvisionScripts))]
    public void PreProvision_RoleThatCannotBeAssigned_IsNotClaimed(string script)
    {
        var (exit, output, calls) = PreProvision(script, failures: 99, ("PIPELINE_TEST_FAILING", Assign));

        Assert.True(exit == 0, output);
        Assert.Contains("you have no role yet", output, StringComparison.Ordinal);
        Assert.Contains("ENTRA_CLIENT_ID client-of-test", Variables(calls));
    }

    [Theory]
    [MemberData(nameof(PreProvisionScripts))]
    public void PreProvision_AzInAnotherTenant_RegistersNothing(string script)
    {
        var (_, output, calls) = PreProvision(script, failures: 0, ("AZURE_SUBSCRIPTION_ID", "other"));

        Assert.Contains("az account set --subscription other", output, StringComparison.Ordinal);
        Assert.DoesNotContain(calls, call => call.StartsWith("ad ", StringComparison.Ordinal));
    }

    [Theory]
    [MemberData(nameof(Scripts))]
    public void PostDeploy_AppThatIsRegistered_GetsItsAddressBesideThoseThatAreThere(string script)
    {
        var (exit, output, calls) = Run(script, failures: 0, [.. s_environment, ("PIPELINE_URL", "https://func"), ("PIPELINE_ENTRA_CLIENT_ID", "client")]);
        var (_, _, without) = Run(script, failures: 0, [.. s_environment, ("PIPELINE_URL", "https://func"), ("PIPELINE_ENTRA_CLIENT_ID", "none")]);

        Assert.True(exit == 0, output);
        Assert.Contains(calls, call => call.EndsWith("--id client --web-redirect-uris https://old https://func/.auth/login/aad/callback", StringComparison.Ordinal));
        Assert.Single(without);
    }

    [Theory]
    [InlineData("postdeploy", "blob-subscriptions.bicep")]
    [InlineData("postprovision", "alerts.bicep")]
    [InlineData("postprovision", "redis.bicep")]
    public void Hooks_WhatTheyPass_IsWhatTheTemplateWantsAndTheDeploymentTells(string hook, string module)
    {
        var (exit, json, complaints) = Bicep.Run(Path.Combine(Repository.Root, "infra", "modules"), "build", module, "--stdout");
        Assert.True(exit == 0, complaints);
        using var template = System.Text.Json.JsonDocument.Parse(json);
        var parameters = template.RootElement.GetProperty("parameters").EnumerateObject().Select(one => one.Name).Except(["location"]);
        // azd itself keeps the subscription and the name in each of its environments.
        var outputs = Deployment.OfScenario("public").Outputs.EnumerateObject().Select(output => output.Name)
            .Concat(["AZURE_SUBSCRIPTION_ID", "AZURE_ENV_NAME"]).ToHashSet(StringComparer.Ordinal);

        foreach (var script in new[] { Repository.Read($"infra/hooks/{hook}.sh"), Repository.Read($"infra/hooks/{hook}.ps1") })
        {
            Assert.All(parameters, parameter => Assert.Contains($"{parameter}=$", script, StringComparison.Ordinal));
            Assert.All(
                System.Text.RegularExpressions.Regex.Matches(script, @"\bAZURE_[A-Z_]+\b").Select(match => match.Value),
                name => Assert.Contains(name, outputs));
        }
    }

    private static IEnumerable<string> Variables(List<string> calls) =>
        calls.Where(call => call.StartsWith("env set ", StringComparison.Ordinal)).Select(call => call["env set PIPELINE_".Length..]);

    private (int Exit, string Output, List<string> Calls) PreProvision(string script, int failures,
        params (string, string)[] environment) =>
        Run(script, failures, [("GITHUB_ACTIONS", ""), ("AZURE_ENV_NAME", "new"), .. environment]);

    private (int Exit, string Output, List<string> Calls) Run(string script, int failures, params (string Name, string Value)[] environment) =>
        script.EndsWith(".ps1", StringComparison.Ordinal)
            ? PowerShellScript.Run(Path.Combine(Repository.Root, "infra", "hooks", script), failures, environment)
            : RunInShell(script, failures, environment);

    private (int Exit, string Output, List<string> Calls) RunInShell(string script, int failures, (string Name, string Value)[] environment)
    {
        if (OperatingSystem.IsWindows())
        {
            throw Xunit.Sdk.SkipException.ForSkip("This test needs a POSIX shell.");
        }

        var log = Path.Combine(_folder.FullName, "calls");
        File.Delete(log);
        File.Delete($"{log}.assigned");
        foreach (var (name, text) in new[] { ("az", FakeAz), ("azd", "#!/bin/sh\necho \"$*\" >> \"$CALLS\"\n") })
        {
            var tool = Path.Combine(_folder.FullName, name);
            if (File.Exists(tool)) continue;
            File.WriteAllText(tool, text.ReplaceLineEndings("\n"));
            File.SetUnixFileMode(tool, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        }

        var start = new ProcessStartInfo("sh", [Path.Combine(Repository.Root, "infra", "hooks", script)]) { RedirectStandardOutput = true, RedirectStandardError = true };
        foreach (var name in start.Environment.Keys.Where(name => name.StartsWith("AZURE_", StringComparison.Ordinal) || name.StartsWith("PIPELINE_", StringComparison.Ordinal)).ToList())
        {
            start.Environment.Remove(name);
        }

        start.Environment["PATH"] = $"{_folder.FullName}:{Environment.GetEnvironmentVariable("PATH")}";
        (start.Environment["CALLS"], start.Environment["FAILURES"]) = (log, $"{failures}");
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
