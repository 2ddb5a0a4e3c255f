using Pipeline.Grid.Spec;
using Pipeline.Storage;

namespace Pipeline.Grid.Applications.Modules;

/// <summary>The parameters of a job that runs a module.</summary>
internal sealed record ModuleParameters(
    string Module, IReadOnlyList<string> Arguments, RecordOptions Records, IReadOnlyList<string> InputColumns, NumberRange? Range,
    IReadOnlyList<ModuleColumn> Columns, TimeSpan TimeLimit)
{
    /// <summary>Whether the module reads the mates from a file of their own, and not interleaved with its input.</summary>
    public bool HasMatesFile => FileArguments.NameMates(Arguments);

    /// <summary>Whether the module writes its rows to a file.</summary>
    public bool HasOutputFile => FileArguments.NameOutput(Arguments);

    /// <summary>Whether the module finds its input as a file too.</summary>
    public bool HasInputFile => Folder is not null || HasMatesFile || FileArguments.NameInput(Arguments);

    /// <summary>The files in <see cref="Folder"/> that are no work units.</summary>
    public IReadOnlyList<string> Exclude { get; init; } = [];

    /// <summary>The name of a further column that numbers the rows of each work unit; null for none.</summary>
    public string? RowNumber { get; init; }

    /// <summary>The module's files; null if it gets none.</summary>
    public ModuleFiles? Files { get; init; }

    /// <summary>The folder with one file per work unit; null for another input.</summary>
    public string? Folder { get; init; }

    public static class Fields
    {
        public static readonly SpecTable Table = new();
        public static readonly SpecField<string?> Module = Table.Text("module", "The WebAssembly module (WASI preview 1), as a path in the datasets container.", required: true, maxLength: ObjectName.MaxPathLength);
        public static readonly SpecField<string?> Arguments = Table.Lines("arguments",
            "The module's arguments. {input}, {mates} and {output} stand for the paths of a work unit's files.", maxLength: 32_000);
        public static readonly SpecField<string?> Records = Table.Choice("records",
            [RecordFormat.Lines, RecordFormat.Fasta, RecordFormat.Fastq, RecordOptions.WholeFile],
            "How the input file is split into records; by default fasta or fastq if its extension says so, otherwise lines.");
        public static readonly SpecField<int> RecordsPerUnit = Table.Integer("recordsPerUnit", 1, 100_000_000, 1_000, "Records of the file, or rows of the dataset, per work unit.");
        public static readonly SpecField<int> RecordsPerGroup = Table.Integer("recordsPerGroup", 1, 100_000_000, 1,
            "How many consecutive records of the file belong together. No work unit is cut within a group.");
        public static readonly SpecField<int?> GroupByField = Table.Integer("groupByField", 1, 100_000,
            "A tab-separated field, counted from 1. Consecutive lines with one value there stay in one work unit.");
        public static readonly SpecField<string?> Mates = Table.Text("mates",
            "The second file of paired reads, as a path in the datasets container. Each record stays with its mate.",
            maxLength: ObjectName.MaxPathLength);
        public static readonly SpecField<IReadOnlyList<string>> InputColumns = Table.Texts("inputColumns", "The dataset columns that the module reads, passed tab-separated.");

        public static readonly SpecTable RangeTable = new();
        public static readonly SpecField<long?> From = RangeTable.Integer("from", long.MinValue, long.MaxValue, "The first number.", required: true);
        public static readonly SpecField<long?> To = RangeTable.Integer("to", long.MinValue, long.MaxValue, "The last number.", required: true);
        public static readonly SpecField<long?> PerUnit = RangeTable.Integer("perUnit", 1, long.MaxValue, "Numbers per work unit; 1/100 of the range by default.");
        public static readonly SpecField<SpecReader?> Range = Table.Section("range", RangeTable,
            "An integer range, instead of an input: each work unit gets its first and last number on one line.");

        public static readonly SpecField<IReadOnlyList<KeyValuePair<string, string>>> Columns = Table.TextMap("columns",
            "The columns of the tab-separated output: text, integer, number or boolean. By default, each line is one string.");
        public static readonly SpecField<string?> RowNumber = Table.Text("rowNumber",
            "The name of a further column that numbers each work unit's rows from 1, by which a table's rows can be put in order.",
            maxLength: 64);
        public static readonly SpecField<TimeSpan> TimeLimit = Table.Time("timeLimit", TimeSpan.FromSeconds(1), TimeSpan.FromDays(7), TimeSpan.FromHours(1), "Time limit per work unit.");

        public static readonly SpecField<string?> Folder = Table.Text("folder",
            "A folder in the datasets container, instead of an input: each file is a work unit.", maxLength: ObjectName.MaxPathLength);
        public static readonly SpecField<IReadOnlyList<string>> Exclude = Table.Texts("exclude",
            "Paths within that folder that are no work units.", 100_000);
        public static readonly SpecField<IReadOnlyList<string>> Files = Table.Texts("files",
            "Files in the datasets container that every work unit can read, by their names.", ModuleFiles.MaxShared);
        public static readonly SpecField<bool> Scratch = Table.Flag("scratch", false,
            "Whether the module can write files, within diskBound. Implied by folder, files, checkpoint and {input}.");
        public static readonly SpecField<string?> Checkpoint = Table.Text("checkpoint",
            "The name of a file that the module writes, and finds again after a restart.", maxLength: 255);
        public static readonly SpecField<string?> OutputFolder = Table.Text("outputFolder",
            "A folder for the module to write to. The result has a row for each of its files, and one for standard output.",
            maxLength: 255);
    }

    public static ModuleParameters Read(GridSource source, ICollection<SpecFault> faults)
    {
        var found = new List<SpecFault>();
        var spec = ParameterReader.Open(source, found);
        var module = spec.Read(Fields.Module) ?? "";
        if (module.Length > 0)
            GridSpec.Check(module, "/parameters/module", ObjectName.CheckPath, found);
        var arguments = spec.Read(Fields.Arguments)?.Split('\n') ?? [];
        var parameters = new ModuleParameters(
            module, arguments, RecordOptions.Read(source, spec, found), spec.Read(Fields.InputColumns),
            ReadRange(spec.Read(Fields.Range)), ReadColumns(spec), spec.Read(Fields.TimeLimit))
        {
            Files = ModuleFiles.Read(spec, arguments, found),
            Folder = spec.Read(Fields.Folder)?.TrimEnd('/'),
            Exclude = spec.Read(Fields.Exclude),
            RowNumber = spec.Read(Fields.RowNumber),
        };
        GridSpec.Check(parameters.Folder, "/parameters/folder", ObjectName.CheckPath, found);
        if (parameters.Arguments.Any(argument => argument.Contains('\0', StringComparison.Ordinal)))
            spec.Fault("arguments", "An argument cannot contain a NUL character.");
        CheckMates(parameters, spec);
        CheckRowNumber(parameters, spec);
        CheckInput(source, spec, parameters.InputColumns.Count > 0);
        spec.End();
        foreach (var fault in found)
            faults.Add(fault);
        return parameters;
    }

    private static NumberRange? ReadRange(SpecReader? range)
    {
        if (range is null)
            return null;
        var (from, to, perUnit) = (range.Read(Fields.From) ?? 0, range.Read(Fields.To) ?? 0, range.Read(Fields.PerUnit));
        if (to < from)
            range.Fault("to", "Must not be less than 'from'.");
        range.End();
        return NumberRange.Of(from, Math.Max(from, to), perUnit);
    }

    private static List<ModuleColumn> ReadColumns(SpecReader spec)
    {
        var columns = spec.Read(Fields.Columns).Select(column => new ModuleColumn(column.Key, column.Value)).ToList();
        if (columns.Find(column => !ModuleColumn.Types.Contains(column.Type)) is { } wrong)
            spec.Fault("columns", $"'{wrong.Name}' has type '{wrong.Type}'; must be one of: {string.Join(", ", ModuleColumn.Types)}.");
        if (columns.Select(column => column.Name).Distinct(StringComparer.OrdinalIgnoreCase).Count() < columns.Count)
            spec.Fault("columns", "Two columns have the same name.");
        return columns.Count > 0 ? columns : [ModuleColumn.Line];
    }

    private static void CheckMates(ModuleParameters parameters, SpecReader spec)
    {
        if (parameters is { HasMatesFile: true, Records.Mates: null })
            spec.Fault("arguments", "{mates} stands for the second file of paired reads. Name that file in 'mates'.");
        if (parameters is { HasMatesFile: false, Records: { Mates: not null, Format: RecordOptions.WholeFile } })
            spec.Fault("mates", "Whole files cannot be interleaved. Add {mates} to the arguments, or change 'records'.");
    }

    private static void CheckRowNumber(ModuleParameters parameters, SpecReader spec)
    {
        if (parameters.RowNumber is not { } name)
            return;
        if (parameters.Files?.Outputs is not null)
            spec.Fault("rowNumber", "With 'outputFolder', each row is a whole file. Remove this field.");
        else if (parameters.Columns.Select(column => column.Name).Append("unit").Contains(name, StringComparer.OrdinalIgnoreCase))
            spec.Fault("rowNumber", $"The result has a column '{name}' already. Choose another name.");
    }

    private static void CheckInput(GridSource source, SpecReader spec, bool hasColumns)
    {
        var inputs = (source.Dataset is null ? 0 : 1) + (source.File is null ? 0 : 1) + (spec.Has("range") ? 1 : 0)
            + (spec.Has("folder") ? 1 : 0);
        if (inputs != 1)
            spec.Fault("range",
                $"Set exactly one of 'input.file', 'input.dataset', 'parameters.folder' and 'parameters.range'; found {inputs}.");
        if (hasColumns != source.Dataset is not null)
            spec.Fault("inputColumns", source.Dataset is null
                ? "Only a dataset has columns. Remove this field, or set 'input.dataset'."
                : "List the dataset columns that the module reads.");
    }
}
