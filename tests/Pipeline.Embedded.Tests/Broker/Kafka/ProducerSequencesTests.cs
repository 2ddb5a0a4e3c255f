using Pipeline.Embedded.EventHubs.Kafka;
using Pipeline.Embedded.EventHubs.Kafka.Protocol;
using Pipeline.Embedded.EventHubs.Kafka.Records;
using Pipeline.Embedded.EventHubs.Kafka.Topics;

namespace Pipeline.Tests.EventHubs.Kafka;

/// <summary>A producer's batches are stored once, and in their order.</summary>
public sealed class ProducerSequencesTests : IDisposable
{
    private readonly LogFixture _log = new();
    private readonly ProducerSequences _sequences;
    private long _stored;

    public ProducerSequencesTests() => _sequences = new ProducerSequences(_log.Log, new ProducerIds());

    public void Dispose() => _log.Dispose();

    [Fact]
    public async Task Append_TheSameBatchAgain_GivesTheFirstAnswer()
    {
        for (var i = 0; i < 5; i++) Assert.Equal(10 * i, await AppendAsync(10 * i));

        for (var i = 0; i < 5; i++) Assert.Equal(10 * i, await AppendAsync(10 * i));

        Assert.Equal(50, _stored);
    }

    [Fact]
    public async Task Append_OutOfTurn_IsRefused()
    {
        for (var i = 0; i < 6; i++) await AppendAsync(10 * i);

        Assert.Equal(ErrorCode.DuplicateSequenceNumber, await RefusedAsync(0));
        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, await RefusedAsync(70));
        Assert.Equal(ErrorCode.InvalidProducerEpoch, await RefusedAsync(60, epoch: -1));
        Assert.Equal(60, _stored);
    }

    [Fact]
    public async Task Append_FromAnUnknownOrANewBeginning_MayStartAnywhere()
    {
        await AppendAsync(500);
        await AppendAsync(0, epoch: 1);
        await AppendAsync(0, producer: 2);

        Assert.Equal(30, _stored);
    }

    [Fact]
    public async Task Append_BehindTheLargestNumber_BeginsAgainAtZero()
    {
        await AppendAsync(int.MaxValue - 9);
        await AppendAsync(0);

        Assert.Equal(ErrorCode.OutOfOrderSequenceNumber, await RefusedAsync(20));
    }

    [Fact]
    public async Task Append_ThatFailed_CanBeTriedAgain()
    {
        await AppendAsync(0);
        await Assert.ThrowsAsync<IOException>(() => _sequences.AppendAsync(Batch(10), () => Task.FromException<long>(new IOException("The disk is full."))));

        await AppendAsync(10);

        Assert.Equal(20, _stored);
    }

    [Fact]
    public async Task Append_OfManyProducers_ForgetsThoseOfLongAgo()
    {
        for (var producer = 0; producer < 1001; producer++) await AppendAsync(0, producer: producer);

        Assert.Equal(10, await AppendAsync(0, producer: 1));
        await AppendAsync(0, producer: 0);
        Assert.Equal(10 * 1002, _stored);
    }

    [Fact]
    public async Task Append_AgainAfterAStart_IsKnownFromTheLog()
    {
        var sequences = _sequences;
        Assert.Equal(0, await StoreAsync(0, "a", "b"));
        Assert.Equal(2, await StoreAsync(2, "c"));
        Assert.Equal(3, await StoreAsync(3, "d", "e"));

        _log.Reopen();
        sequences = new ProducerSequences(_log.Log, new ProducerIds());

        Assert.Equal(0, await StoreAsync(0, "a", "b"));
        Assert.Equal(2, await StoreAsync(2, "c"));
        Assert.Equal(3, await StoreAsync(3, "d", "e"));
        Assert.Equal(5, await StoreAsync(5, "f"));
        Assert.Equal(6, _log.Log.State.NextSequenceNumber);

        async Task<long> StoreAsync(int sequence, params string[] values)
        {
            var batch = RecordBatch.Read(TestBatch.Of(7, sequence, values));
            using var encoded = new MessageWriter();
            var events = EventEncoder.Encode(batch, encoded);
            return await sequences.AppendAsync(batch, () => _log.Log.AppendAsync(events));
        }
    }

    private static RecordBatch Batch(int sequence, short epoch = 0, long producer = 1) => new(Compression.None, producer, epoch, sequence, 10, default);

    private Task<long> AppendAsync(int sequence, short epoch = 0, long producer = 1) => _sequences.AppendAsync(Batch(sequence, epoch, producer), () =>
    {
        _stored += 10;
        return Task.FromResult(_stored - 10);
    });

    private async Task<ErrorCode> RefusedAsync(int sequence, short epoch = 0) =>
        (await Assert.ThrowsAsync<RefusedException>(() => AppendAsync(sequence, epoch))).Error;
}
