namespace Pipeline.Grid.Applications.Alignment;

/// <summary>How alignments score, as a spec says it.</summary>
/// <param name="Matrix"><c>dna</c>, or a published matrix for proteins.</param>
/// <param name="Match">The score of equal bases; DNA only.</param>
/// <param name="Mismatch">The score of different bases; DNA only.</param>
/// <param name="GapOpen">What a gap costs, apart from its letters.</param>
/// <param name="GapExtend">What each letter of a gap costs.</param>
internal sealed record ScoringSpec(string Matrix, int Match, int Mismatch, int GapOpen, int GapExtend)
{
    public bool IsDna => Matrix == Scoring.DnaMatrix;

    public static class Fields
    {
        public static readonly SpecTable Table = new();
        public static readonly SpecField<string> Matrix = Table.Choice("matrix", [.. Scoring.Matrices], Scoring.DnaMatrix, "Substitution matrix: DNA, or a published matrix for proteins.");
        public static readonly SpecField<int> Match = Table.Integer("match", 1, Scoring.MaxPenalty, 2, "Match score; DNA only.");
        public static readonly SpecField<int> Mismatch = Table.Integer("mismatch", -Scoring.MaxPenalty, 0, -3, "Mismatch score; DNA only.");
        public static readonly Gaps Dna = new(Table.When(Matrix, Scoring.DnaMatrix), 5, 2);
        public static readonly Gaps Protein = new(Table.When(Matrix, [.. Scoring.Matrices.Where(m => m != Scoring.DnaMatrix)]), 11, 1);
    }

    public sealed class Gaps(SpecTable table, int open, int extend)
    {
        public SpecField<int> Open { get; } = table.Integer("gapOpen", 0, Scoring.MaxPenalty, open, "Gap open penalty.");

        public SpecField<int> Extend { get; } = table.Integer("gapExtend", 1, Scoring.MaxPenalty, extend,
            "Gap extension penalty, per letter.");
    }

    public static ScoringSpec Read(SpecReader spec)
    {
        var matrix = spec.Read(Fields.Matrix);
        var gaps = matrix == Scoring.DnaMatrix ? Fields.Dna : Fields.Protein;
        foreach (var field in new[] { "match", "mismatch" })
        {
            if (matrix != Scoring.DnaMatrix && spec.Has(field))
                spec.Fault(field, $"{matrix} defines the scores of letter pairs. Remove '{field}'.");
        }
        var scoring = new ScoringSpec(matrix, spec.Read(Fields.Match), spec.Read(Fields.Mismatch), spec.Read(gaps.Open), spec.Read(gaps.Extend));
        spec.End();
        return scoring;
    }

    /// <exception cref="InvalidDataException">There is no such scoring.</exception>
    public Scoring ToScoring()
    {
        if (!Scoring.Matrices.Contains(Matrix) || Match is < 1 or > Scoring.MaxPenalty || Mismatch is < -Scoring.MaxPenalty or > 0
            || GapOpen is < 0 or > Scoring.MaxPenalty || GapExtend is < 1 or > Scoring.MaxPenalty)
            throw new InvalidDataException("The work unit's scoring is not supported.");
        return IsDna ? Scoring.Dna(Match, Mismatch, GapOpen, GapExtend) : Scoring.Protein(Matrix, GapOpen, GapExtend);
    }
}
