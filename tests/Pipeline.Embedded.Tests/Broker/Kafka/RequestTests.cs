using CsCheck;
using Pipeline.Embedded.EventHubs.Kafka.Protocol;

namespace Pipeline.Tests.EventHubs.Kafka;

/// <summary>Requests are read, or refused as what they are not.</summary>
public class RequestTests
{
    private static readonly Action<MessageReader>[] s_requests =
    [
        from => RequestHeader.Read(from), from => Produce.Read(from), from => Fetch.Read(from), from => ListOffsets.Read(from), from => Metadata.Read(from),
        from => FindCoordinator.ReadIsForGroup(from), from => JoinGroup.Read(from), from => SyncGroup.Read(from), from => GroupMembership.Read(from),
        from => DescribeGroups.Read(from), from => OffsetCommit.Read(from), from => OffsetFetch.Read(from), from => InitProducerId.ReadIsTransactional(from),
    ];

    // Small numbers lead further into a request than large ones.
    private static readonly Gen<byte> s_byte = Gen.Frequency((6, Gen.Const((byte)0)), (3, Gen.Byte[1, 4]), (1, Gen.Byte));

    [Fact]
    public void Read_AnyBytes_IsARequestOrAFormatException() =>
        Gen.Select(s_byte.Array[0, 80], Gen.Int[0, s_requests.Length - 1]).Sample((bytes, request) =>
        {
            try
            {
                s_requests[request](new MessageReader(bytes));
            }
            catch (FormatException)
            {
                // Said clearly.
            }
        }, iter: 50_000);

    [Fact]
    public void Read_MoreItemsThanThereAreBytes_TakesNoMemoryForThem()
    {
        using var request = new MessageWriter();
        request.Int32(int.MaxValue);
        var before = GC.GetAllocatedBytesForCurrentThread();

        Assert.Throws<FormatException>(() => Metadata.Read(new MessageReader(request.Written)));

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100_000);
    }
}
