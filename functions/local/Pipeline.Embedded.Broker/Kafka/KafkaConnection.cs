using System.Buffers;
using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Pipeline.Embedded.EventHubs.Kafka.Protocol;

namespace Pipeline.Embedded.EventHubs.Kafka;

/// <summary>
/// One client's connection. Requests are answered in the order in which they come; the next batch of records is taken up while those
/// before it are on their way to the disk, so that they are written together.
/// </summary>
internal sealed class KafkaConnection : IDisposable
{
    private const int LargestRequest = 16 << 20;
    private const int LargestRequestOfAStranger = 64 << 10;
    private const int SmallestRequest = 8;
    private const int MostUnanswered = 5;

    private static readonly TimeSpan s_handshakeTime = TimeSpan.FromSeconds(30);

    private readonly NetworkStream _stream;
    private readonly KafkaServices _services;
    private readonly RequestHandler _handler;
    private readonly CancellationTokenSource _gone = new();
    private readonly byte[] _length = new byte[sizeof(int)];

    /// <summary>Takes a socket, which is closed with the connection.</summary>
    public KafkaConnection(Socket socket, KafkaServices services)
    {
        socket.NoDelay = true;
        _stream = new NetworkStream(socket, ownsSocket: true);
        _services = services;
        _handler = new RequestHandler(services, ((IPEndPoint)socket.LocalEndPoint!).Port);
    }

    /// <summary>Serves the client until it leaves, does what it may not, or is stopped.</summary>
    public async Task RunAsync()
    {
        var answers = Channel.CreateBounded<Task<MessageWriter?>>(MostUnanswered);
        var sending = SendAsync(answers.Reader);
        using var handshake = _services.Time.CreateTimer(_ =>
        {
            if (!_handler.IsAuthenticated) Stop();
        }, null, s_handshakeTime, Timeout.InfiniteTimeSpan);
        var next = ReceiveAsync();
        while (await next is { } request)
        {
            // Reading on tells that the client has left, also while it waits for an answer.
            next = ReceiveAsync();
            var answer = AnswerAsync(request);
            await answers.Writer.WriteAsync(answer);
            if (request.Api != ApiKey.Produce) await ((Task)answer).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        answers.Writer.Complete();
        await sending;
        _handler.Dispose();
        Dispose();
    }

    /// <summary>Takes no more requests; the connection ends when those that are there have been answered.</summary>
    public void Stop() => _gone.Cancel();

    /// <summary>Cuts the client off.</summary>
    public void Dispose() => _stream.Dispose();

    private async Task<Request?> ReceiveAsync()
    {
        try
        {
            await _stream.ReadExactlyAsync(_length, _gone.Token);
            var length = CheckLength(BinaryPrimitives.ReadInt32BigEndian(_length));
            var buffer = ArrayPool<byte>.Shared.Rent(length);
            await _stream.ReadExactlyAsync(buffer.AsMemory(0, length), _gone.Token);
            return new Request(buffer, length);
        }
        catch (FormatException e)
        {
            _services.Logger.LogWarning("A Kafka client was disconnected: {Reason}", e.Message);
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException or OperationCanceledException)
        {
            // The client has left, or the endpoint stops.
        }

        await _gone.CancelAsync();
        return null;
    }

    private int CheckLength(int length)
    {
        const int TlsHello = 0x160301;
        if (length >> 8 == TlsHello) throw new FormatException("It uses TLS. Set its security protocol to SASL_PLAINTEXT.");
        var largest = _handler.IsAuthenticated ? LargestRequest : LargestRequestOfAStranger;
        return length >= SmallestRequest && length <= largest
            ? length
            : throw new FormatException($"It announced a request of {length} bytes; the valid range is {SmallestRequest} to {largest}.");
    }

    private async Task<MessageWriter?> AnswerAsync(Request request)
    {
        try
        {
            var from = new MessageReader(request.Buffer.AsMemory(0, request.Length));
            var header = RequestHeader.Read(from);
            var to = new MessageWriter();
            to.Int32(0);
            to.Int32(header.CorrelationId);
            var isWanted = await _handler.AnswerAsync(header, from, to, _gone.Token);
            to.Int32At(0, to.Length - sizeof(int));
            if (isWanted) return to;
            to.Dispose();
            return null;
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(request.Buffer);
        }
    }

    private async Task SendAsync(ChannelReader<Task<MessageWriter?>> answers)
    {
        await foreach (var answer in answers.ReadAllAsync())
        {
            try
            {
                using var message = await answer;
                if (message is not null) await _stream.WriteAsync(message.Written);
            }
            catch (FormatException e)
            {
                _services.Logger.LogWarning("A Kafka client was disconnected: {Reason}", e.Message);
                Dispose();
            }
            catch (Exception e) when (e is IOException or ObjectDisposedException or OperationCanceledException)
            {
                _services.Logger.LogDebug(e, "A Kafka client disconnected before the response was sent.");
                Dispose();
            }
            catch (Exception e)
            {
                _services.Logger.LogError(e, "A Kafka client request failed.");
                Dispose();
            }
        }
    }

    private readonly record struct Request(byte[] Buffer, int Length)
    {
        public ApiKey Api => (ApiKey)BinaryPrimitives.ReadInt16BigEndian(Buffer);
    }
}
