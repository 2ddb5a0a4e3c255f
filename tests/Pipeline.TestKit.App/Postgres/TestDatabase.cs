using Npgsql;

namespace Pipeline.Tests.Postgres;

/// <summary>A database for the tests of one class, on the server in <c>PIPELINE_TEST_POSTGRES</c>. It is created at first use.</summary>
public sealed class TestDatabase : IDisposable
{
    private const string Missing = "This test needs a PostgreSQL server in PIPELINE_TEST_POSTGRES; .ci/with-postgres starts one.";

    private static readonly string? s_server = Environment.GetEnvironmentVariable("PIPELINE_TEST_POSTGRES");

    private readonly string _name = $"pipeline_{Guid.NewGuid():N}";
    private string? _connectionString;

    /// <summary>What follows its name in CREATE DATABASE.</summary>
    public string Options { get; init; } = "";

    /// <summary>The connection string. Without a server it skips the test, or fails it under CI=true.</summary>
    public string ConnectionString => _connectionString ??= Create();

    /// <summary>The settings of an app in which it is the connection <c>db</c>.</summary>
    public Dictionary<string, string?> Settings => new() { ["PipelinePostgres:db"] = ConnectionString };

    /// <summary>Runs statements, and returns the first column of their rows.</summary>
    public List<string> Run(string sql) => Run(ConnectionString, sql);

    public void Dispose()
    {
        if (_connectionString is not null) Run(s_server!, $"DROP DATABASE {_name} WITH (FORCE)");
    }

    private static List<string> Run(string connectionString, string sql)
    {
        using var connection = new NpgsqlConnection(
            $"{connectionString};Pooling=false;Timeout=120;Command Timeout=300;GSS Encryption Mode=Disable");
        connection.Open();
        using var command = new NpgsqlCommand(sql, connection) { AllResultTypesAreUnknown = true };
        using var reader = command.ExecuteReader();
        var values = new List<string>();
        while (reader.Read()) values.Add(reader.GetString(0));
        return values;
    }

    // With settings that would garble values if the connector relied on the defaults.
    private string Create()
    {
        Assert.False(string.IsNullOrEmpty(s_server) && Environment.GetEnvironmentVariable("CI") == "true", Missing);
        Assert.SkipWhen(string.IsNullOrEmpty(s_server), Missing);
        Run(s_server!, $"CREATE DATABASE {_name} {Options}");
        string[] settings = ["TimeZone = 'UTC+7'", "DateStyle = 'German'", "IntervalStyle = 'iso_8601'", "bytea_output = 'escape'",
            "extra_float_digits = -3"];
        Run(s_server!, string.Concat(settings.Select(setting => $"ALTER DATABASE {_name} SET {setting};")));
        return $"{s_server};Database={_name};Timeout=120";
    }
}
