using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Sql;
using Pipeline.Storage;
using Pipeline.Streams;

namespace Pipeline.Postgres;

/// <summary>The PostgreSQL servers that the settings name. All jobs and streams on this instance share them.</summary>
internal sealed class PostgresDatabases(IConfiguration configuration, TimeProvider time) : IDatabases, IDisposable
{
    private readonly Dictionary<string, PostgresServer> _servers = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Adds the source and the sinks. Npgsql is loaded when a connection is first used.</summary>
    public static void Register(IServiceCollection services, IConfiguration configuration) => services
        .AddSingleton(provider => new PostgresDatabases(configuration, provider.GetRequiredService<TimeProvider>()))
        .AddSingleton<IDatabases>(provider => provider.GetRequiredService<PostgresDatabases>())
        .AddSingleton<IStreamSinkKind, PostgresSinkKind>();

    public bool Has(string connection) => IDatabases.ConnectionString(configuration, connection) is not null;

    /// <summary>The message for a connection that the settings lack.</summary>
    public string Unknown(string connection) => $"There is no PostgreSQL connection '{connection}'."
        + NearestName.Hint(connection, configuration.GetSection(IDatabases.Section).GetChildren().Select(setting => setting.Key))
        + $" Set {IDatabases.Section}__{connection} to define it.";

    /// <summary>A server; it connects when it is first used.</summary>
    /// <exception cref="StorageException">Its setting is missing or invalid.</exception>
    public PostgresServer Server(string connection)
    {
        lock (_servers)
        {
            if (_servers.TryGetValue(connection, out var known)) return known;
            var setting = IDatabases.ConnectionString(configuration, connection) ?? throw new StorageException(Unknown(connection));
            if (KeyVaultReference.Error($"{IDatabases.Section}__{connection}", setting) is { } error) throw new StorageException(error);
            return _servers[connection] = new PostgresServer(connection, setting, time);
        }
    }

    public Task<DatasetSnapshot> FindAsync(ConnectedName name, CancellationToken ct) =>
        configuration.GetSection(StorageConnection.Section).GetSection(name.Connection).Exists()
            ? throw new StorageException($"'{name.Connection}' names both a storage connection and a PostgreSQL connection. Rename one.")
            : PostgresSource.FindAsync(Server(name.Connection), name, ct);

    public Task<LocalSlice> FetchAsync(ParquetSlice slice, TaskFolder folder, CancellationToken ct) =>
        PostgresSource.FetchAsync(Server(ConnectedName.Parse(slice.Path)!.Connection), slice, folder, ct);

    public Task CheckAsync(DatabaseSink sink, IReadOnlyList<ColumnSchema> columns, CancellationToken ct) =>
        new PostgresUpsert(Server(sink.Connection), sink, columns).CheckAsync(ct);

    public Task UpsertAsync(DatabaseSink sink, IReadOnlyList<ColumnSchema> columns, IAsyncEnumerable<string> files, CancellationToken ct) =>
        new PostgresUpsert(Server(sink.Connection), sink, columns).RunAsync(files, ct);

    public void Dispose()
    {
        lock (_servers)
        {
            foreach (var server in _servers.Values) server.Dispose();
            _servers.Clear();
        }
    }
}
