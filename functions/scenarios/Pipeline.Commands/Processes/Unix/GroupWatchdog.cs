using System.Text;

namespace Pipeline.Commands;

/// <summary>A shell that kills process groups when this process dies.</summary>
internal sealed class GroupWatchdog : IDisposable
{
    // Each line lists all groups. Its input ends when this process does.
    private const string Script = """
        groups=
        while read -r line; do groups=$line; done
        for id in $groups; do kill -s KILL -- "-$id"; done
        """;

    private readonly Lock _gate = new();
    private readonly HashSet<int> _groups = [];
    private UnixProcess? _shell;

    public void Add(int group)
    {
        lock (_gate)
        {
            _groups.Add(group);
            Publish();
        }
    }

    /// <summary>Call this once a group has ended, as the system may give its id to another.</summary>
    public void Remove(int group)
    {
        lock (_gate)
        {
            if (_groups.Remove(group))
                Publish();
        }
    }

    /// <summary>Has the same effect as the death of this process.</summary>
    public void Dispose() => _shell?.Dispose();

    private void Publish()
    {
        if (_shell?.HasExited != false)
        {
            _shell?.Dispose();
            _shell = UnixProcess.StartWatchdog(Script);
        }
        try
        {
            _shell.StandardInput.Write(Encoding.ASCII.GetBytes($"{string.Join(' ', _groups)}\n"));
        }
        catch (IOException)
        {
            // Somebody has just killed it. The next change starts another.
        }
    }
}
