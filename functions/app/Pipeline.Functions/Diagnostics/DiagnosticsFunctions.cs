using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.Extensions.Configuration;
using Pipeline.Grid.Signing;
using Pipeline.Storage;

namespace Pipeline.Api;

/// <summary>Checks what only the app can see of its deployment.</summary>
public sealed class DiagnosticsFunctions(IConfiguration configuration, PseudonymKeys pseudonyms, ProjectKeyStore projectKey)
{
    /// <summary>Lists problems of the app's settings: unresolved Key Vault references, unusable keys and unsafe roles.
    /// Shows no values.</summary>
    [Function("GetDiagnostics")]
    [RequiresRole(Role.Operator)]
    [Answers(200, typeof(DiagnosticsView))]
    public async Task<IActionResult> GetAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "api/diagnostics")] HttpRequest request,
        CancellationToken cancellationToken)
    {
        // Azure repeats every setting with this prefix.
        var errors = configuration.AsEnumerable()
            .Where(setting =>
                KeyVaultReference.IsUnresolved(setting.Value) && !setting.Key.StartsWith("APPSETTING_", StringComparison.Ordinal))
            .OrderBy(setting => setting.Key, StringComparer.Ordinal)
            .Select(setting => new SettingProblem(KeyVaultReference.Describe(setting.Key), KeyVaultReference.Advice)).ToList();
        await CheckAsync(PseudonymKeys.Setting, () => pseudonyms.CheckAsync(cancellationToken));
        if (configuration[ProjectKeyStore.Setting] is { Length: > 0 })
            await CheckAsync(ProjectKeyStore.Setting, () => projectKey.GetAsync(cancellationToken).AsTask());
        return Responses.Ok(new DiagnosticsView(
            errors, AccessSettings.Advice(configuration) is { } advice ? [new SettingProblem("No default role is set.", advice)] : []));

        async Task CheckAsync(string setting, Func<Task> check)
        {
            try
            {
                if (!KeyVaultReference.IsUnresolved(configuration[setting]))
                    await check();
            }
            catch (StorageException e) when (!e.IsUnavailable)
            {
                errors.Add(new SettingProblem(e.Message, $"Correct the setting {setting}, and restart the app."));
            }
        }
    }
}

/// <summary>The problems of an app's settings.</summary>
/// <param name="Errors">Settings with which a feature does not work.</param>
/// <param name="Warnings">Settings that work, but are unsafe.</param>
internal sealed record DiagnosticsView(IReadOnlyList<SettingProblem> Errors, IReadOnlyList<SettingProblem> Warnings);

/// <summary>A problem of a setting.</summary>
/// <param name="Detail">What is wrong.</param>
/// <param name="Advice">What to change.</param>
internal sealed record SettingProblem(string Detail, string Advice);
