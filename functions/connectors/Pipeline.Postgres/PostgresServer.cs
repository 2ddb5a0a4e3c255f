using Npgsql;
using Pipeline.Storage;

namespace Pipeline.Postgres;

/// <summary>A connection pool, whose transactions are retried after transient errors.</summary>
internal sealed class PostgresServer : IDisposable
{
    private const int MaxAttempts = 3;

    // The operator's connection string overrides them. A reset would drop the staging tables, and all settings end with their transaction.
    private const string Defaults = "Application Name=pipeline;Maximum Pool Size=8;Command Timeout=1800;Tcp Keepalive=true;"
        + "GSS Encryption Mode=Disable;No Reset On Close=true";

    // Values travel as text, whose form must not depend on the server's configuration.
    private const string Settings = """
        SET LOCAL TimeZone = 'UTC'; SET LOCAL DateStyle = 'ISO, YMD'; SET LOCAL IntervalStyle = 'postgres';
        SET LOCAL extra_float_digits = 3; SET LOCAL bytea_output = 'hex'; SET LOCAL standard_conforming_strings = on;
        SET LOCAL lock_timeout = '30s'
        """;

    private readonly string _name;
    private readonly TimeProvider _time;
    private readonly NpgsqlDataSource _source;

    // Npgsql's own wait for a free connection times out after seconds, and a range may take minutes.
    private readonly SemaphoreSlim _free;

    /// <exception cref="StorageException">The connection string is invalid.</exception>
    public PostgresServer(string name, string connectionString, TimeProvider time)
    {
        (_name, _time) = (name, time);
        try
        {
            var settings = new NpgsqlConnectionStringBuilder($"{Defaults};{connectionString}");
            _source = NpgsqlDataSource.Create(settings);
            _free = new SemaphoreSlim(Math.Max(1, settings.MaxPoolSize));
        }
        catch (Exception e) when (e is ArgumentException or FormatException or KeyNotFoundException or NotSupportedException)
        {
            // Npgsql's message may quote the password.
            throw new StorageException($"The setting {IDatabases.Section}__{name} is not a valid connection string. "
                + "Use the form Host=db.example.com;Database=shop;Username=pipeline;Password=….");
        }
    }

    /// <summary>Runs work in a transaction, and commits it. The work may run again.</summary>
    /// <exception cref="StorageException">It failed; the message has the server's reason.</exception>
    public async Task<T> RunAsync<T>(bool readOnly, Func<NpgsqlConnection, Task<T>> work, CancellationToken ct)
    {
        for (var attempt = 1; ; attempt++)
        {
            await _free.WaitAsync(ct);
            try
            {
                await using var connection = await _source.OpenConnectionAsync(ct);
                await using var transaction = await connection.BeginTransactionAsync(ct);
                await connection.ExecuteAsync(readOnly ? $"SET TRANSACTION READ ONLY; {Settings}" : Settings, ct);
                var result = await work(connection);
                await transaction.CommitAsync(ct);
                return result;
            }
            catch (Exception e) when (e is NpgsqlException or System.Net.Sockets.SocketException)
            {
                ct.ThrowIfCancellationRequested();
                var isTransient = e is not NpgsqlException { IsTransient: false };
                if (!isTransient || attempt == MaxAttempts)
                    throw new StorageException($"PostgreSQL connection '{_name}': {Reason(e)}") { IsTransient = isTransient };
            }
            finally
            {
                _free.Release();
            }

            await Task.Delay(TimeSpan.FromMilliseconds(250 * attempt * attempt), _time, ct);
        }
    }

    public void Dispose()
    {
        _source.Dispose();
        _free.Dispose();
    }

    private static string Reason(Exception error) => error switch
    {
        PostgresException e => $"{e.MessageText} (SQLSTATE {e.SqlState}{(e.Where is null ? "" : $"; {e.Where}")}). {e.Hint}".TrimEnd(),
        { InnerException: { } cause } => $"{error.Message.TrimEnd('.')}: {cause.Message.TrimEnd('.')}.",
        _ => error.Message,
    };
}

/// <summary>Runs statements.</summary>
internal static class PostgresCommands
{
    /// <summary>Runs a statement.</summary>
    public static Task ExecuteAsync(this NpgsqlConnection connection, string sql, CancellationToken ct) =>
        connection.QueryAsync(sql, [], _ => 0, ct);

    /// <summary>Runs a query with the parameters <c>$1</c>, <c>$2</c> and so on.</summary>
    public static async Task<List<T>> QueryAsync<T>(
        this NpgsqlConnection connection, string sql, object[] parameters, Func<NpgsqlDataReader, T> read, CancellationToken ct)
    {
        await using var command = new NpgsqlCommand(sql, connection);
        foreach (var value in parameters) command.Parameters.Add(new NpgsqlParameter { Value = value });
        await using var reader = await command.ExecuteReaderAsync(ct);
        var rows = new List<T>();
        while (await reader.ReadAsync(ct)) rows.Add(read(reader));
        return rows;
    }
}
