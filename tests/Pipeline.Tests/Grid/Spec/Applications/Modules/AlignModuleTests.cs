using System.Globalization;
using System.Text;
using Pipeline.Embedded.Volunteer.Sandbox;
using Pipeline.Grid.Applications;
using Pipeline.Grid.Applications.Alignment;
using Pipeline.Grid.Applications.Modules;
using Pipeline.Tests.Architecture;
using Pipeline.Tests.Grid.Applications;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Grid.Modules;

/// <summary>The C module of the gene search sample, against the textbook's algorithm.</summary>
public sealed class AlignModuleTests
{
    private static readonly Scoring s_scoring = Scoring.Dna(2, -3, 5, 2);

    [Fact]
    public void Run_ReadsWithErrorsOnBothStrands_FindsTheBestAlignments()
    {
        var random = new Random(3);
        var reference = random.GetString("ACGT", 150);
        var reads = Enumerable.Range(0, 11).Select(index => Misread(reference.Substring(9 * index, 50 + index), random)).ToList();

        var rows = Run(reference, reads.Select((read, index) => index % 2 == 0 ? read : Opposite(read)));

        Assert.Equal(reads.Count, rows.Length);
        foreach (var (index, read) in reads.Index())
        {
            var (score, end) = Best(read, reference);
            var start = int.Parse(rows[index].Split('\t')[2], CultureInfo.InvariantCulture);
            Assert.Equal($"r{index}\t{(index % 2 == 0 ? "forward" : "reverse")}\t{start}\t{end + 1}\t{score}", rows[index]);
            Assert.Equal(score, Best(read, reference[(start - 1)..]).Score);
            Assert.True(Best(read, reference[start..]).Score < score);
        }
    }

    [Fact]
    public void Run_EmptyUnknownAndForeignReads_HaveNoPosition() =>
        Assert.Equal(["r0\t\\N\t\\N\t\\N\t0", "r1\t\\N\t\\N\t\\N\t0", "r2\t\\N\t\\N\t\\N\t4"], Run("AANNNNAA", ["", "NNNN", "ccaacc"]));

    private static (int Score, int End) Best(string read, string reference) =>
        TextbookAlignment.Best(s_scoring, Alphabet.Dna.Encode(read), Alphabet.Dna.Encode(reference));

    private static string Opposite(string read) => Alphabet.Dna.Decode(Alphabet.ReverseComplement(Alphabet.Dna.Encode(read)));

    private static string Misread(string bases, Random random) =>
        string.Concat(bases.Select(letter => random.Next(50) switch { 0 => "", 1 => "A", 2 => $"{letter}GT", _ => $"{letter}" }));

    private static string[] Run(string reference, IEnumerable<string> reads)
    {
        using var folder = new TemporaryFolder();
        File.WriteAllText(folder["reference"], $">reference\n{reference}\n");
        var fastq = string.Concat(reads.Select((read, index) => $"@r{index} comment\n{read}\n+\n{new string('@', read.Length)}\n"));
        var unit = new ModuleUnit("align.wasm", ["r.fasta", "20"], [ModuleColumn.Line], 600)
        {
            Input = Encoding.ASCII.GetBytes(fastq),
            Files = new ModuleFiles(["r.fasta"], null, null),
        };
        var files = new Dictionary<string, string> { ["r.fasta"] = folder["reference"] };
        var payload = new UnitPayload("u1", default, files) { ScratchFolder = folder["scratch"] };
        var module = Path.Combine(Repository.Root, "samples/gene-search/data/aligner/align.wasm");
        return Modules.Run(new WasmSandbox().Open(module, unit, payload)).TrimEnd().Split('\n');
    }
}
