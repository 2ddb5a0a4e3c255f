using Confluent.SchemaRegistry;
using Microsoft.Extensions.Configuration;

namespace Pipeline.Streams.Kafka;

/// <summary>How to connect to a schema registry: the settings <c>PipelineSchemaRegistry__NAME__…</c>.</summary>
internal static class RegistrySettings
{
    /// <summary>The section of the settings.</summary>
    public const string Section = "PipelineSchemaRegistry";

    private static readonly string[] s_keys =
        ["url", "username", "password", "sslCaLocation", "sslKeystoreLocation", "sslKeystorePassword"];

    /// <summary>Reads a connection.</summary>
    /// <exception cref="EventHubException">There is none of that name, or it is not valid.</exception>
    public static SchemaRegistryConfig Read(IConfiguration configuration, string name)
    {
        var settings = configuration.GetSection(Section).GetSection(name).GetChildren()
            .ToDictionary(one => one.Key, one => one.Value, StringComparer.OrdinalIgnoreCase);
        foreach (var (key, value) in settings)
        {
            if (KeyVaultReference.Error($"{Section}__{name}__{key}", value) is { } error)
                throw new EventHubException(error);
        }

        if (settings.Keys.Except(s_keys, StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } unknown)
            throw new EventHubException($"There is no setting {Section}__{name}__{unknown}. Use {string.Join(", ", s_keys)}.");
        if (settings.GetValueOrDefault("url") is not { Length: > 0 } urls)
        {
            var others = configuration.GetSection(Section).GetChildren().Select(one => one.Key)
                .Except([name], StringComparer.OrdinalIgnoreCase);
            throw new EventHubException(
                $"There is no schema registry '{name}'.{NearestName.Hint(name, others)} Set {Section}__{name}__url to define it.");
        }

        if (!urls.Split(',').All(IsPlainUrl))
            throw new EventHubException(
                $"The setting {Section}__{name}__url must be HTTP or HTTPS URLs without credentials, separated by commas.");

        // Few attempts: the stream retries by itself, for as long as it takes.
        var config = new SchemaRegistryConfig { Url = urls, RequestTimeoutMs = 5_000, MaxRetries = 2, RetriesWaitMs = 100 };
        if (settings.GetValueOrDefault("username") is { Length: > 0 } user)
            (config.BasicAuthCredentialsSource, config.BasicAuthUserInfo) =
                (AuthCredentialsSource.UserInfo, $"{user}:{settings.GetValueOrDefault("password")}");
        if (settings.GetValueOrDefault("sslCaLocation") is { Length: > 0 } authority)
            config.SslCaLocation = authority;
        if (settings.GetValueOrDefault("sslKeystoreLocation") is { Length: > 0 } keystore)
            (config.SslKeystoreLocation, config.SslKeystorePassword) = (keystore, settings.GetValueOrDefault("sslKeystorePassword") ?? "");
        return config;
    }

    private static bool IsPlainUrl(string url) =>
        Uri.TryCreate(url, UriKind.Absolute, out var uri) && uri is { Scheme: "http" or "https", UserInfo: "" };
}
