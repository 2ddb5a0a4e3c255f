using System.Collections.Immutable;
using System.Text.RegularExpressions;

namespace Pipeline.Commands;

/// <summary>The end of a program's standard error, without the report that mpiexec or torchrun add when a rank has failed.</summary>
internal sealed partial class ErrorExcerpt
{
    private const int MaxLines = 20;
    private const int MaxLength = 2_000;
    private const string Traceback = "Traceback (most recent call last):";
    private const string RankFailure = "torch.distributed.elastic.multiprocessing.errors.ChildFailedError";

    private static readonly string s_openMpiRule = new('-', 74);

    private ImmutableArray<string> _all = [];
    private ImmutableArray<string> _own = [];
    private ImmutableArray<string> _beforeTraceback = [];
    private Source _source;

    private enum Source
    {
        Program,
        OpenMpi,
        Torchrun,
    }

    /// <summary>The program's last lines; the launcher's if it wrote none.</summary>
    public string Text => string.Concat(string.Join('\n', _own.IsEmpty ? _all : _own).TakeLast(MaxLength));

    public void Add(string line)
    {
        _all = Append(_all, line);
        if (_source == Source.Program)
            Classify(line);
        else if (_source == Source.OpenMpi && line == s_openMpiRule)
            _source = Source.Program;
    }

    private static ImmutableArray<string> Append(ImmutableArray<string> lines, string line) =>
        [.. lines.AsSpan()[(lines.Length < MaxLines ? 0 : 1)..], line];

    private void Classify(string line)
    {
        if (line == Traceback)
            _beforeTraceback = _own;
        if (line.StartsWith(RankFailure, StringComparison.Ordinal))
        {
            // Only now is it known that the last traceback was torchrun's own.
            _own = _beforeTraceback;
            _source = Source.Torchrun;
        }
        else if (_own.LastOrDefault() == s_openMpiRule && OpenMpiReport().IsMatch(line))
        {
            _own = _own.RemoveAt(_own.Length - 1);
            _source = Source.OpenMpi;
        }
        else if (!LauncherLine().IsMatch(line))
        {
            _own = Append(_own, line);
        }
    }

    [GeneratedRegex(@"^(Primary job |MPI_ABORT was invoked|(mpiexec|mpirun|prterun)\S* (detected|noticed|has exited))")]
    private static partial Regex OpenMpiReport();

    [GeneratedRegex(@"^(\[(mpiexec|proxy)[@:]|[IWE]\d{4} [\d:.]+ \d+ \S*torch/distributed/(run\.py|elastic/))")]
    private static partial Regex LauncherLine();
}
