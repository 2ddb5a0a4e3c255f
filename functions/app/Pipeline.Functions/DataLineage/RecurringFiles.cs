using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.DataLineage;

/// <summary>Collects the files that each run of a subscription or a schedule replaces.</summary>
internal sealed class RecurringFiles(SpecUses specs, DateTimeOffset now)
{
    // Changes the year, the month, the day, the weekday and the time of day in any date placeholder.
    private static readonly TimeSpan s_shift = new(400, 1, 1, 1);

    private readonly Dictionary<string, string> _destinations = [];

    /// <summary>The files' entries of <see cref="DataUse.LeavesBy"/>.</summary>
    public IEnumerable<string> Destinations => _destinations.Values;

    public bool Contains(string nodeId) => _destinations.ContainsKey(nodeId);

    /// <summary>Adds the files that a run of a spec would write now, unless they have a date in their names.</summary>
    public async Task AddAsync(ReadOnlyMemory<byte> json, List<DataUse> uses, CancellationToken ct)
    {
        var files = uses.SelectMany(use => use.LeavesBy).Where(destination => WrittenExport.PathIn(destination) is not null).ToList();
        if (files.Count == 0) return;
        var earlier = await specs.OfRunAsync(json, now - s_shift, ct);
        foreach (var file in files.Where(file => earlier.Count == 0 || earlier.Exists(use => use.LeavesBy.Contains(file))))
            _destinations[LineageGraph.IdOutside(file)] = file;
    }

    /// <summary>Why a file is exported.</summary>
    public ExportKind KindOf(LineageNode file)
    {
        if (Contains(file.Id)) return ExportKind.Recurring;
        var job = file.ExportedBy ?? file.JobId ?? "";
        var isOfRun = ScheduleService.IsRunId(job) || Subscription.IsJobId(job.Split(WorkflowFiles.Separator)[0]);
        return isOfRun ? ExportKind.Snapshot : ExportKind.Manual;
    }
}
