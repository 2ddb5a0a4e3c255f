using Npgsql;
using Pipeline.EndToEnd.Fixtures;

namespace Pipeline.EndToEnd.Gateway;

/// <summary>An empty database on the real PostgreSQL, to compare the endpoint with.</summary>
internal sealed class ScratchPostgres : IAsyncDisposable
{
    private readonly string _name = $"scratch_{Guid.NewGuid():n}";
    private readonly NpgsqlConnection _admin;
    private readonly string _database;

    private ScratchPostgres(string server)
    {
        _admin = new NpgsqlConnection(server);
        _database = $"{server};Database={_name};Timezone=UTC";
        Connection = new NpgsqlConnection(_database);
    }

    public NpgsqlConnection Connection { get; }

    public static async Task<ScratchPostgres> CreateAsync()
    {
        var server = Environment.GetEnvironmentVariable("PIPELINE_TEST_POSTGRES");
        Requires.That(server is not null, "This test needs a PostgreSQL server in PIPELINE_TEST_POSTGRES.");
        var scratch = new ScratchPostgres($"{server};Pooling=false;Timeout=120;Command Timeout=180");
        await scratch._admin.OpenAsync();
        await scratch._admin.ExecuteAsync($"create database {scratch._name}");
        await scratch.Connection.OpenAsync();
        return scratch;
    }

    /// <summary>Another connection to it.</summary>
    public async Task<NpgsqlConnection> OpenAsync()
    {
        var connection = new NpgsqlConnection(_database);
        await connection.OpenAsync();
        return connection;
    }

    public async ValueTask DisposeAsync()
    {
        await Connection.DisposeAsync();
        await _admin.ExecuteAsync($"drop database {_name} with (force)");
        await _admin.DisposeAsync();
    }
}
