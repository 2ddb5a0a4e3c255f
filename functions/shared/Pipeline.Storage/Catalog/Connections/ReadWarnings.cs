namespace Pipeline.Storage;

/// <summary>Collects the notices of a statement, and what was guessed, skipped or changed in the files that are read in place.</summary>
internal sealed class ReadWarnings
{
    /// <summary>The maximum number of warnings of a task, a query or a job. One more says that there are others.</summary>
    public const int Max = 10;

    private const int MaxLength = 600;
    private const string More = "There are more warnings.";

    private static readonly AsyncLocal<ReadWarnings?> s_current = new();

    private readonly Lock _gate = new();

    /// <summary>The warnings so far; null if there are none.</summary>
    public IReadOnlyList<string>? All { get; private set; }

    /// <summary>Starts collecting, to the end of the asynchronous method that calls this.</summary>
    public static ReadWarnings Collect() => s_current.Value = new ReadWarnings();

    /// <summary>Adds the warnings of a file to those that are being collected.</summary>
    public static void Add(IReadOnlyList<string>? warnings)
    {
        if (s_current.Value is not { } current) return;
        lock (current._gate) current.All = Join(current.All, warnings);
    }

    /// <summary>The warnings of a file or a step, each with its name; null if there are none.</summary>
    public static IReadOnlyList<string>? ForFile(string file, IEnumerable<string> warnings) => Join(null, [.. warnings.Select(warning =>
        $"{file}: {(warning.Length > MaxLength ? $"{warning[..MaxLength]}…" : warning)}")]);

    /// <summary>Joins two lists, up to the maximum; null if both are empty.</summary>
    public static IReadOnlyList<string>? Join(IReadOnlyList<string>? first, IReadOnlyList<string>? second)
    {
        if (second is not { Count: > 0 }) return first;
        var all = (first ?? []).Union(second).ToList();
        return all.Count > Max ? [.. all.Take(Max), More] : all;
    }
}
