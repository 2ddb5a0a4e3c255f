using System.Text;
using CsCheck;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Embedded.EventHubs;
using Pipeline.Embedded.EventHubs.Kafka;
using Pipeline.Embedded.EventHubs.Kafka.Groups;
using Pipeline.Embedded.EventHubs.Kafka.Protocol;
using Pipeline.Embedded.EventHubs.Kafka.Topics;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.EventHubs.Kafka;

/// <summary>Whatever a client asks, it is answered, cut off or left waiting; nothing else happens to the endpoint.</summary>
public sealed class RequestHandlerTests : IDisposable
{
    private const string Key = "a key of the tests";
    private const string Topic = "t";

    private readonly TemporaryFolder _folder = new();
    private readonly EventHub _hub;
    private readonly GroupCoordinator _groups = new(new FakeTimeProvider());
    private readonly RequestHandler _handler;

    public RequestHandlerTests()
    {
        _hub = EventHub.Open(_folder.Path, new HubDeclaration(Topic, 1), TimeProvider.System, NullLogger.Instance);
        var hubs = new Dictionary<string, EventHub> { [Topic] = _hub };
        _handler = new RequestHandler(new KafkaServices(
            hubs, new TopicWriter(hubs, NullLogger.Instance), _groups, new CommittedOffsets(hubs, NullLogger.Instance),
            new PlainCredentials(Key), new TopicCreator(new HubStore(_folder.Path, new EventHubsOptions())),
            new FakeTimeProvider(), NullLogger.Instance), 9093);
    }

    public void Dispose()
    {
        _handler.Dispose();
        _groups.Dispose();
        _hub.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData($"\0$ConnectionString\0Endpoint=sb://localhost;SharedAccessKeyName=RootManageSharedAccessKey;SharedAccessKey={Key}", true)]
    [InlineData($"\0$ConnectionString\0Endpoint=sb://localhost;SharedAccessKeyName=RootManageSharedAccessKey;SharedAccessKey={Key};EntityPath={Topic}", true)]
    [InlineData($"\0$ConnectionString\0Endpoint=sb://localhost;SharedAccessKeyName=other;SharedAccessKey={Key}", false)]
    [InlineData("\0$ConnectionString\0Endpoint=sb://localhost;SharedAccessKeyName=RootManageSharedAccessKey", false)]
    [InlineData($"\0root\0{Key}", false)]
    [InlineData("", false)]
    public async Task Authenticate_TheConnectionString_OpensTheRest(string token, bool isRight)
    {
        await AnswerAsync(ApiKey.SaslAuthenticate, 0, Authentication(token), default);

        Assert.Equal(isRight, _handler.IsAuthenticated);
        if (isRight) Assert.True(await AnswerAsync(ApiKey.Heartbeat, 0, new byte[8], default));
        else await Assert.ThrowsAsync<FormatException>(() => AnswerAsync(ApiKey.Heartbeat, 0, new byte[8], default));
    }

    [Fact]
    public async Task Answer_AnyRequest_IsAnAnswerTheEndOrAWait()
    {
        await AnswerAsync(ApiKey.SaslAuthenticate, 0, Authentication($"\0$ConnectionString\0SharedAccessKeyName=RootManageSharedAccessKey;SharedAccessKey={Key}"), default);
        var apis = Enum.GetValues<ApiKey>().SelectMany(api => Enumerable.Range(0, 11).Select(version => (Api: api, Version: (short)version)))
            .Where(request => ApiVersions.AreServed(request.Api, request.Version)).ToArray();
        // Small numbers lead further into a request than large ones, and one of them is the topic's name.
        var anyByte = Gen.Frequency((12, Gen.Const((byte)0)), (6, Gen.Const((byte)1)), (2, Gen.Const((byte)Topic[0])), (1, Gen.Byte));

        await Gen.Select(Gen.Int[0, apis.Length - 1].Select(i => apis[i]), anyByte.Array[0, 90]).SampleAsync(async (request, body) =>
        {
            try
            {
                await AnswerAsync(request.Api, request.Version, body, new CancellationToken(canceled: true));
            }
            catch (Exception e) when (e is FormatException or OperationCanceledException)
            {
                // The connection ends.
            }
        }, iter: 20_000, threads: 1);
    }

    private static byte[] Authentication(string token)
    {
        using var request = new MessageWriter();
        request.Bytes(Encoding.UTF8.GetBytes(token));
        return request.Written.ToArray();
    }

    private async Task<bool> AnswerAsync(ApiKey api, short version, byte[] body, CancellationToken gone)
    {
        using var answer = new MessageWriter();
        return await _handler.AnswerAsync(new RequestHeader(api, version, 1, "client"), new MessageReader(body), answer, gone);
    }
}
