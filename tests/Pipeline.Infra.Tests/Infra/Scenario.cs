using System.Globalization;
using System.Text.Json;

namespace Pipeline.Tests.Infra;

/// <summary>A way to deploy: what <c>azd env set</c> has set.</summary>
/// <param name="Name">What it is called in tests.</param>
/// <param name="Settings">The environment's variables, beside its name and location.</param>
internal sealed record Scenario(string Name, params (string Name, string Value)[] Settings)
{
    /// <summary>The app's settings before the deployment; none in a new environment.</summary>
    public IReadOnlyDictionary<string, string> Existing { get; init; } = new Dictionary<string, string>();

    /// <summary>The ways that tests go.</summary>
    public static IReadOnlyList<Scenario> All { get; } =
    [
        new("public"),
        new("private", ("PIPELINE_VNET_ENABLED", "true"), ("PIPELINE_ALERT_EMAIL", "operators@example.com"),
            ("PIPELINE_ENTRA_CLIENT_ID", "none")),
        new("private-scheduler", ("PIPELINE_VNET_ENABLED", "true"), ("PIPELINE_DURABLE_BACKEND", "durableTaskScheduler"),
            ("PIPELINE_REDIS_SKU", "Balanced_B0"), ("PIPELINE_MAXIMUM_INSTANCES", "1000"),
            ("PIPELINE_DURABLE_TASK_SKU", "Dedicated"), ("PIPELINE_ZONE_REDUNDANT", "true"), ("PIPELINE_INSTANCE_MEMORY_MB", "4096")),
        new("scheduler", ("PIPELINE_DURABLE_BACKEND", "durableTaskScheduler"), ("PIPELINE_INPUT_HUBS", "a, b, c, d"), ("PIPELINE_OUTPUT_HUBS", "executions"),
            ("PIPELINE_ALWAYS_READY", "http=1,function:StreamHub1=2")),
        new("kafka-only", ("PIPELINE_INPUT_HUBS", "none"), ("PIPELINE_STREAMS", "true")),
        new("no-streams", ("PIPELINE_INPUT_HUBS", "none"), ("PIPELINE_MAXIMUM_INSTANCES", "1"), ("PIPELINE_SIGN_IN", "app"), ("PIPELINE_ENTRA_CLIENT_ID", "00000000-0000-0000-0000-00000000c11e")),
    ];

    /// <summary>Their names, for theories.</summary>
    public static TheoryData<string> Names => new(All.Select(scenario => scenario.Name));

    /// <summary>The parameters as a Bicep parameter file; azd turns texts into the types that the template declares, and so does this.</summary>
    public string ParameterFile(string template, JsonElement declared)
    {
        var variables = Settings.Append(("AZURE_ENV_NAME", "test")).Append(("AZURE_LOCATION", "westeurope"))
            .ToDictionary(pair => pair.Item1, pair => pair.Item2, StringComparer.Ordinal);
        var lines = AzdParameters.Read(variables, declared).Select(pair => $"param {pair.Key} = " + declared.GetProperty(pair.Key).GetProperty("type").GetString() switch
        {
            "bool" => bool.Parse(pair.Value) ? "true" : "false",
            "int" => int.Parse(pair.Value, CultureInfo.InvariantCulture).ToString(CultureInfo.InvariantCulture),
            "string" => $"'{pair.Value.Replace("'", "\\'", StringComparison.Ordinal)}'",
            var other => throw new InvalidDataException($"The parameter {pair.Key} is of the type {other}, which no environment variable can give."),
        });
        return $"using '{template}'\n{string.Join('\n', lines)}\n";
    }

    /// <inheritdoc/>
    public override string ToString() => Name;
}
