using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Pipeline.Embedded.EventHubs;

namespace Pipeline.Embedded.Hosting;

/// <summary>
/// Brings the app's settings together; the later wins: host.json, local.settings.json, the environment, the start's options.
/// </summary>
internal static class HostConfiguration
{
    private const string StorageKey = "AzureWebJobsStorage";
    private const string StoreRootKey = "Pipeline:StoreRoot";

    private static readonly JsonDocumentOptions s_json = new() { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true };

    /// <summary>Adds all settings to a configuration.</summary>
    /// <exception cref="EmbeddedHostException">A file is not what it should be.</exception>
    public static void Fill(IConfigurationManager configuration, EmbeddedHostOptions options)
    {
        configuration.AddInMemoryCollection(EventHubsSettings.HubNames);
        var hostJson = FindHostJson(options, Directory.GetCurrentDirectory());
        if (hostJson is not null) AddHostJson(configuration, hostJson);
        else if (HostsPipeline(options)) AddOwnHostJson(configuration);
        var localSettings = LocalSettingsOf(hostJson);
        if (File.Exists(localSettings)) AddLocalSettings(configuration, localSettings);
        configuration.AddEnvironmentVariables();
        configuration.AddInMemoryCollection(options.Settings);
        if (!string.IsNullOrEmpty(options.StorageConnectionString))
            configuration.AddInMemoryCollection([new(StorageKey, options.StorageConnectionString)]);
        if (!NamesStorage(configuration))
            configuration.AddInMemoryCollection([new(StoreRootKey, StoreOf(options))]);
    }

    /// <summary>The directory of objects within the app's folder.</summary>
    public static string StoreOf(EmbeddedHostOptions options) => Path.Combine(Path.GetFullPath(options.Root), "store");

    private static bool NamesStorage(IConfiguration configuration) =>
        new[] { StorageKey, $"{StorageKey}:accountName", $"{StorageKey}:blobServiceUri", StoreRootKey }
            .Any(key => !string.IsNullOrEmpty(configuration[key]));

    /// <summary>The path of local.settings.json, which need not be there.</summary>
    /// <param name="hostJson">What <see cref="FindHostJson"/> has found.</param>
    public static string LocalSettingsOf(string? hostJson) => Path.Combine(Path.GetDirectoryName(hostJson) ?? AppContext.BaseDirectory, "local.settings.json");

    /// <summary>The path of the app's host.json; null where it has no file of its own.</summary>
    /// <param name="options">The app.</param>
    /// <param name="workingFolder">Where the process was started.</param>
    /// <exception cref="EmbeddedHostException">The options name a file that is not there.</exception>
    public static string? FindHostJson(EmbeddedHostOptions options, string workingFolder)
    {
        if (options.HostJson is { } given)
        {
            return File.Exists(given)
                ? Path.GetFullPath(given)
                : throw new EmbeddedHostException($"There is no host.json at {Path.GetFullPath(given)}.");
        }

        var (here, beside) = (Path.Combine(workingFolder, "host.json"), Path.Combine(AppContext.BaseDirectory, "host.json"));
        if (File.Exists(here) && (!HostsPipeline(options) || IsOfPipeline(here) || IsCopy(here, beside))) return here;
        return File.Exists(beside) ? beside : null;
    }

    private static bool HostsPipeline(EmbeddedHostOptions options) => options.FunctionTypes is null && options.FunctionAssemblies.Contains(typeof(PipelineApp).Assembly);

    // Somebody may work in the folder of another function app, whose settings are not for this one. Pipeline's routes have their own prefix, and its
    // task hub a name.
    private static bool IsOfPipeline(string path)
    {
        using var document = Read(path);
        return Text("http", "routePrefix") is "" && Text("durableTask", "hubName") is "pipeline";

        string? Text(string extension, string name) =>
            document.RootElement.TryGetProperty("extensions", out var extensions) && extensions.ValueKind == JsonValueKind.Object
            && extensions.TryGetProperty(extension, out var settings) && settings.ValueKind == JsonValueKind.Object
            && settings.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String ? value.GetString() : null;
    }

    private static bool IsCopy(string path, string of) =>
        File.Exists(of) && PortableFile.ReadAllBytes(path).AsSpan().SequenceEqual(PortableFile.ReadAllBytes(of));

    // Programs that use Pipeline as a package have no such file unless they make one.
    private static void AddOwnHostJson(IConfigurationManager configuration)
    {
        using var stream = typeof(HostConfiguration).Assembly.GetManifestResourceStream("host.json")!;
        using var document = JsonDocument.Parse(stream, s_json);
        AddHostJson(configuration, document);
    }

    private static void AddHostJson(IConfigurationManager configuration, string path)
    {
        using var document = Read(path);
        if (!document.RootElement.TryGetProperty("version", out var version) || version.ToString() != "2.0")
            throw new EmbeddedHostException($"{path}: \"version\": \"2.0\" is required.");
        CheckLogLevels(document.RootElement, path);
        try
        {
            AddHostJson(configuration, document);
        }
        catch (FormatException e)
        {
            throw new EmbeddedHostException($"{path}: {e.Message}", e);
        }
    }

    private static void AddHostJson(IConfigurationManager configuration, JsonDocument document) =>
        configuration.AddJsonStream(new MemoryStream(Encoding.UTF8.GetBytes($$"""{"{{HostSettings.Section}}":{{document.RootElement.GetRawText()}}}""")));

    private static void CheckLogLevels(JsonElement root, string path)
    {
        if (!root.TryGetProperty("logging", out var logging) || logging.ValueKind != JsonValueKind.Object ||
            !logging.TryGetProperty("logLevel", out var levels) || levels.ValueKind != JsonValueKind.Object)
        {
            return;
        }

        foreach (var level in levels.EnumerateObject())
        {
            if (!Enum.TryParse<LogLevel>(level.Value.ToString(), ignoreCase: true, out _))
            {
                throw new EmbeddedHostException(
                    $"{path}: logging.logLevel.{level.Name} is '{level.Value}'; it must be one of " +
                    $"{string.Join(", ", Enum.GetNames<LogLevel>())}.");
            }
        }
    }

    private static void AddLocalSettings(IConfigurationManager configuration, string path)
    {
        using var document = Read(path);
        if (document.RootElement.TryGetProperty("IsEncrypted", out var encrypted) && encrypted.ValueKind == JsonValueKind.True)
            throw new EmbeddedHostException($"{path} is encrypted. Decrypt it with 'func settings decrypt'.");
        if (!document.RootElement.TryGetProperty("Values", out var values)) return;
        if (values.ValueKind != JsonValueKind.Object)
            throw new EmbeddedHostException($"{path}: \"Values\" must be an object with string values.");

        // They stand for environment variables, in which two underscores separate the parts of a name.
        configuration.AddInMemoryCollection(values.EnumerateObject().Select(value =>
            new KeyValuePair<string, string?>(value.Name.Replace("__", ":"), value.Value.ToString())));
    }

    private static JsonDocument Read(string path)
    {
        JsonDocument document;
        try
        {
            document = JsonDocument.Parse(PortableFile.ReadAllText(path), s_json);
        }
        catch (JsonException e)
        {
            throw new EmbeddedHostException($"{path} is not valid JSON: {e.Message}", e);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new EmbeddedHostException($"Cannot read {path}: {e.Message}", e);
        }

        if (document.RootElement.ValueKind == JsonValueKind.Object) return document;
        document.Dispose();
        throw new EmbeddedHostException($"{path} must contain a JSON object.");
    }
}
