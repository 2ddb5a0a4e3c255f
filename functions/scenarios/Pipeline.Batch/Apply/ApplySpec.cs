using Pipeline.Sql;

namespace Pipeline.Batch;

/// <summary>Asks that the rows of a query are spread over tasks, for code other than SQL.</summary>
/// <param name="Distribution">The groups. Its tasks are 0 if the spec leaves them open.</param>
internal abstract record ApplySpec(ResultDistribution Distribution)
{
    /// <summary>Its field in a batch job's spec.</summary>
    public abstract string Field { get; }

    /// <summary>The fields that cannot be set beside it.</summary>
    protected abstract string[] Excluded { get; }

    /// <summary>Reads <c>apply</c> or <c>distribute</c> of a batch job; null if it has neither.</summary>
    public static ApplySpec? Read(SpecReader job)
    {
        ApplySpec? spec = job.Read(BatchSpec.Fields.Apply) is { } apply ? FunctionSpec.ReadSection(apply) : null;
        if (job.Read(BatchSpec.Fields.Distribute) is { } distribute) spec = DistributeSpec.ReadSection(distribute);
        foreach (var other in spec?.Excluded.Where(job.Has) ?? [])
            job.Fault(other, $"'{other}' cannot be combined with '{spec!.Field}'. Use a second job.");
        return spec;
    }

    /// <summary>The fields that both sections have.</summary>
    protected sealed class GroupFields(SpecTable table)
    {
        private const int MaxColumns = 100;

        private readonly SpecField<IReadOnlyList<string>> _by =
            table.Texts("by", "The columns whose values make a group. Without them, rows come in batches.", maxCount: MaxColumns);

        private readonly SpecField<IReadOnlyList<string>> _sortBy =
            table.Texts("sortBy", "The columns that order the rows of a group, each optionally followed by 'desc'.", maxCount: MaxColumns);

        private readonly SpecField<int?> _tasks = table.Integer("tasks", 1, RelayLayout.MaxDirectPartitions,
            "The min number of tasks, however small the input is. Default: the cores, a cluster's slots, or options.parallelTasks.");

        public ResultDistribution Read(SpecReader reader)
        {
            List<string> by = [.. reader.Read(_by).Distinct(StringComparer.OrdinalIgnoreCase)];
            var sortBy = reader.Read(_sortBy);
            if (by.Count == 0 && sortBy.Count > 0) reader.Fault("sortBy", "It orders the rows of a group, so it needs 'by'.");
            return new ResultDistribution(by, sortBy, reader.Read(_tasks) ?? 0);
        }
    }
}

/// <summary>Applies a C# function to each group, or to each batch of at most so many rows.</summary>
internal sealed record FunctionSpec(ResultDistribution Distribution, string Function, int BatchSize) : ApplySpec(Distribution)
{
    public static readonly SpecTable Table = new();

    private static readonly SpecField<string?> s_function =
        Table.Text("function", "The name under which the app has registered it.", required: true);

    private static readonly GroupFields s_groups = new(Table);

    private static readonly SpecField<int> s_batchSize =
        Table.Integer("batchSize", 1, 10_000_000, 10_000, "Without 'by', the max number of rows in one call.");

    public override string Field => "apply";

    protected override string[] Excluded => ["score"];

    public static FunctionSpec? ReadSection(SpecReader reader)
    {
        var (function, groups, batchSize) = (reader.Read(s_function), s_groups.Read(reader), reader.Read(s_batchSize));
        if (groups.By.Count > 0 && reader.Has("batchSize")) reader.Fault("batchSize", "A group comes in one call. Remove this, or 'by'.");
        reader.End();
        return function is null ? null : new FunctionSpec(groups, function, batchSize);
    }
}

/// <summary>Leaves the result in files for the tasks of a command job.</summary>
internal sealed record DistributeSpec(ResultDistribution Distribution, bool IsTemporary) : ApplySpec(Distribution)
{
    public static readonly SpecTable Table = new();

    private static readonly GroupFields s_groups = new(Table);

    private static readonly SpecField<bool> s_temporary =
        Table.Flag("temporary", false, "Deletes the files when a command job that reads them has completed.");

    public override string Field => "distribute";

    protected override string[] Excluded => ["apply", "score", "output", "sink", "checks"];

    public static DistributeSpec ReadSection(SpecReader reader)
    {
        var spec = new DistributeSpec(s_groups.Read(reader), reader.Read(s_temporary));
        reader.End();
        return spec;
    }
}
