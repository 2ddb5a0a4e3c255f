using Pipeline.Commands;

namespace Pipeline.Tests.Commands;

public sealed class ErrorExcerptTests
{
    private const string Cause = "Traceback (most recent call last):\n  File \"train.py\", line 3, in <module>\nKeyError: 'rate'";

    private const string Torchrun = """
        E0131 12:00:00.123000 77 site-packages/torch/distributed/elastic/multiprocessing/api.py:984] failed (exitcode: 1)
        Traceback (most recent call last):
          File "/usr/bin/torchrun", line 10, in <module>
        torch.distributed.elastic.multiprocessing.errors.ChildFailedError:
        python FAILED
        """;

    private const string OpenMpi = """
        --------------------------------------------------------------------------
        Primary job  terminated normally, but 1 process returned
        a non-zero exit code. Per user-direction, the job has been aborted.
        --------------------------------------------------------------------------
        """;

    [Theory]
    [InlineData(Torchrun)]
    [InlineData(OpenMpi)]
    [InlineData("[mpiexec@node] main (mpiexec.c:260): process manager error waiting for completion")]
    public void Text_ALaunchersReport_IsShownOnlyIfTheProgramWroteNothing(string report)
    {
        Assert.Equal(Cause, Excerpt($"{Cause}\n{report}"));
        Assert.Equal(report, Excerpt(report));
    }

    [Fact]
    public void Text_ManyLinesAfterTheProgramsOwnRule_AreTheLast() => Assert.Equal(
        string.Join('\n', Enumerable.Range(80, 20)), Excerpt($"{new string('-', 74)}\n{string.Join('\n', Enumerable.Range(0, 100))}"));

    private static string Excerpt(string text)
    {
        var excerpt = new ErrorExcerpt();
        Array.ForEach(text.Split('\n'), excerpt.Add);
        return excerpt.Text;
    }
}
