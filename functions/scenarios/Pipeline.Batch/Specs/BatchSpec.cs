using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>The spec of a batch job: a SQL query over datasets.</summary>
/// <param name="Tables">The tables of the query, in the spec's order: name in the query, and the dataset behind it at the version that is meant.</param>
/// <param name="Query">One DuckDB SELECT.</param>
/// <param name="Score">The model that scores the query's rows; null for none.</param>
/// <param name="Output">Where the rows go beside the job's result; null for nowhere.</param>
/// <param name="Options">How it runs.</param>
public sealed record BatchSpec(
    IReadOnlyList<KeyValuePair<string, DatasetVersion>> Tables,
    string Query,
    ScoreSpec? Score,
    BatchOutputSpec? Output,
    BatchOptions Options)
{
    // A query names a file by its path.
    private const int MaxTableNameLength = 4_096;

    internal static class Fields
    {
        public static readonly SpecTable Table = JobSpec.Fields("batch", "A batch job: one SQL query over datasets, split into tasks.");
        public static readonly SpecField<IReadOnlyList<KeyValuePair<string, DatasetVersion>>> Tables = Table.Datasets("tables",
            "Maps table names in the query to datasets, optionally at a specific version. Other names are those of datasets.");
        public static readonly SpecField<string?> Query = Table.Lines("query",
            "A SELECT, a statement that changes a table or a view, or several of them, as a string or an array of lines.", required: true,
            maxLength: SqlParser.MaxBytes);
        public static readonly SpecField<IReadOnlyList<KeyValuePair<string, JsonElement>>> Parameters = Table.Values("parameters",
            "Values for the query's parameters: 'day' sets $day. Strings such as 2026-12-01 are treated as dates.");
        public static readonly SpecField<SpecReader?> Score = ScoreSpec.Declare(Table, "A model that scores each row of the result.");
        public static readonly SpecField<SpecReader?> Apply = Table.Section(
            "apply", FunctionSpec.Table, "A C# function for each group or batch of the query's rows. What it returns is the result.");
        public static readonly SpecField<SpecReader?> Distribute = Table.Section(
            "distribute", DistributeSpec.Table, "Leaves the result in files with whole groups, for a command job's each.result.");
        public static readonly SpecField<SpecReader?> Output = Table.Section("output", BatchOutputSpec.Fields.Table, "A dataset to write in addition to the job's result.");
        public static readonly SpecField<SpecReader?> Sink = Table.Section(
            "sink", DatabaseSinkSpec.Fields, "A PostgreSQL table to upsert the result into.");
        public static readonly SpecField<IReadOnlyList<string>> Checks = Table.Texts("checks",
            "Rules that the output must pass, or nothing is written: a condition, 'unique (a)' or 'a references t (b)'.");
        public static readonly SpecField<SpecReader?> Options = Table.Section("options", BatchOptions.Fields.Table, "Execution options.");
        public static readonly SqlSession.Fields Session = new(Table);
    }

    /// <summary>The values of the query's parameters, as constants of SQL.</summary>
    internal IReadOnlyList<KeyValuePair<string, string>> Parameters { get; init; } = [];

    /// <summary>How many tasks the cluster runs at once; null elsewhere.</summary>
    internal int? Slots { get; init; }

    /// <summary>Whether it is planned without regard to a <see cref="OneTaskAttempt"/>, because that has failed or cannot run.</summary>
    internal bool SkipsOneTaskAttempt { get; init; }

    /// <summary>The statement that <see cref="Query"/> is; null for a SELECT. <see cref="Output"/> is its target.</summary>
    internal WriteStatement? Statement { get; init; }

    /// <summary>Has all that depends on the kind of its statement.</summary>
    internal StatementHandler Handler { get; init; } = QueryHandler.Instance;

    /// <summary>What is done with each group or batch of the query's rows; null for nothing.</summary>
    internal ApplySpec? Apply { get; init; }

    /// <summary>The database table that the result is upserted into; null for none.</summary>
    internal DatabaseSink? Sink { get; init; }

    /// <summary>The file that the result is exported to; null for none.</summary>
    internal BatchExport? Export { get; init; }

    /// <summary>What its output must pass; null for nothing.</summary>
    internal PlannedChecks? Checks { get; init; }

    /// <summary>Whether an erasure has removed the values from its SQL, so that it must not run.</summary>
    internal bool IsErased { get; init; }

    /// <summary>The job's name.</summary>
    internal string Name { get; init; } = "";

    /// <summary>Whether a table is incremental.</summary>
    internal bool IsIncremental => Tables.Any(table => table.Value.Checkpoint is not null);

    /// <summary>Says of a fault where the document has it: a short form has other fields.</summary>
    internal Func<SpecFault, SpecFault> Place { get; init; } = fault => fault;

    /// <summary>Reads a spec of kind <c>batch</c>, or its short form <c>scoring</c>.</summary>
    /// <exception cref="SpecException">It is not valid; all faults at once.</exception>
    public static BatchSpec Read(JobSpec spec)
    {
        var faults = new List<SpecFault>();
        var read = Read(spec, faults);
        return faults.Count == 0 ? read : throw new SpecException(faults);
    }

    /// <summary>Reads a spec as far as it is valid: the rest is left out, and told in <paramref name="faults"/>.</summary>
    public static BatchSpec Read(JobSpec spec, List<SpecFault> faults)
    {
        if (spec.Kind == ScoringJobKind.Name)
            return ScoringJobKind.Read(spec, faults);
        var reader = spec.Read(faults);
        var tables = reader.Read(Fields.Tables);
        var valid = new List<KeyValuePair<string, DatasetVersion>>();
        foreach (var table in tables)
        {
            var named = table.Key.Length is >= 1 and <= MaxTableNameLength && !table.Key.Any(char.IsControl);
            if (!named)
            {
                faults.Add(new SpecFault(
                    TablePointer(table.Key), $"A table name must have 1 to {MaxTableNameLength:N0} characters and no control characters."));
            }
            if ((ConnectedName.Is(table.Value.Name) || CheckDataset(table.Value.Name, TablePointer(table.Key), faults)) && named)
                valid.Add(table);
        }
        if (tables.GroupBy(t => t.Key, StringComparer.OrdinalIgnoreCase).FirstOrDefault(g => g.Count() > 1) is { } twice)
            reader.Fault("tables", $"'{twice.Key}' is specified twice; SQL names are not case-sensitive.");
        var query = reader.Read(Fields.Query);
        var parameters = new List<KeyValuePair<string, string>>();
        var values = reader.Read(Fields.Parameters);
        foreach (var (name, value) in values)
        {
            if (SqlParameters.Constant(value) is { } constant)
                parameters.Add(KeyValuePair.Create(name, constant));
            else
                faults.Add(new SpecFault($"/parameters/{SpecReader.Escape(name)}", "A list can contain only strings, numbers, booleans and null, not lists or objects."));
        }
        var score = ScoreSpec.Read(reader.Read(Fields.Score));
        var output = reader.Read(Fields.Output) is { } outputReader ? BatchOutputSpec.Read(outputReader, faults) : null;
        var options = reader.Read(Fields.Options) is { } optionsReader ? BatchOptions.Read(optionsReader) : BatchOptions.Default;
        var sink = BatchSink.Read(reader.Read(Fields.Sink));
        var checks = reader.Read(Fields.Checks);
        var apply = ApplySpec.Read(reader);
        Fields.Session.Read(reader); // It is applied and removed when the job is submitted.
        reader.End();
        var read = new BatchSpec(valid, query ?? "", score, output, options) { Parameters = parameters, Name = spec.Name, Sink = sink };
        read = IncrementalTables.Check(WithStatement(read, values, faults), faults);
        if (read.Handler.IsQuery) read = read with { Apply = apply };
        else if (apply is not null) reader.Fault(apply.Field, "It needs a SELECT. To write a function's rows to a table, set 'output'.");
        return read with { Checks = PlannedChecks.Read(read, checks, faults), IsErased = ErasedSql.Is(query ?? "") };
    }

    /// <summary>The dataset behind a table: the one that <see cref="Tables"/> maps it to, or else the one of its name.</summary>
    internal string DatasetOf(string table) => Tables.FirstOrDefault(own => SqlNames.Same(own.Key, table)).Value?.Name ?? table;

    private static BatchSpec WithStatement(BatchSpec spec, IReadOnlyList<KeyValuePair<string, JsonElement>> values, List<SpecFault> faults)
    {
        try
        {
            var handler = StatementHandler.For(StatementParser.Classify(spec.Query));
            return handler.Bind(spec with { Handler = handler }, values, faults);
        }
        catch (SqlException e)
        {
            faults.Add(SpecFault.From("/query", e));
            return spec with { Query = "" };
        }
    }

    internal static string TablePointer(string table) => $"/tables/{SpecReader.Escape(table)}";

    internal static bool CheckDataset(string dataset, string pointer, List<SpecFault> faults)
    {
        try
        {
            ObjectName.CheckSegment(dataset);
            return true;
        }
        catch (InvalidObjectNameException e)
        {
            faults.Add(new SpecFault(pointer, !ConnectedName.Is(dataset) ? e.Message
                : $"{e.Message} Only a batch job's tables can be behind a connection. To write to PostgreSQL, use 'sink'."));
            return false;
        }
    }
}
