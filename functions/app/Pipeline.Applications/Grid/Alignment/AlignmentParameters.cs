using Pipeline.Grid.Spec;
using Pipeline.Storage;

namespace Pipeline.Grid.Applications.Alignment;

/// <summary>The parameters of an alignment job.</summary>
internal sealed record AlignmentParameters(
    string Reference, ScoringSpec Scoring, bool BothStrands, int MinScore, int ReadsPerUnit, SimulatedReads? Simulated, int Count, string NameColumn, string SequenceColumn)
{
    /// <summary>How many reads a work unit may have.</summary>
    public const int MaxReadsPerUnit = 10_000;

    public static class Fields
    {
        public static readonly SpecTable Table = new();
        public static readonly SpecField<string?> Reference = Table.Text("reference", "The reference: a FASTA file, as a path in the datasets container.", required: true);
        public static readonly SpecField<SpecReader> Scoring = Table.SectionOrEmpty("scoring", ScoringSpec.Fields.Table, "How alignments are scored.");
        public static readonly SpecField<string?> Strands = Table.Choice("strands", ["both", "forward"], "Which strands of DNA are searched; both by default.");

        public static readonly SpecTable Simulated = new();
        public static readonly SpecField<long> Seed = Simulated.Integer("seed", long.MinValue, long.MaxValue, 1, "Random seed.");
        public static readonly SpecField<int> Length = Simulated.Integer("length", 1, 4_096, 100, "Length of a read in letters of the reference.");
        public static readonly SpecField<double> Substitutions = Simulated.Number("substitutions", 0, 1, 0.02,
            "The fraction of letters that are substituted.");
        public static readonly SpecField<double> Insertions = Simulated.Number("insertions", 0, 0.5, 0.005, "Inserted letters, per letter of the reference.");
        public static readonly SpecField<double> Deletions = Simulated.Number("deletions", 0, 0.9, 0.005,
            "The fraction of letters that are deleted.");
        public static readonly SpecField<int?> Count = Simulated.Integer("count", 1, 100_000_000, "Number of reads.", required: true);
        public static readonly SpecField<SpecReader?> Reads = Table.Section("reads", Simulated, "Reads simulated from the reference, instead of an input.");

        public static readonly SpecTable ColumnTable = new();
        public static readonly SpecField<string?> NameColumn = ColumnTable.Text("name", "The name column; 'name' by default.");
        public static readonly SpecField<string?> SequenceColumn = ColumnTable.Text("sequence", "The sequence column; 'sequence' by default.");
        public static readonly SpecField<SpecReader?> Columns = Table.Section("columns", ColumnTable, "The columns of a dataset of reads.");

        public static readonly SpecField<int> MinScore = Table.Integer("minScore", 1, LaneElements.MaxScore, 1, "The lowest score that is reported.");
        public static readonly SpecField<int> ReadsPerUnit = Table.Integer("readsPerUnit", 1, MaxReadsPerUnit, 256, "Reads per work unit.");
    }

    public static AlignmentParameters Read(GridSource source, ICollection<SpecFault> faults)
    {
        var found = new List<SpecFault>();
        var spec = ParameterReader.Open(source, found);
        var reference = spec.Read(Fields.Reference) ?? "";
        if (reference.Length > 0)
            GridSpec.Check(reference, "/parameters/reference", ObjectName.CheckPath, found);
        var scoring = ScoringSpec.Read(spec.Read(Fields.Scoring));
        var strands = spec.Read(Fields.Strands);
        if (strands == "both" && !scoring.IsDna)
            spec.Fault("strands", "Proteins have no reverse strand. Remove 'strands'.");
        var reads = spec.Read(Fields.Reads);
        var columns = spec.Read(Fields.Columns);
        var parameters = new AlignmentParameters(reference, scoring, scoring.IsDna && strands != "forward",
            spec.Read(Fields.MinScore), spec.Read(Fields.ReadsPerUnit),
            reads is null ? null : Simulation(reads), reads?.Read(Fields.Count) ?? 0,
            columns?.Read(Fields.NameColumn) ?? "name", columns?.Read(Fields.SequenceColumn) ?? "sequence");
        reads?.End();
        columns?.End();
        spec.End();
        if (found.Count == 0 && parameters.Simulated is { } simulated && simulated.Length > scoring.ToScoring().MaxQuery / 2)
            found.Add(new SpecFault("/parameters/reads/length",
                $"With this scoring, simulated reads can have at most {scoring.ToScoring().MaxQuery / 2:N0} letters."));
        CheckInput(source, parameters.Simulated is not null, columns is not null, found);
        foreach (var fault in found)
            faults.Add(fault);
        return parameters;
    }

    private static SimulatedReads Simulation(SpecReader reads) => new(
        reads.Read(Fields.Seed), reads.Read(Fields.Length), reads.Read(Fields.Substitutions), reads.Read(Fields.Insertions), reads.Read(Fields.Deletions));

    private static void CheckInput(GridSource source, bool simulated, bool columns, List<SpecFault> faults)
    {
        var inputs = (source.Dataset is null ? 0 : 1) + (source.File is null ? 0 : 1) + (simulated ? 1 : 0);
        if (inputs != 1)
            faults.Add(new SpecFault("/input", $"Set exactly one of 'input.file' (FASTA), 'input.dataset' (Parquet) and 'parameters.reads' (simulated); found {inputs}."));
        if (columns && source.Dataset is null)
            faults.Add(new SpecFault("/parameters/columns", "Only a dataset has columns. Remove this field, or set 'input.dataset'."));
    }
}
