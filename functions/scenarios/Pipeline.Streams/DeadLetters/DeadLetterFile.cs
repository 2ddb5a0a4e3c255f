using System.Globalization;
using System.Text.RegularExpressions;
using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>A file with the dead letters of one commit. Its name describes them, so a listing tells what a result lacks.</summary>
/// <param name="Info">The file.</param>
/// <param name="Generation">The generation that wrote it.</param>
/// <param name="Partition">The input partition that wrote it; null for one of the shuffle.</param>
/// <param name="FirstSequence">The sequence number of its first event.</param>
internal sealed partial record DeadLetterFile(ObjectInfo Info, int Generation, int? Partition, long FirstSequence)
{
    /// <summary>How many unreadable events it has that keep FLUSH from succeeding. The names of version 1.6 have no count.</summary>
    public long Unreadable { get; private init; }

    /// <summary>Whether its events were late.</summary>
    public bool IsLate { get; private init; }

    /// <summary>Whether it has rows that a sink has rejected, which are no events of a hub.</summary>
    public bool IsOfSink { get; private init; }

    /// <summary>Whether its events could not be read, so that a corrected stream can take them.</summary>
    public bool CanBeResent => !IsLate && !IsOfSink;

    /// <summary>The folder of a stream's files.</summary>
    public static string FolderOf(string stream) => $"streams/{stream}/";

    /// <summary>The path for the dead letters of a commit: the same however often they are written.</summary>
    public static string PathOf(StreamPlace place, OutboxEntry letters) => string.Create(CultureInfo.InvariantCulture,
        $"{FolderOf(place)}{letters.FirstSequence:D20}-{letters.Commit}.{letters.Rows}-{(letters.IsLate ? "late" : "unreadable")}.jsonl");

    /// <summary>The path for the rows of a commit that a sink has rejected, from one of them on.</summary>
    public static string PathOfSink(StreamPlace place, long commit, int sink, long row) =>
        string.Create(CultureInfo.InvariantCulture, $"{FolderOf(place)}{commit:D20}-sink-{sink}-{row}.jsonl");

    /// <summary>Reads the name of a file; null if it is not one of these.</summary>
    public static DeadLetterFile? Of(ObjectInfo file)
    {
        if (Name().Match(file.Path) is not { Success: true, Groups: var parts }) return null;
        long Number(string part) => long.Parse(parts[part].Value, CultureInfo.InvariantCulture);
        return new DeadLetterFile(file, (int)Number("generation"), parts["shuffle"].Success ? null : (int)Number("place"), Number("first"))
        {
            Unreadable = parts["kind"].Value == "unreadable" ? Number("count") : 0,
            IsLate = parts["kind"].Value == "late",
            IsOfSink = parts["sink"].Success,
        };
    }

    private static string FolderOf(StreamPlace place) => string.Create(CultureInfo.InvariantCulture,
        $"{FolderOf(place.Stream)}{place.Generation}/{(place.Stage == StreamStage.Input ? "" : "shuffle-")}{place.Partition}/");

    [GeneratedRegex("/(?<generation>[0-9]{1,9})/(?<shuffle>shuffle-)?(?<place>[0-9]{1,9})/(?<first>-?[0-9]{20})(?<sink>-sink-)?[-0-9]*"
        + @"(\.(?<count>[0-9]{1,18})-(?<kind>late|unreadable))?\.jsonl$")]
    private static partial Regex Name();
}
