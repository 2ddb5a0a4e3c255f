using System.Net;
using System.Net.Security;

namespace Pipeline.Gateway;

/// <summary>Where the SQL endpoint listens, and which app it serves.</summary>
/// <param name="Address">The address and port; port 0 picks a free one.</param>
/// <param name="App">The app's URL.</param>
internal sealed record GatewayOptions(IPEndPoint Address, Uri App)
{
    /// <summary>Whether SQL means what it does in PostgreSQL, and not what it does in DuckDB.</summary>
    public bool IsPostgres { get; init; }

    /// <summary>Whether each statement commits by itself, also after BEGIN. With DuckDB's SQL, it always does.</summary>
    public bool IsAutocommit { get; init; }

    /// <summary>Whether a transaction's changes are staged until it commits.</summary>
    public bool HasTransactions => IsPostgres && !IsAutocommit;

    /// <summary>Receives what an operator should know of the clients.</summary>
    public Action<string> Warn { get; init; } = _ => { };

    /// <summary>Gives the certificate for a new connection; null for no TLS.</summary>
    public Func<SslStreamCertificateContext>? Certificate { get; init; }

    /// <summary>Receives unexpected errors.</summary>
    public Action<string> Log { get; init; } = _ => { };

    public int MaxConnections { get; init; } = 500;

    /// <summary>How long a client may take to sign in.</summary>
    public TimeSpan StartupTimeout { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>Whether passwords would cross a network.</summary>
    public bool RequiresTls => !IPAddress.IsLoopback(Address.Address);
}
