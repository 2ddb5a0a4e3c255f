using System.Threading.Channels;

namespace Pipeline.Gateway;

/// <summary>Both directions of a connection, for the statement that is running.</summary>
internal sealed class ClientChannel(Stream stream, MessageWriter output, ChannelReader<Message> input, CancellationToken closed)
{
    private const int FlushBytes = 64 << 10;

    public MessageWriter Out => output;

    /// <summary>Whether enough is buffered to send it.</summary>
    public bool IsFull => output.Length >= FlushBytes;

    /// <summary>Sends what is buffered. Cancelling the statement must not interrupt it: the client would get half a message.</summary>
    public Task FlushAsync() => output.FlushAsync(stream, closed);

    /// <summary>The next message; null if the client has left.</summary>
    public async ValueTask<Message?> ReadAsync(CancellationToken ct) => await input.WaitToReadAsync(ct) ? await input.ReadAsync(ct) : null;
}
