using Pipeline.Storage;

namespace Pipeline.Tests.Storage.Delta;

/// <summary>An instance that has cached nothing derives the state to which each transition leads.</summary>
public sealed class NameStateTests : IDisposable
{
    private readonly DatasetBed _bed = new();

    private DeltaLog Log => _bed.Listing.Log;

    public void Dispose() => _bed.Dispose();

    [Fact]
    public async Task Table_IsLive_PreparedByALock_AndVacantAfterItsDeletion()
    {
        Assert.IsType<NameState.Free>(await StateAsync());
        var table = await CreateAsync(_bed.Tables);
        Assert.IsType<NameState.Live>(await StateAsync());

        var record = new TransactionRecord(TransactionId.New(), Owner: null);
        await Log.Transitions.TryPrepareAsync(table, record, default);
        var locked = Assert.IsType<NameState.Prepared>(await StateAsync());
        Assert.Equal(record.Id, await Log.Transitions.HolderOfAsync(locked, default));

        var released = VersionOf(await Log.Transitions.TryRollBackAsync(locked, default));
        Assert.IsType<NameState.Live>(await StateAsync());

        var marked = VersionOf(await Log.Transitions.TryMarkAsync("t", released, DeletionScope.Folder, default, statement: "drop"));
        Assert.Equal("drop", Assert.IsType<NameState.Deleting>(await StateAsync()).Mark.Statement);

        await _bed.Tables.Deletion.RemoveAsync(marked, default);
        Assert.Equal(new NameState.Vacant(marked.Entry + 2), await StateAsync());
        Assert.Equal(LogFolder.PlaceholderLength, (await Log.FindEntryAsync("t", 0, default))!.Length);
    }

    [Fact]
    public async Task Transition_FromAVersionThatIsNoLongerTheLast_IsAConflict()
    {
        var table = await CreateAsync(_bed.Tables);
        await Log.Committer.TryCommitAsync("t", table, "WRITE", [], default);

        Assert.IsType<CommitResult.Conflicted>(await Log.Transitions.TryMarkAsync("t", table, DeletionScope.Folder, default));
        Assert.IsType<NameState.Live>(await StateAsync());
    }

    [Fact]
    public async Task StagedTable_IsSeenOnlyThroughItsTransaction_AlsoByTheSameCaller()
    {
        var record = await _bed.Tables.Transactions.StartJobAsync(new TransactionRecord(TransactionId.New(), Owner: null), "job", default);
        var statement = _bed.Tables.In(OpenTransaction.ForStatement(record));

        await CreateAsync(statement);

        Assert.IsType<NameState.Live>(await statement.Datasets.Log.FindStateAsync("t", default));
        Assert.Null(await _bed.Tables.FindLogAsync("t", default));
        Assert.Null(await statement.Datasets.OfApp().Log.FindAsync("t", default));
        Assert.Equal(record.Id, Assert.IsType<NameState.Reserved>(await StateAsync()).Holder);
    }

    private static DeltaSnapshot VersionOf(CommitResult result) => Assert.IsType<CommitResult.Committed>(result).Version;

    private static async Task<DeltaSnapshot> CreateAsync(TableCommitter tables) =>
        (await tables.CommitAsync(
            "t", _ => new TableChange("CREATE TABLE") { Columns = [new("id", "INTEGER")], IsWhole = true }, default))!;

    private async Task<NameState> StateAsync()
    {
        using var other = new DeltaLog(_bed.Store, TimeProvider.System);
        return await other.FindStoredStateAsync("t", default);
    }
}
