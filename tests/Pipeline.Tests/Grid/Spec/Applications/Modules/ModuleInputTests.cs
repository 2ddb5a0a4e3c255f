using System.IO.Compression;
using System.Text;
using System.Text.Json;
using Pipeline.Grid.Applications;
using Pipeline.Grid.Applications.Modules;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Grid.Modules;

/// <summary>Where a file is cut into work units, and under which names a module finds its input.</summary>
public sealed class ModuleInputTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly DirectoryObjectStore _store;

    public ModuleInputTests() => _store = new DirectoryObjectStore(_folder.Path);

    public void Dispose() => _folder.Dispose();

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Split_RandomPairs_InEveryLayout_LosesNothingAndSeparatesNoMates()
    {
        var seed = TestTier.Seed(115);
        var random = new Random(seed);
        for (var round = 0; round < TestTier.Count(20, 500); round++)
        {
            var (lineEnd, perUnit) = (random.GetItems(["\n", "\r\n"], 1)[0], random.Next(1, 8));
            var suffixes = random.GetItems<string[]>([["", ""], ["/1", "/2"], [" 1:N:0", " 2:N:0"]], 1)[0];
            var pairs = Enumerable.Range(0, random.Next(1, 30))
                .Select(number => suffixes.Select(suffix => Read($"r.{number}{suffix}", random.Next(40), lineEnd)).ToArray()).ToList();
            var (first, second, both) =
                (pairs.Select(pair => pair[0]), pairs.Select(pair => pair[1]), pairs.Select(parts => string.Concat(parts)));
            await WriteAsync("d/1.fq.gz", Gzip(string.Concat(first)));
            await WriteAsync("d/2.fq", string.Concat(second));
            await WriteAsync("d/both.fastq", string.Concat(both));

            var interleaved = await SplitAsync("d/1.fq.gz", $""" "mates": "d/2.fq", "recordsPerUnit": {perUnit} """);
            var apart = await SplitAsync("d/1.fq.gz", $$""" "mates": "d/2.fq", "recordsPerUnit": {{perUnit}}, "arguments": ["{mates}"] """);
            var ofOneFile = await SplitAsync("d/both.fastq", $""" "recordsPerUnit": {perUnit} """);

            Assert.Equal(both.Chunk(perUnit).Select(parts => string.Concat(parts)), interleaved.Select(unit => Text(unit.StandardInput)));
            Assert.Equal(first.Chunk(perUnit).Select(parts => string.Concat(parts)), apart.Select(unit => Text(unit.StandardInput)));
            Assert.Equal(second.Chunk(perUnit).Select(parts => string.Concat(parts)),
                apart.Select(unit => Text(unit.Input[unit.Files!.Mates!.Offset..])));
            Assert.Equal(both.Chunk((perUnit + 1) / 2).Select(parts => string.Concat(parts)), ofOneFile.Select(unit => Text(unit.Input)));
        }
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("/1", "/2")]
    [InlineData("-forward", "-reverse")]
    public async Task Split_AtTheSizeLimit_SeparatesNoMates(string first, string second)
    {
        // The third read fills the unit.
        var pairs = Enumerable.Range(0, 4).Select(number => Read($"r{number}{first}", 1_500_000) + Read($"r{number}{second}", 1_500_000));
        await WriteAsync("d/reads.fq", string.Concat(pairs));

        var units = await SplitAsync("d/reads.fq", """ "recordsPerUnit": 1000 """);

        Assert.Equal([16, 16], units.Select(unit => unit.Input.Span.Count((byte)'\n')));
    }

    [Theory]
    [InlineData("d/a.txt", """ "recordsPerUnit": 1, "recordsPerGroup": 2 """, "a\nb\nc\nd\n", "a\nb\n", "c\nd\n")]
    [InlineData("d/a.txt", """ "recordsPerUnit": 2, "groupByField": 2 """, "#c\n1\tx\n2\tx\r\n3\ty\n4\tz", "#c\n1\tx\n2\tx\r\n",
        "3\ty\n4\tz\n")]
    [InlineData("d/a.fa", """ "recordsPerUnit": 1 """, "\n>x\nAC\nGT\n>y\nT\n", "\n>x\nAC\nGT\n", ">y\nT\n")]
    [InlineData("d/a.ffn", """ "recordsPerUnit": 1 """, ">x\nA\n>x\nC\n>x\nG\n", ">x\nA\n>x\nC\n", ">x\nG\n")]
    [InlineData("d/a.fa", """ "recordsPerUnit": 1, "records": "lines" """, ">x\nAC\n", ">x\n", "AC\n")]
    [InlineData("d/a.dat", """ "recordsPerUnit": 1, "records": "lines" """, "a\0\nb\n", "a\0\n", "b\n")]
    public async Task Split_RecordsThatBelongTogether_StayInOneUnit(string file, string parameters, string content, params string[] units)
    {
        await WriteAsync(file, content);

        Assert.Equal(units, (await SplitAsync(file, parameters)).Select(unit => Text(unit.Input)));
    }

    [Theory]
    [InlineData(""" "mates": "d/b.dat", "records": "fasta" """, ">x.1\nA\n>y.1\nA\n", ">x.2\nA\n>z.2\nA\n",
        "Record 2 is 'y.1' in 'd/a.dat', but 'z.2'")]
    [InlineData(""" "mates": "d/b.dat" """, "a\nb\n", "a\n", "'d/b.dat' ends after 1 records")]
    [InlineData(""" "mates": "d/b.dat" """, "a\n", "a\nb\n", "'d/a.dat' ends after 1 records")]
    [InlineData(""" "mates": "d/c.sam" """, "a\n", "", "no file 'd/c.sam' in the container 'datasets'. Upload it first, with --raw.")]
    [InlineData(""" "recordsPerGroup": 2 """, "a\nb\nc\n", "", "3 records, which is no multiple of recordsPerGroup")]
    [InlineData(""" "groupByField": 2 """, "a\tb\nc d\n", "", "Line 2 of 'd/a.dat' has 1 tab-separated fields")]
    [InlineData(""" "recordsPerUnit": 5 """, ">x\nAC\nGT\n", "", "looks like FASTA")]
    [InlineData(""" "recordsPerUnit": 5 """, "@x\nAC\n+\nII\n", "", "Set 'records' to 'fastq', or to 'lines'")]
    [InlineData(""" "recordsPerUnit": 5 """, "BAM\u0001\0\0\n", "", "is binary or UTF-16")]
    public async Task Split_InputThatCannotBeCutRight_IsRefused(string parameters, string input, string mates, string said)
    {
        await WriteAsync("d/a.dat", input);
        await WriteAsync("d/b.dat", mates);

        var error = await Assert.ThrowsAsync<InvalidDataException>(() => SplitAsync("d/a.dat", parameters));

        Assert.Contains(said, error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, """ "range": { "from": 1, "to": 1 }, "mates": "d/b.fq" """, "mates")]
    [InlineData("d/a.fq", """ "arguments": ["{mates}"] """, "arguments")]
    [InlineData("d/a.fq", """ "mates": "d/a.fq" """, "mates")]
    [InlineData("d/a.fq", """ "mates": "d/part.parquet" """, "mates")]
    [InlineData("d/a.fq", """ "mates": "d/b.fq", "records": "file" """, "mates")]
    [InlineData("d/a.fq", """ "groupByField": 1 """, "groupByField")]
    [InlineData("d/a.fq", """ "rowNumber": "Line" """, "rowNumber")]
    [InlineData("d/a.fq", """ "arguments": ["/dev/stdout"], "checkpoint": "state" """, "arguments")]
    public void Check_GroupingThatCannotApply_IsAFault(string? file, string parameters, string field)
    {
        var faults = new List<SpecFault>();

        new ModuleApplication().Check(Source(file, parameters), faults);

        Assert.Equal([$"/parameters/{field}"], faults.Select(fault => fault.Pointer));
    }

    [Fact]
    public void FilesOf_Mates_AreSubjectToPolicies() =>
        Assert.Contains("e/b.fq", new ModuleApplication().FilesOf(Source("d/a.fq", """ "mates": "e/b.fq" """)));

    [Theory]
    [InlineData("d/a.txt.gz", """ "arguments": ["-i={input}", "/dev/stdin"] """, "-i=input/a.txt input/a.txt")]
    [InlineData("d/a.txt.gz", """ "arguments": ["{input}"], "records": "file" """, "input/a.txt.gz")]
    [InlineData("d/a.txt.gz", """ "arguments": ["{input}", "{mates}"], "mates": "e/a.txt" """, "input/a.txt input/mates-a.txt")]
    [InlineData(null, """ "arguments": ["{input}"], "range": { "from": 1, "to": 1 } """, "input/range.txt")]
    public async Task Split_Placeholders_BecomePaths(string? file, string parameters, string arguments)
    {
        await WriteAsync("d/a.txt.gz", Gzip("a\n"));
        await WriteAsync("e/a.txt", "b\n");

        Assert.Equal(arguments, string.Join(' ', Assert.Single(await SplitAsync(file, parameters)).Arguments));
    }

    [Theory]
    [InlineData("fd_write", int.MaxValue, 1)]
    [InlineData("clock_time_get", int.MaxValue, 4)]
    [InlineData("fd_fdstat_get", int.MaxValue, 5)]
    [InlineData("fd_filestat_get", int.MaxValue, 5)]
    [InlineData("clock_time_get fd_fdstat_get", 4, 4)]
    [InlineData("clock_time_get fd_fdstat_get", 1, 1)]
    [InlineData("fd_fdstat_get", int.MaxValue, 1, true)]
    public async Task ForNewJob_NeedsALaterClient_OnlyIfTheModuleCouldTell(string imports, int maxVersion, int version,
        bool isRange = false)
    {
        await WriteAsync("m/m.wasm", $"\0asm\u0001\0\0\0{imports}");
        var source = isRange ? Source(null, """ "range": { "from": 1, "to": 1 } """) : Source("m/in.txt", """ "recordsPerUnit": 1 """);

        var chosen = await new ModuleApplication().ForNewJobAsync(source, maxVersion, _store, CancellationToken.None);

        Assert.Equal(version, chosen.Version);
    }

    private static string Read(string name, int bases, string lineEnd = "\n") =>
        string.Concat($"@{name}", lineEnd, new string('A', bases), lineEnd, "+", lineEnd, new string('@', bases), lineEnd);

    private static string Text(ReadOnlyMemory<byte> bytes) => Encoding.Latin1.GetString(bytes.Span);

    private static string Gzip(string text)
    {
        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionMode.Compress))
            gzip.Write(Encoding.Latin1.GetBytes(text));
        return Text(compressed.ToArray());
    }

    private static GridSource Source(string? file, string parameters) =>
        new(null, file, JsonElement.Parse($$"""{ "module": "m/m.wasm", {{parameters}} }"""));

    private async Task<List<ModuleUnit>> SplitAsync(string? file, string parameters)
    {
        await WriteAsync("m/m.wasm", "\0asm\u0001\0\0\0");
        return await new ModuleApplication().SplitAsync(Source(file, parameters), _store, CancellationToken.None)
            .Select(draft => ModuleUnit.Parse(draft.Input)).ToListAsync();
    }

    private Task<ObjectInfo> WriteAsync(string path, string content) => _store.WriteAsync(
        DatasetFolders.Container, path, new MemoryStream(Encoding.Latin1.GetBytes(content)), WriteCondition.None, CancellationToken.None);
}
