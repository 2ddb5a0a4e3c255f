namespace Pipeline.Gateway;

/// <summary>An error for the client.</summary>
/// <param name="state">One of <see cref="SqlState"/>.</param>
/// <param name="message">What is wrong, and what to do.</param>
internal sealed class PgException(string state, string message) : Exception(message)
{
    public string State => state;

    public static PgException Protocol(string message) => new(SqlState.ProtocolViolation, message);

    public static PgException Unsupported(string message) => new(SqlState.NotSupported, message);
}
