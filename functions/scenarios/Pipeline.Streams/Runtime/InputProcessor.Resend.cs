namespace Pipeline.Streams;

// Dead letters that are read once more.
internal sealed partial class InputProcessor
{
    /// <summary>
    /// Takes the partition's dead letters of a file in one commit, which names the file, so that they count once. They keep their places
    /// in the log, and do not go through the hub: a replay would read them twice, and so would other streams.
    /// </summary>
    public async Task ResendAsync(DeadLetterFile file, IReadOnlyList<StreamEvent> letters, CancellationToken ct)
    {
        // Another request has resent it, and perhaps further files since.
        if (_resent == file.Info.Path || await services.Store.FindAsync(Quarantine.Container, file.Info.Path, ct) is null) return;
        await CommitAllAsync(ct);
        session.EnsureRoom();
        if (_pseudonyms is not null) letters = _pseudonyms.Replace(letters, await services.Keys.GetAsync(ct));
        var isCounted = file.Generation == _stream.Definition.Generation && file.Partition is not null;
        foreach (var letter in letters)
        {
            session.Times?.Read([letter]);
            _intake.Retake(letter, isCounted);
        }

        (_resent, _arrivedAt) = (file.Info.Path, services.Time.GetUtcNow());
        session.Totals.Hurry();
        await StepAsync(mustCommit: true, ct);
    }
}
