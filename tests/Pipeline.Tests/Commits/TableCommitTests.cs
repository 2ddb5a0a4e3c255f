using Pipeline.Storage;

namespace Pipeline.Tests.Commits;

public sealed class TableCommitTests
{
    [Theory]
    [InlineData("WRITE", "add", "Appended")]
    [InlineData("MERGE", "add", "Appended")]
    [InlineData("WRITE", "remove add", "Replaced")]
    [InlineData("CREATE OR REPLACE TABLE", "remove", "Replaced")]
    [InlineData("UPDATE", "remove add", "Rewritten")]
    [InlineData("DELETE", "remove", "Rewritten")]
    [InlineData("RESTORE", "add", "Rewritten")]
    [InlineData(null, "remove add", "Rewritten")]
    [InlineData("OPTIMIZE", "merged copy", "Compacted")]
    [InlineData("WRITE", "position", "Altered")]
    [InlineData("DELETE", "erased", "Erased")]
    public void Kind_FollowsFromTheActionsAndTheOperation(string? operation, string actions, string kind)
    {
        var commit = new TableCommit([new() { CommitInfo = new() { Operation = operation } }, .. actions.Split(' ').Select(ActionOf)]);

        Assert.Equal(kind, commit.Kind.ToString());
    }

    private static DeltaAction ActionOf(string name) => name switch
    {
        "add" or "copy" => new() { Add = new() { Path = "new", DataChange = name == "add" } },
        "remove" or "merged" => new() { Remove = new() { Path = "old", DataChange = name == "remove" } },
        "position" => new() { Txn = new() { AppId = "app" } },
        _ => new() { Protocol = DeltaProtocol.Requiring(DeltaProtocol.Erased) },
    };
}
