using Pipeline.Embedded.EventHubs.Kafka.Protocol;
using Pipeline.EndToEnd.EventHubs;
using Pipeline.Tests.EventHubs.Kafka;

namespace Pipeline.EndToEnd.Kafka;

/// <summary>What the endpoint does with requests that the usual clients do not send.</summary>
public class KafkaProtocolTests
{
    [Fact]
    public async Task ApiVersions_InALaterVersion_TellsTheOneThatIsServed()
    {
        await using var running = await RunningEndpoint.StartAsync();
        using var client = await RawKafkaClient.ConnectAsync(running);

        var answer = await client.AskAsync(ApiKey.ApiVersions, 4, _ => { });

        Assert.Equal(ErrorCode.UnsupportedVersion, (ErrorCode)answer.Int16());
        var served = answer.Array(from => ((ApiKey)from.Int16(), (int)from.Int16(), (int)from.Int16()));
        Assert.Contains((ApiKey.ApiVersions, 0, 0), served);
        // librdkafka 2.0 does not authenticate unless version 0 is listed.
        Assert.Contains((ApiKey.SaslHandshake, 0, 1), served);
    }

    [Theory]
    [InlineData(3, 99)]
    [InlineData(19, 0)]
    [InlineData(-1, -1)]
    public async Task Request_ThatIsNotServed_EndsTheConnection(short api, short version)
    {
        await using var running = await RunningEndpoint.StartAsync();
        using var client = await RawKafkaClient.ConnectWithKeyAsync(running);

        await client.SendAsync((ApiKey)api, version, _ => { });

        Assert.True(await client.IsCutOffAsync());
    }

    [Fact]
    public async Task Request_OfAStranger_EndsTheConnection()
    {
        await using var running = await RunningEndpoint.StartAsync();
        using var client = await RawKafkaClient.ConnectAsync(running);

        await client.SendAsync(ApiKey.Metadata, 4, to => to.Int32(-1));

        Assert.True(await client.IsCutOffAsync());
    }

    [Theory]
    [InlineData(new byte[] { 0x16, 0x03, 0x01, 0x02, 0x00, 0x01 })]
    [InlineData(new byte[] { 0x7f, 0xff, 0xff, 0xff })]
    [InlineData(new byte[] { 0xff, 0xff, 0xff, 0xff })]
    [InlineData(new byte[] { 0, 0, 0, 0 })]
    [InlineData(new byte[] { 0, 0, 0, 8, 0, 18, 0, 0, 0, 0, 0, 0 })]
    public async Task Bytes_ThatAreNoRequest_EndTheConnectionAndNoOther(byte[] bytes)
    {
        await using var running = await RunningEndpoint.StartAsync();
        using var other = await RawKafkaClient.ConnectWithKeyAsync(running);
        using var client = await RawKafkaClient.ConnectAsync(running);

        await client.SendAsync(bytes);

        Assert.True(await client.IsCutOffAsync());
        Assert.Equal(0, (await other.AskAsync(ApiKey.Metadata, 4, to => to.Int32(-1))).Int32());
    }

    [Fact]
    public async Task Produce_TheSameBatchOverAnotherConnection_IsAnsweredAlikeAndStoredOnce()
    {
        await using var running = await RunningEndpoint.StartAsync();
        var batches = new[] { TestBatch.Of(7, 0, "a", "b"), TestBatch.Of(7, 2, "c") };
        using (var first = await RawKafkaClient.ConnectWithKeyAsync(running))
        {
            foreach (var batch in batches) await first.SendAsync(ApiKey.Produce, 7, to => Write(to, acknowledgements: 0, batch));
            Assert.Equal((ErrorCode.None, 0), await ProduceAsync(first, batches[0]));
        }

        using var second = await RawKafkaClient.ConnectWithKeyAsync(running);

        Assert.Equal((ErrorCode.None, 0), await ProduceAsync(second, batches[0]));
        Assert.Equal((ErrorCode.None, 2), await ProduceAsync(second, batches[1]));
        Assert.Equal((ErrorCode.OutOfOrderSequenceNumber, -1), await ProduceAsync(second, TestBatch.Of(7, 9, "d")));
        Assert.Equal((ErrorCode.None, 3), await ProduceAsync(second, TestBatch.Of(7, 3, "e")));
        Assert.Equal(4, running.Count);
    }

    [Fact]
    public async Task Fetch_BeyondTheLastOffset_IsOutOfRangeAndFromTheLastOneWaits()
    {
        await using var running = await RunningEndpoint.StartAsync();
        using var client = await RawKafkaClient.ConnectWithKeyAsync(running);
        await ProduceAsync(client, TestBatch.Of(-1, 0, "a"));

        Assert.Equal((ErrorCode.OffsetOutOfRange, 0), await FetchAsync(client, 2));
        var waiting = FetchAsync(client, 1);
        using var other = await RawKafkaClient.ConnectWithKeyAsync(running);
        await ProduceAsync(other, TestBatch.Of(-1, 0, "b"));

        var (error, length) = await waiting;
        Assert.Equal(ErrorCode.None, error);
        Assert.InRange(length, 61, 80);
    }

    [Fact]
    public async Task Client_ThatReadsNoAnswers_KeepsNeitherOthersNorTheEndWaiting()
    {
        var running = await RunningEndpoint.StartAsync();
        using var deaf = await RawKafkaClient.ConnectWithKeyAsync(running);
        using var other = await RawKafkaClient.ConnectWithKeyAsync(running);
        await ProduceAsync(other, TestBatch.Of(-1, 0, new string('x', 1_000_000)));

        // More than the sockets' own buffers take.
        for (var i = 0; i < 30; i++) await deaf.SendAsync(ApiKey.Fetch, 10, to => Write(to, offset: 0));

        for (var i = 1; i <= 50; i++) Assert.Equal((ErrorCode.None, i), await ProduceAsync(other, TestBatch.Of(-1, 0, "a")));
        await running.DisposeAsync();
        Assert.True(await other.IsCutOffAsync());
    }

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public async Task Produce_InAnEarlierVersion_IsAnsweredInIt(short version)
    {
        await using var running = await RunningEndpoint.StartAsync();
        using var client = await RawKafkaClient.ConnectWithKeyAsync(running);

        var answer = await client.AskAsync(ApiKey.Produce, version, to => Write(to, acknowledgements: -1, TestBatch.Of(-1, 0, "a")));

        var topic = Assert.Single(answer.Topics(from =>
            (from.Int32(), (ErrorCode)from.Int16(), from.Int64(), from.Int64(), version < 5 ? -1 : from.Int64())));
        Assert.Equal((0, ErrorCode.None, 0, -1, -1), Assert.Single(topic.Partitions));
        Assert.Equal(0, answer.Int32());
    }

    private static async Task<(ErrorCode Error, long Offset)> ProduceAsync(RawKafkaClient client, byte[] batch)
    {
        var answer = await client.AskAsync(ApiKey.Produce, 7, to => Write(to, acknowledgements: -1, batch));
        var topic = Assert.Single(answer.Topics(from => (from.Int32(), (ErrorCode)from.Int16(), from.Int64(), from.Int64(), from.Int64())));
        var (_, error, offset, _, _) = Assert.Single(topic.Partitions);
        return (error, offset);
    }

    private static void Write(MessageWriter to, short acknowledgements, byte[] batch)
    {
        to.String(null);
        to.Int16(acknowledgements);
        to.Int32(1000);
        to.Topics([new TopicPartitions<int>(RunningEndpoint.HubName, [0])], (to, partition) =>
        {
            to.Int32(partition);
            to.Bytes(batch);
        });
    }

    private static async Task<(ErrorCode Error, int Length)> FetchAsync(RawKafkaClient client, long offset)
    {
        var answer = await client.AskAsync(ApiKey.Fetch, 10, to => Write(to, offset));
        _ = (answer.Int32(), answer.Int16(), answer.Int32());
        var topic = Assert.Single(answer.Topics(from =>
        {
            _ = from.Int32();
            var error = (ErrorCode)from.Int16();
            _ = (from.Int64(), from.Int64(), from.Int64(), from.Int32());
            return (error, from.Bytes().Length);
        }));
        return Assert.Single(topic.Partitions);
    }

    private static void Write(MessageWriter to, long offset)
    {
        foreach (var value in (int[])[-1, (int)KafkaClients.Patience.TotalMilliseconds, 1, 1 << 20]) to.Int32(value);
        to.Int8(0);
        to.Int64(-1);
        to.Topics([new TopicPartitions<int>(RunningEndpoint.HubName, [0])], (to, partition) =>
        {
            to.Int64(partition);
            to.Int64(offset);
            to.Int64(-1);
            to.Int32(1 << 20);
        });
    }
}
