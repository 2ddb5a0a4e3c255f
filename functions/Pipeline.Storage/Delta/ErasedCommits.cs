namespace Pipeline.Storage;

/// <summary>Takes the content out of commits. They stay as objects, so that their versions stay taken.</summary>
internal static class ErasedCommits
{
    /// <summary>The actions that stand for a commit whose content is gone.</summary>
    public static IReadOnlyList<DeltaAction> ActionsOf(DeltaCommitInfo info)
    {
        IReadOnlyList<string> feature = [DeltaProtocol.Erased];
        var protocol = new DeltaProtocol { MinReaderVersion = 3, MinWriterVersion = 7, ReaderFeatures = feature, WriterFeatures = feature };
        return [new DeltaAction { CommitInfo = info }, new DeltaAction { Protocol = protocol }];
    }

    /// <summary>Takes all out of a commit but when it was made and by what: a checkpoint must have the rest.</summary>
    public static async Task EraseAsync(IObjectStore store, string dataset, ObjectInfo commit, CancellationToken ct)
    {
        if (await store.TryReadAllAsync(DatasetFolders.Container, commit.Path, ct) is not { } lines) return;
        var actions = new List<DeltaAction>();
        DeltaLog.ReadLines(dataset, commit.Path, lines, actions.Add);
        if (actions.Exists(a => a.IsErased)) return;
        var (known, at) = (actions.Select(a => a.CommitInfo).FirstOrDefault(i => i is not null), DeltaLog.TimeOf(actions));
        var info = new DeltaCommitInfo
        {
            Timestamp = at?.ToUnixTimeMilliseconds(),
            Operation = known?.Operation,
            EngineInfo = known?.EngineInfo,
            TxnId = known?.TxnId,
        };
        var left = DeltaAction.Write(ActionsOf(info));
        try
        {
            await store.WriteAsync(DatasetFolders.Container, commit.Path, new MemoryStream(left), WriteCondition.IfMatch(commit.ETag), ct);
        }
        catch (ConditionFailedException)
        {
            // The table was deleted, and this is the commit of another one. Or somebody else has just erased it.
        }
    }
}
