using System.IO.Compression;
using System.Text;
using System.Text.Json;
using Pipeline.Grid.Applications;
using Pipeline.Grid.Applications.Modules;
using Pipeline.Grid.Spec;
using Pipeline.Jobs;
using Pipeline.Storage;
using Pipeline.Tests.Architecture;
using Pipeline.Tests.Storage;

namespace Pipeline.Tests.Grid.Modules;

/// <summary>What modules get to read, and what becomes of what they write.</summary>
public sealed class ModuleApplicationTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly DirectoryObjectStore _store;

    public ModuleApplicationTests() => _store = new DirectoryObjectStore(_folder.Path);

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("""{ "recordsPerUnit": 2 }""", "a\nb\nc", "a\nb\n", "c\n")]
    [InlineData("""{ "records": "fasta", "recordsPerUnit": 1 }""", ">x\nAC\nGT\n>y\nT\n", ">x\nAC\nGT\n", ">y\nT\n")]
    [InlineData("""{ "records": "fastq", "recordsPerUnit": 1 }""", "@x\nA\n+\n@\n@y\n\n+\n\n\n", "@x\nA\n+\n@\n", "@y\n\n+\n\n\n")]
    [InlineData("""{ "records": "file" }""", "a\nb\nc", "a\nb\nc")]
    [InlineData("""{ "recordsPerUnit": 2 }""", "a\r\n\r\nb\r\n", "a\r\n\r\n", "b\r\n")]
    public async Task Split_AFile_GivesWholeRecords(string parameters, string file, params string[] units)
    {
        await WriteAsync("d/input.txt", Encoding.UTF8.GetBytes(file));
        Assert.Equal(units, await SplitAsync(parameters, file: "d/input.txt"));
    }

    [Fact]
    public async Task Split_AFileInGzip_GivesItsLines()
    {
        var packed = new MemoryStream();
        await using (var gzip = new GZipStream(packed, CompressionMode.Compress))
            await gzip.WriteAsync(Encoding.UTF8.GetBytes(string.Join('\n', Enumerable.Range(0, 100_000))));
        await WriteAsync("d/input.gz", packed.ToArray());
        var units = await SplitAsync("""{ "recordsPerUnit": 30000 }""", file: "d/input.gz");
        Assert.Equal([30_000, 30_000, 30_000, 10_000], units.Select(unit => unit.Count(c => c == '\n')));
        Assert.StartsWith("30000\n30001\n", units[1], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{ "range": { "from": 1, "to": 10, "perUnit": 4 } }""", "1 4\n", "5 8\n", "9 10\n")]
    [InlineData("""{ "range": { "from": -9223372036854775808, "to": 9223372036854775807, "perUnit": 9223372036854775807 } }""",
        "-9223372036854775808 -2\n", "-1 9223372036854775805\n", "9223372036854775806 9223372036854775807\n")]
    public async Task Split_ARange_GivesFirstAndLastNumbers(string parameters, params string[] units) => Assert.Equal(units, await SplitAsync(parameters));

    [Fact]
    public async Task Split_ARangeWithoutMore_GivesAHundredUnits() => Assert.Equal(100, (await SplitAsync("""{ "range": { "from": 0, "to": 999999 } }""")).Count);

    [Theory]
    [InlineData("int main() { return 0; }", "'m/m.wasm': It is not a WebAssembly module.")]
    [InlineData("\0asm\r\0\u0001\0", "wasm32-wasip1")]
    [InlineData("", "not a WebAssembly module")]
    public async Task Split_AFileThatIsNoModule_IsRefused(string module, string said)
    {
        await WriteAsync("m/m.wasm", Encoding.Latin1.GetBytes(module));
        var refused = await Assert.ThrowsAsync<InvalidDataException>(() => SplitAsync("""{ "range": { "from": 1, "to": 1 } }""", module: null));
        Assert.Contains(said, refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(">x\nAC\n", "line 1 must begin with '@'")]
    [InlineData("@x\nAC\nGT\n+\nIIII\n", "line 3 must begin with '+'")]
    [InlineData("@x\nACG\n+\nII", "line 4 has 2 qualities for 3 bases")]
    [InlineData("@x\nA\n+\nI\n@y\nA\n", "line 6 ends the file within a read")]
    public async Task Split_InvalidFastq_NamesTheLine(string file, string reason)
    {
        await WriteAsync("d/input.txt", Encoding.ASCII.GetBytes(file));
        var error = await Assert.ThrowsAsync<InvalidDataException>(() => SplitAsync("""{ "records": "fastq" }""", file: "d/input.txt"));
        Assert.Contains(reason, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Split_NoFastaFile_IsRefused()
    {
        await WriteAsync("d/input.txt", "ACGT\n"u8.ToArray());
        var refused = await Assert.ThrowsAsync<InvalidDataException>(() => SplitAsync("""{ "records": "fasta" }""", file: "d/input.txt"));
        Assert.Contains("not FASTA", refused.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/parameters/module", """{ "range": { "from": 1, "to": 2 } }""")]
    [InlineData("/parameters/range", """{ "module": "m/m.wasm" }""")]
    [InlineData("/parameters/range/to", """{ "module": "m/m.wasm", "range": { "from": 2, "to": 1 } }""")]
    [InlineData("/parameters/columns", """{ "module": "m/m.wasm", "range": { "from": 1, "to": 2 }, "columns": { "x": "float" } }""")]
    [InlineData("/parameters/columns", """{ "module": "m/m.wasm", "range": { "from": 1, "to": 2 }, "columns": { "x": "text", "X": "text" } }""")]
    [InlineData("/parameters/inputColumns", """{ "module": "m/m.wasm", "range": { "from": 1, "to": 2 }, "inputColumns": ["x"] }""")]
    [InlineData("/parameters/recrods", """{ "module": "m/m.wasm", "range": { "from": 1, "to": 2 }, "recrods": "lines" }""")]
    public void Check_WrongParameters_PointsAtThem(string pointer, string parameters)
    {
        var faults = new List<SpecFault>();
        new ModuleApplication().Check(new GridSource(null, null, JsonElement.Parse(parameters)), faults);
        Assert.Contains(pointer, faults.Select(fault => fault.Pointer));
    }

    [Fact]
    public void Read_Output_HasTheSpecsColumns()
    {
        var application = For("""{ "name": "text", "length": "integer", "share": "number", "known": "boolean" }""");
        var table = application.Read(Encoding.UTF8.GetBytes("name\tlength\tshare\tknown\na\\tb\\\\c\t-5\t1e-3\ttrue\n\\N\t\\N\t\\N\t\\N\nçé\t0\t2\tfalse"));
        Assert.Equal(["name", "length", "share", "known"], table.Fields.Select(field => field.Name));
        Assert.Equal([["a\tb\\c", -5L, 0.001, true], [null, null, null, null], ["çé", 0L, 2.0, false]], table.Rows);
    }

    [Theory]
    [InlineData("n\tm\nx\t1\n", "'x' is not a valid value for column 'n'")]
    [InlineData("n\tm\n1\n", "Line 1 of the output has 1 tab-separated values")]
    [InlineData("n\tm\n1\t2\n1\t2\t3\n", "Line 2 of the output has more tab-separated values")]
    [InlineData("other\n1\n", "column names")]
    public void Read_OutputOfAnotherForm_IsRefusedWithItsLine(string output, string said) =>
        Assert.Contains(said, Assert.Throws<InvalidDataException>(() => For("""{ "n": "integer", "m": "integer" }""").Read(Encoding.UTF8.GetBytes(output))).Message, StringComparison.Ordinal);

    [Fact]
    public void Sample_AsItIs_IsASpec()
    {
        var spec = GridSpec.Read(JobSpec.Parse(Encoding.UTF8.GetBytes(Repository.Read("samples/collatz/collatz.json")), ["grid"]), [new ModuleApplication()]);
        Assert.Equal(["collatz/collatz.wasm"], spec.Application.FilesOf(spec.Source));
    }

    [Fact]
    public async Task Split_WithoutFiles_IsWhatClientsOfVersionOneRead()
    {
        await WriteAsync("m/m.wasm", "\0asm\u0001\0\0\0"u8.ToArray());
        var (newest, source) = (new ModuleApplication { Version = 2 }, Source(""" "range": { "from": 1, "to": 1 } """));

        var draft = await newest.For(source).SplitAsync(source, _store, CancellationToken.None).SingleAsync();

        Assert.Equal(1, newest.For(source).Version);
        Assert.Equal(2, newest.For(Source(""" "range": { "from": 1, "to": 1 }, "scratch": true """)).Version);
        using var header = JsonDocument.Parse(Encoding.UTF8.GetString(draft.Input.Span).Split('\n')[0]);
        Assert.Equal(["module", "arguments", "columns", "seconds"], header.RootElement.EnumerateObject().Select(field => field.Name));
    }

    [Fact]
    public void Check_WrongFiles_NamesEach()
    {
        var faults = new List<SpecFault>();

        new ModuleApplication().Check(Source("""
            "folder": "a/../b", "files": ["a/t.txt", "b/t.txt", "../x.txt", "a/p.parquet", "a/_delta_log/0.json"], "checkpoint": "../s"
            """), faults);

        Assert.Equal(
            ["checkpoint", "files/1", "files/2", "files/3", "files/4", "folder"],
            faults.Select(fault => fault.Pointer["/parameters/".Length..]).Distinct().Order(StringComparer.Ordinal));
    }

    [Fact]
    public void FilesOf_FolderAndFiles_AreSubjectToPolicies() =>
        Assert.Equal(["m/m.wasm", "b/t.txt", "a/"], new ModuleApplication().FilesOf(Source(""" "folder": "a", "files": ["b/t.txt"] """)));

    [Theory]
    [InlineData("a/_hidden.txt", "There are no files")]
    [InlineData("a/part.parquet", "holds a table")]
    public async Task Split_AFolderWithoutPlainFiles_IsRefused(string file, string said)
    {
        await WriteAsync(file, [1]);

        var thrown = await Assert.ThrowsAsync<InvalidDataException>(() => SplitAsync("""{ "folder": "a" }"""));

        Assert.Contains(said, thrown.Message, StringComparison.Ordinal);
    }

    private static GridSource Source(string parameters) =>
        new(null, null, JsonElement.Parse($$"""{ "module": "m/m.wasm", {{parameters}} }"""));

    private static IGridApplication For(string columns) => new ModuleApplication().For(
        new GridSource(null, null, JsonElement.Parse($$"""{ "module": "m/m.wasm", "range": { "from": 1, "to": 2 }, "columns": {{columns}} }""")));

    private async Task<List<string>> SplitAsync(string parameters, string? file = null, string? module = "\0asm\u0001\0\0\0")
    {
        if (module is not null)
            await WriteAsync("m/m.wasm", Encoding.Latin1.GetBytes(module));
        var all = System.Text.Json.Nodes.JsonNode.Parse(parameters)!.AsObject();
        all["module"] = "m/m.wasm";
        var drafts = await new ModuleApplication().SplitAsync(new GridSource(null, file, JsonSerializer.SerializeToElement(all)), _store, CancellationToken.None).ToListAsync();
        Assert.All(drafts, draft => Assert.Equal(["m/m.wasm"], draft.SharedFiles));
        return [.. drafts.Select(draft => Encoding.UTF8.GetString(ModuleUnit.Parse(draft.Input).Input.Span))];
    }

    private Task<ObjectInfo> WriteAsync(string path, byte[] content) => _store.WriteAsync(DatasetFolders.Container, path, new MemoryStream(content), WriteCondition.None, CancellationToken.None);
}
