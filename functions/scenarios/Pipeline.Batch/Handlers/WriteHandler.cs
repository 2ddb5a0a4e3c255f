using System.Text.Json;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>The handler of statements that change the app. Their result is a summary.</summary>
internal abstract class WriteHandler(WriteStatement statement) : StatementHandler
{
    public override BatchSpec Bind(BatchSpec spec, IReadOnlyList<KeyValuePair<string, JsonElement>> parameters, List<SpecFault> faults)
    {
        if (spec.Output is not null)
            faults.Add(new SpecFault("/output", "A statement names what it writes. Remove 'output', or write a SELECT."));
        if (spec.Score is not null)
            faults.Add(new SpecFault("/score", "Only the rows of a SELECT can be scored. Write them to a dataset with 'output'."));
        if (spec.Sink is not null)
            faults.Add(new SpecFault("/sink", "Only the rows of a SELECT can go to a sink. Use a second job."));
        return BindTarget(spec with { Statement = statement, Score = null, Output = null }, faults);
    }

    public override string OutlineOf(BatchSpec spec) => ChangeQuery.Outline(statement);

    /// <summary>Checks the names that it writes, and sets the spec's output.</summary>
    protected virtual BatchSpec BindTarget(BatchSpec spec, List<SpecFault> faults) => spec;

    /// <summary>The job of a statement that runs no query.</summary>
    protected static LoweredQuery WithoutQuery(LoweredQuery job, PlannedStatement planned) =>
        job.WithoutWork() with { Statement = planned };
}

/// <summary>The handler of statements that have a table or a view as their target.</summary>
internal abstract class RelationHandler(WriteStatement statement) : WriteHandler(statement)
{
    private readonly WriteStatement _statement = statement;

    /// <summary>Whether it stores the names of its tables, or changes them, so that none may have a version.</summary>
    protected virtual bool TakesOnlyLatestVersions => false;

    public override string TitleOf(BatchSpec spec)
    {
        var dataset = spec.Output!.Dataset;
        var name = SchemaNames.IsTemporary(dataset) ? SchemaNames.WithoutPrefix(dataset) : dataset;
        return string.Join(' ', CommandOf(spec).Split(' ').Except(["CASCADE", "PURGE"]).Append(name));
    }

    /// <summary>How it writes to the dataset behind its target.</summary>
    protected abstract BatchOutputSpec OutputOf(string dataset);

    /// <summary>Why it cannot use temporary tables as it does; null if it can.</summary>
    protected virtual string? TemporaryFault(BatchSpec spec, bool isTemporary) => null;

    protected override BatchSpec BindTarget(BatchSpec spec, List<SpecFault> faults)
    {
        var (name, target) = spec.Tables.FirstOrDefault(table => SqlNames.Same(table.Key, _statement.Target));
        if (HasVersion(target))
        {
            faults.Add(new SpecFault(
                BatchSpec.TablePointer(name), "A statement writes to the latest version of its target. Give only the dataset's name."));
        }

        foreach (var (table, _) in spec.Tables.Where(table => TakesOnlyLatestVersions && HasVersion(table.Value)))
        {
            faults.Add(new SpecFault(
                BatchSpec.TablePointer(table), "This statement takes the latest version. Give only the dataset's name."));
        }

        var dataset = target?.Name ?? _statement.Target;
        if (SchemaFault(spec, dataset) is { } fault) faults.Add(new SpecFault("/query", fault) { Code = ErrorCodes.NotSupported });
        return BatchSpec.CheckDataset(dataset, "/query", faults)
            ? spec with { Output = OutputOf(dataset) }
            : spec with { Query = "", Statement = null, Handler = QueryHandler.Instance };
    }

    /// <summary>The use of a statement that reads its target, whether its query names that or not.</summary>
    protected static DataUse ReadingTarget(BatchSpec spec, DataUse use) =>
        use with { Inputs = [.. use.Inputs.Union([DataUse.Dataset(spec.Output!.Dataset)])] };

    /// <summary>The <see cref="TemporaryFault"/> of a view.</summary>
    protected static string? OutlivesTemporaryTable(BatchSpec spec, bool isTemporary) =>
        !isTemporary && spec.Tables.Any(table => SchemaNames.IsTemporary(table.Value.Name))
            ? "The view would outlive a temporary table that it reads. Write CREATE TEMP VIEW, or CREATE OR REPLACE TABLE … AS."
            : null;

    private static bool HasVersion(DatasetVersion? dataset) => dataset is { IsPast: true } or { Checkpoint: not null };

    private string? SchemaFault(BatchSpec spec, string dataset)
    {
        if (InformationSchema.Contains(dataset)) return $"{SchemaNames.Information} is read-only.";
        if (DroppedNames.Contains(dataset)) return "That name is reserved for dropped tables. To bring one back, write UNDROP TABLE.";
        var isTemporary = SchemaNames.IsTemporary(dataset);
        return _statement.IsTemporary && !isTemporary
            ? "A temporary table or view has no schema and no entry in 'tables'. Remove that."
            : TemporaryFault(spec, isTemporary);
    }
}
