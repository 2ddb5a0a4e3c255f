using Pipeline.Embedded.Cli;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Cli;

public sealed class RootClaimTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Take_AFolderThatIsServed_SaysWhereAndHowToUseIt()
    {
        using var first = RootClaim.TryTake(_folder["root"])!;
        first.Announce(new Uri("http://127.0.0.1:7071"), null);
        var fault = (await Assert.ThrowsAsync<CliException>(() => RootClaim.TakeAsync(_folder["root"], Assert.Fail, CancellationToken.None))).Fault;
        Assert.Equal(ExitCode.Unreachable, fault.ExitCode);
        Assert.Contains($"({Environment.ProcessId}) is already serving folder {_folder["root"]} at http://127.0.0.1:7071/.", fault.Detail,
            StringComparison.Ordinal);
        Assert.Contains("--url http://127.0.0.1:7071/ --key KEY", fault.Advice, StringComparison.Ordinal);
        Assert.Contains(_folder["root", "keys.json"], fault.Advice, StringComparison.Ordinal);
        Assert.Contains("--root", fault.Advice, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Take_AFolderThatACommandIsUsing_SaysSoAndWaitsForIt()
    {
        var first = RootClaim.TryTake(_folder.Path)!;
        var told = new TaskCompletionSource<string>();
        var second = RootClaim.TakeAsync(_folder.Path, told.SetResult, CancellationToken.None);
        Assert.Contains(
            $"another command ({Environment.ProcessId}) that is using {_folder.Path}", await told.Task, StringComparison.Ordinal);
        Assert.False(second.IsCompleted);
        first.Dispose();
        (await second).Dispose();
    }

    [Fact]
    public void Take_AfterTheHolderEnded_Succeeds()
    {
        RootClaim.TryTake(_folder.Path)!.Dispose();
        File.WriteAllText(_folder["app.json"], "what a killed process left");
        using var second = RootClaim.TryTake(_folder.Path);
        Assert.NotNull(second);
    }

    [Fact]
    public void Served_OnlyWhileSomebodyServesIt_TellsWhere()
    {
        Assert.Null(RootClaim.Served(_folder["root"]));
        using (var claim = RootClaim.TryTake(_folder["root"])!)
        {
            Assert.Null(RootClaim.Served(_folder["root"]));
            claim.Announce(new Uri("http://127.0.0.1:7071"), 5672);
            Assert.Equal(new RootClaim.Holder(Environment.ProcessId, new Uri("http://127.0.0.1:7071"), 5672), RootClaim.Served(_folder["root"]));
        }

        File.WriteAllText(_folder["root", "app.json"], """{"processId":1,"url":"http://127.0.0.1:7071"}""");
        Assert.Null(RootClaim.Served(_folder["root"]));
    }

    [Fact]
    public void Take_AFolderThatCannotBe_SaysWhy()
    {
        File.WriteAllText(_folder["file"], "");
        var fault = Assert.Throws<CliException>(() => { RootClaim.TryTake(_folder["file"]); }).Fault;
        Assert.Equal(ExitCode.InvalidInput, fault.ExitCode);
        Assert.Contains("--root", fault.Advice, StringComparison.Ordinal);
    }
}
