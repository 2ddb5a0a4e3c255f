using Npgsql;
using Pipeline.EndToEnd.Gateway;
using Pipeline.Tests.Postgres;

namespace Pipeline.EndToEnd.PostgresDialect;

/// <summary>An app and a database of a real PostgreSQL, both with the tables of <c>tables.sql</c>.</summary>
public sealed class DialectSite : IAsyncLifetime
{
    private const string Defaults = "set DateStyle = 'ISO, MDY'; set IntervalStyle = postgres; set bytea_output = hex; set jit = off; "
        + "set extra_float_digits = 1; set time zone 'UTC'";

    private readonly TestDatabase _database = new() { Options = "TEMPLATE template0 LC_COLLATE 'C' LC_CTYPE 'C.UTF-8'" };
    private bool _hasTables;

    public GatewaySite Gateway { get; } = new();

    public async ValueTask InitializeAsync()
    {
        await Gateway.InitializeAsync();
        await using var connection = await OpenPipelineAsync();
        // One by one, so that each statement is a version of its table.
        foreach (var sql in SqlGrammar.Read("tables.sql").Split(';')) await connection.ExecuteAsync(sql);
    }

    public Task<NpgsqlConnection> OpenPipelineAsync() => Gateway.OpenPostgresAsync("submitter");

    public async Task<NpgsqlConnection> OpenPostgresAsync()
    {
        var connection =
            new NpgsqlConnection($"{_database.ConnectionString};Pooling=false;Command Timeout=300;GSS Encryption Mode=Disable");
        await connection.OpenAsync();
        await connection.ExecuteAsync(Defaults);
        if (!_hasTables) await connection.ExecuteAsync(SqlGrammar.Read("tables.sql"));
        _hasTables = true;
        return connection;
    }

    public async ValueTask DisposeAsync()
    {
        await Gateway.DisposeAsync();
        _database.Dispose();
    }
}

/// <summary>The tests that share a <see cref="DialectSite"/>.</summary>
[CollectionDefinition(Name)]
public sealed class DialectTests : ICollectionFixture<DialectSite>
{
    public const string Name = "dialect";
}
