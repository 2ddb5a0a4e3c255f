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

    /// <summary>Whether the next message belongs to another statement, and not to the end of a round. It stays unread.</summary>
    public async Task<bool> HasMoreStatementsAsync(CancellationToken ct) =>
        await input.WaitToReadAsync(ct) && input.TryPeek(out var next) && next.Type is 'P' or 'B' or 'D' or 'E';

    /// <summary>The next message; null if the client has left.</summary>
    public async ValueTask<Message?> ReadAsync(CancellationToken ct) => await input.WaitToReadAsync(ct) ? await input.ReadAsync(ct) : null;
}
