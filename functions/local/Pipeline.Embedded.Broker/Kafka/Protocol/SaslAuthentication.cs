namespace Pipeline.Embedded.EventHubs.Kafka.Protocol;

/// <summary>How a client says who it is: it names a mechanism (<c>SaslHandshake</c>), then sends what that needs (<c>SaslAuthenticate</c>).</summary>
internal static class SaslAuthentication
{
    private const string Plain = "PLAIN";

    /// <summary>Answers a handshake: the one mechanism is user and password.</summary>
    public static void AnswerHandshake(MessageReader from, MessageWriter to)
    {
        to.Error(from.String() == Plain ? ErrorCode.None : ErrorCode.UnsupportedSaslMechanism);
        to.Array([Plain], static (to, mechanism) => to.String(mechanism));
    }

    /// <summary>Answers an authentication.</summary>
    /// <param name="to">Where to.</param>
    /// <param name="fault">Why the client is refused; null where it is let in.</param>
    public static void Write(MessageWriter to, string? fault)
    {
        to.Error(fault is null ? ErrorCode.None : ErrorCode.SaslAuthenticationFailed);
        to.String(fault);
        to.Bytes([]);
    }
}
