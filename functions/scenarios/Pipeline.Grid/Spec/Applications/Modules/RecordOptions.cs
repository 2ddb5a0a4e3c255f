using Pipeline.Grid.Spec;
using Pipeline.Storage;
using Fields = Pipeline.Grid.Applications.Modules.ModuleParameters.Fields;

namespace Pipeline.Grid.Applications.Modules;

/// <summary>How a job's input is cut into work units.</summary>
/// <param name="Format">The name of a <see cref="RecordFormat"/>, or <see cref="WholeFile"/>.</param>
/// <param name="PerUnit">The records of a unit. With mates, the pairs.</param>
internal sealed record RecordOptions(string Format, int PerUnit)
{
    /// <summary>The whole file is one record.</summary>
    public const string WholeFile = "file";

    /// <summary>Whether the spec names the format. If not, the format follows from the file's extension.</summary>
    public bool IsExplicit { get; init; }

    /// <summary>The number of consecutive records that belong together.</summary>
    public int PerGroup { get; init; } = 1;

    /// <summary>The tab-separated field, from 1, whose value is equal in lines that belong together; null for none.</summary>
    public int? KeyField { get; init; }

    /// <summary>The file with each record's mate; null for none.</summary>
    public string? Mates { get; init; }

    public bool HasNames => Format is RecordFormat.Fasta or RecordFormat.Fastq;

    /// <summary>How a file is cut, for a plan and a trial.</summary>
    public string Describe() => Format switch
    {
        WholeFile => "the input file is one work unit",
        RecordFormat.Lines => $"the input file is cut between lines, {PerUnit:N0} for each work unit",
        _ => $"the input file is cut between {Format.ToUpperInvariant()} {(Mates is null ? "records" : "pairs")}, "
            + $"{PerUnit:N0} for each work unit",
    };

    public static RecordOptions Read(GridSource source, SpecReader spec, List<SpecFault> faults)
    {
        var named = spec.Read(Fields.Records);
        var options = new RecordOptions(named ?? FormatOf(source.File ?? ""), spec.Read(Fields.RecordsPerUnit))
        {
            IsExplicit = named is not null,
            PerGroup = spec.Read(Fields.RecordsPerGroup),
            KeyField = spec.Read(Fields.GroupByField),
            Mates = spec.Read(Fields.Mates),
        };
        GridSpec.Check(options.Mates, "/parameters/mates", ObjectName.CheckPath, faults);
        options.Check(source, spec);
        return options;
    }

    /// <summary>The name of a file after its decompression.</summary>
    public static string WithoutGzip(string name) => name.EndsWith(".gz", StringComparison.OrdinalIgnoreCase) ? name[..^3] : name;

    private static string FormatOf(string file) => Path.GetExtension(WithoutGzip(AsIsFiles.PlainPath(file))).ToUpperInvariant() switch
    {
        ".FASTQ" or ".FQ" => RecordFormat.Fastq,
        ".FASTA" or ".FA" or ".FAS" or ".FSA" or ".FNA" or ".FAA" or ".FFN" or ".FRN" => RecordFormat.Fasta,
        _ => RecordFormat.Lines,
    };

    private void Check(GridSource source, SpecReader spec)
    {
        foreach (var field in (string[])["mates", "recordsPerGroup", "groupByField"])
        {
            if (source.File is null && spec.Has(field))
                spec.Fault(field, "Only applies to 'input.file'. Remove this field.");
        }
        if (Mates is not null && Mates == source.File)
            spec.Fault("mates", "Must be another file than 'input.file'.");
        else if (Mates is not null && ModuleFiles.IsOfTable(Mates))
            spec.Fault("mates", "This file is hidden or part of a table.");
        if (KeyField is not null && (Format != RecordFormat.Lines || PerGroup > 1))
            spec.Fault("groupByField", "Only applies if 'records' is 'lines', and without 'recordsPerGroup'.");
    }
}
