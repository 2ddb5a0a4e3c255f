using Microsoft.Extensions.Configuration;
using Pipeline.Streams;

namespace Pipeline.Monitoring;

/// <summary>Where notifications go.</summary>
/// <param name="Target">The webhook; null for none.</param>
internal sealed record NotificationSettings(WebhookTarget? Target)
{
    public const string WebhookSetting = "PipelineNotifyWebhook";
    public const string SecretSetting = "PipelineNotifySecret";

    /// <summary>Why nothing can be sent; null otherwise. An unresolved Key Vault reference must not keep the app from starting.</summary>
    public string? Error { get; private init; }

    /// <exception cref="InvalidOperationException">The address is not allowed, or the secret is missing.</exception>
    public static NotificationSettings Read(IConfiguration configuration)
    {
        if (configuration[WebhookSetting] is not { Length: > 0 } address)
            return new NotificationSettings(Target: null);
        var unresolved = KeyVaultReference.Error(WebhookSetting, address)
            ?? KeyVaultReference.Error(SecretSetting, configuration[SecretSetting]);
        if (unresolved is not null)
            return new NotificationSettings(Target: null) { Error = unresolved };
        if (!WebhookAddresses.Read(configuration).TryRead(address, out var url, out var fault))
            throw new InvalidOperationException($"The setting {WebhookSetting} is not valid. {fault}");
        return configuration[SecretSetting] is { Length: > 0 } secret
            ? new NotificationSettings(new WebhookTarget(url, secret))
            : throw new InvalidOperationException(
                $"The setting {WebhookSetting} needs {SecretSetting}: a secret that you share with the receiver, for signing requests.");
    }
}
