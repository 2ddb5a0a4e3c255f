using System.Collections.Concurrent;
using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Gateway;

namespace Pipeline.EndToEnd.Gateway;

/// <summary>An app with a table and two views, a user of each role, and both ports of the SQL endpoint in front of it.</summary>
public sealed class GatewaySite : IAsyncLifetime
{
    private readonly Dictionary<string, string> _keys = [];
    private readonly ConcurrentQueue<string> _bugs = new();

    public RunningApp App { get; private set; } = null!;

    /// <summary>The port with DuckDB's SQL.</summary>
    internal GatewayServer Server { get; private set; } = null!;

    /// <summary>The port with PostgreSQL's SQL.</summary>
    internal GatewayServer PostgresServer { get; private set; } = null!;

    /// <summary>What the endpoint has logged as unexpected.</summary>
    public IReadOnlyCollection<string> Bugs => _bugs;

    public string KeyOf(string role) => _keys[role];

    public async ValueTask InitializeAsync()
    {
        App = await RunningApp.StartAsync();
        foreach (var role in AccessSettings.RoleWords)
            _keys[role] = (await App.Services.GetRequiredService<UserKeys>().AddAsync(role, role, null, default)).Key;
        var options = new GatewayOptions(new(IPAddress.Loopback, 0), App.Http.BaseAddress!) { Log = _bugs.Enqueue };
        Server = new GatewayServer(options);
        PostgresServer = new GatewayServer(options with { IsPostgres = true });
        await using var connection = await OpenAsync("submitter");
        await connection.ExecuteAsync("""
            create table sales as select range::int as id, ['north', 'south'][range % 2 + 1] as region,
              (range * 1.25)::decimal(10, 2) as amount, date '2026-01-01' + range::int as day, ['a', 'b c'] as tags from range(10);
            create view north as select id, amount from sales where region = 'north';
            create materialized view totals as select region, sum(amount) as amount from sales group by region
            """);
    }

    public Task<NpgsqlConnection> OpenAsync(string role = "analyst") => OpenAsync(Server, role);

    /// <summary>Connects to the port with PostgreSQL's SQL. The options are added to the connection string.</summary>
    public Task<NpgsqlConnection> OpenPostgresAsync(string role = "analyst", string options = "") =>
        OpenAsync(PostgresServer, role, options);

    public string PostgresUrl(string role) => $"postgresql://anyone:{KeyOf(role)}@{PostgresServer.Address}/pipeline";

    internal async Task<NpgsqlConnection> OpenAsync(GatewayServer server, string role, string options = "")
    {
        var connection = new NpgsqlConnection(
            $"Host=127.0.0.1;Port={server.Address.Port};Database=pipeline;Username={role};Password={_keys.GetValueOrDefault(role, role)};"
            + $"Timeout=120;Command Timeout=180;Pooling=false;Include Error Detail=true;{options}");
        await connection.OpenAsync();
        return connection;
    }

    public async ValueTask DisposeAsync()
    {
        await Server.DisposeAsync();
        await PostgresServer.DisposeAsync();
        await App.DisposeAsync();
        Assert.Empty(_bugs);
    }
}

/// <summary>The tests that share the endpoint.</summary>
[CollectionDefinition(Name)]
public sealed class GatewayTests : ICollectionFixture<GatewaySite>
{
    public const string Name = "gateway";
}

/// <summary>The tests that share another endpoint, to which they may add schemas and views.</summary>
[CollectionDefinition(Name)]
public sealed class PostgresPortTests : ICollectionFixture<GatewaySite>
{
    public const string Name = "postgres port";
}

/// <summary>Short ways to run a statement.</summary>
internal static class NpgsqlStatements
{
    public static NpgsqlCommand Command(this NpgsqlConnection connection, string sql, params object[] values)
    {
        var command = connection.CreateCommand();
        command.CommandText = sql;
        foreach (var value in values) command.Parameters.Add(value as NpgsqlParameter ?? new NpgsqlParameter { Value = value });
        return command;
    }

    public static async Task<int> ExecuteAsync(this NpgsqlConnection connection, string sql, params object[] values)
    {
        await using var command = connection.Command(sql, values);
        return await command.ExecuteNonQueryAsync();
    }

    public static async Task<object?> ScalarAsync(this NpgsqlConnection connection, string sql, params object[] values)
    {
        await using var command = connection.Command(sql, values);
        return await command.ExecuteScalarAsync();
    }

    /// <summary>The rows of all statements as the server prints them, with bars between values and semicolons between rows.</summary>
    public static async Task<string> TextAsync(this NpgsqlConnection connection, string sql, bool withNames = false)
    {
        await using var command = connection.Command(sql);
        command.AllResultTypesAreUnknown = true;
        await using var reader = await command.ExecuteReaderAsync();
        var rows = new List<string>();
        do
        {
            var columns = Enumerable.Range(0, reader.FieldCount).ToList();
            if (withNames) rows.Add(string.Join('|', columns.Select(reader.GetName)));
            while (await reader.ReadAsync()) rows.Add(string.Join('|', columns.Select(reader.GetValue)));
        }
        while (await reader.NextResultAsync());
        return string.Join("; ", rows);
    }

    public static Task<PostgresException> FailsAsync(this NpgsqlConnection connection, string sql) =>
        Assert.ThrowsAsync<PostgresException>(() => connection.ExecuteAsync(sql));
}
