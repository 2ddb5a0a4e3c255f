using System.ComponentModel;
using System.Globalization;

namespace Pipeline.Commands;

/// <summary>The live processes of a Unix without <c>/proc</c>, as <c>ps</c> lists them.</summary>
internal sealed class ProcessTable
{
    public const string Program = "/bin/ps";

    private readonly Dictionary<int, int> _parents = [];

    /// <summary>Reads the table. It is empty if <c>ps</c> cannot run, as when the machine is out of processes.</summary>
    public static ProcessTable Read()
    {
        var table = new ProcessTable();
        string[] command = [Program, "-A", "-o", "pid=", "-o", "ppid=", "-o", "stat="];
        try
        {
            using var ps = SessionSupervisor.Spawn(
                new ProgramStart(command, "/", new Dictionary<string, string>(), [Stdio.Null, Stdio.Pipe, Stdio.Null]));
            using var reader = new StreamReader(ps.StandardOutput);
            while (reader.ReadLine() is { } line)
                table.Add(line);
        }
        catch (Win32Exception)
        {
            // Callers signal the process group in any case.
        }
        return table;
    }

    /// <summary>The members of some sessions, and their descendants.</summary>
    /// <param name="sessions">The sessions. Those that descendants have started are added, so that their orphans are found later.</param>
    public List<int> Find(HashSet<int> sessions)
    {
        var children = _parents.ToLookup(process => process.Value, process => process.Key);
        var found = _parents.Keys.Where(id => sessions.Contains(Posix.SessionOf(id))).ToHashSet();
        var pending = new Queue<int>(found);
        while (pending.TryDequeue(out var id))
        {
            foreach (var child in children[id].Where(found.Add))
                pending.Enqueue(child);
        }
        sessions.UnionWith(found.Where(id => Posix.SessionOf(id) == id));
        return [.. found];
    }

    // A zombie has ended already.
    private void Add(string line)
    {
        if (line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [var id, var parent, [not 'Z', ..]])
            _parents[int.Parse(id, CultureInfo.InvariantCulture)] = int.Parse(parent, CultureInfo.InvariantCulture);
    }
}
