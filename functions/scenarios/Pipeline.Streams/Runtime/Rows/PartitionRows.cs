using Pipeline.Storage;

namespace Pipeline.Streams;

/// <summary>Chooses how a partition holds its rows.</summary>
internal static class PartitionRows
{
    /// <summary>Opens them empty, for a session that continues a commit.</summary>
    public static IPartitionRows Open(
        ActiveStream stream, StreamPlace place, PartitionState state, TaskFolder folder, WorkerServices services)
    {
        var deduplicating = stream.Compiled.GathersEvents ? StreamStage.Shuffle : StreamStage.Input;
        var hasScoredKey = stream.Compiled.SinkKeys.Any(key => key.Any(column => column >= stream.Query.Result.Count));
        var options = new StreamTaskOptions
        {
            Folder = folder.Path,
            OtherFolders = [services.References.Folder],
            Since = state.ReplayedSince ?? long.MinValue,
            IsPartial = place.Stage == StreamStage.Input && stream.Compiled.IsShuffled,
            Deduplicate = place.Stage == deduplicating ? stream.Spec.Deduplicate : null,
            SinkKeys = stream.Compiled.SinkKeys,
            Clock = Micros.Of(services.Time.GetUtcNow()),
            MaxWholeResult = hasScoredKey ? long.MaxValue : services.Options.MaxWholeResult,
        };
        return TransientRows.Suffice(stream, options, state)
            ? new TransientRows(services.Senders.Join(stream), HubPartition.Of(place.Partition).Partition)
            : new StoredRows(stream, place, services, folder, options);
    }
}
