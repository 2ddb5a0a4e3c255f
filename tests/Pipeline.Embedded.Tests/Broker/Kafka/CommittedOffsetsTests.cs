using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Embedded.EventHubs;
using Pipeline.Embedded.EventHubs.Kafka.Groups;
using Pipeline.Embedded.EventHubs.Kafka.Protocol;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.EventHubs.Kafka;

/// <summary>How far a consumer group has read outlives the process, and a damaged file costs no more than itself.</summary>
public sealed class CommittedOffsetsTests : IDisposable
{
    private const string Topic = "ticks";

    private readonly TemporaryFolder _folder = new();
    private readonly EventHub _hub;

    public CommittedOffsetsTests() =>
        _hub = EventHub.Open(Path.Combine(_folder.Path, Topic), new HubDeclaration(Topic, 2), TimeProvider.System, NullLogger.Instance);

    public void Dispose()
    {
        _hub.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public void Commit_OfSomePartitions_KeepsTheOthers()
    {
        Assert.Equal([ErrorCode.None, ErrorCode.UnknownTopicOrPartition], Commit("a/../b", (0, 5, "note"), (2, 5, null)));
        Assert.Equal([ErrorCode.None, ErrorCode.OffsetMetadataTooLarge], Commit("a/../b", (1, 7, null), (0, 9, new string('x', 1025))));
        Assert.Equal([ErrorCode.None], Commit("another", (0, 1, null)));

        Assert.Equal([(0, 5, "note"), (1, 7, ""), (2, -1, "")], Find("a/../b", Topic, 0, 1, 2));
        Assert.Equal([(0, 1, ""), (1, -1, "")], Find("another", Topic, 0, 1));
        Assert.Equal([(0, -1, "")], Find("another", "no such topic", 0));
        Assert.Equal(2, Assert.Single(Open().Find("a/../b")).Partitions.Count);
        Assert.Empty(Open().Find("nobody"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("{")]
    [InlineData("null")]
    [InlineData("{}")]
    [InlineData("""{"group":"a","partitions":{"0":null}}""")]
    public void Find_InADamagedFile_IsAsWithoutOne(string damaged)
    {
        Commit("a", (0, 5, null));
        File.WriteAllText(Directory.GetFiles(_folder.Path, "*.json", SearchOption.AllDirectories).Single(file => !file.EndsWith("hub.json", StringComparison.Ordinal)), damaged);

        Assert.Equal([(0, -1, "")], Find("a", Topic, 0));
        Assert.Equal([ErrorCode.None], Commit("a", (0, 6, null)));
        Assert.Equal([(0, 6, "")], Find("a", Topic, 0));
    }

    // Each has nothing but what is on the disk.
    private CommittedOffsets Open() => new(new Dictionary<string, EventHub> { [Topic] = _hub }, NullLogger.Instance);

    private IEnumerable<ErrorCode> Commit(string group, params (int Partition, long Offset, string? Metadata)[] commits) =>
        Open().Commit(group, new TopicPartitions<OffsetCommit.Commit>(Topic, [.. commits.Select(one => new OffsetCommit.Commit(one.Partition, one.Offset, one.Metadata))]))
            .Partitions.Select(result => result.Error);

    private IEnumerable<(int, long, string)> Find(string group, string topic, params int[] partitions) =>
        Open().Find(group, new TopicPartitions<int>(topic, partitions)).Partitions.Select(found => (found.Partition, found.Offset, found.Metadata));
}
