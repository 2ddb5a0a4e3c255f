using System.Text;
using System.Text.Json;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage.TableFiles;

/// <summary>Whether the fast way to read a file gives what reading it value by value does. A file with an encoding that is told is always read that way.</summary>
[Trait("Tier", "Full")]
public sealed class PlainTextTests : IDisposable
{
    private static readonly TextOptions s_byValue = new() { Encoding = "utf-8" };

    private readonly TaskFolder _folder = TaskFolder.Create();
    private readonly DuckDb _duck = new();

    public void Dispose()
    {
        _duck.Dispose();
        _folder.Dispose();
    }

    // Behind more rows than are looked at first, where DuckDB alone would read something else, or read on.
    [Theory]
    [InlineData("007,1.5,2026-01-02,2026-01-02 08:00:00,a")]
    [LongData("5.7,1.5,2026-01-02,2026-01-02 08:00:00,a")]
    [LongData("1_000,1.5,2026-01-02,2026-01-02 08:00:00,a")]
    [LongData("5,01.5,2026-01-02,2026-01-02 08:00:00,a")]
    [LongData("5,nan,2026-01-02,2026-01-02 08:00:00,a")]
    [LongData("5,\"1,234.5\",2026-01-02,2026-01-02 08:00:00,a")]
    [LongData("5,1.5,2026-1-2,2026-01-02 08:00:00,a")]
    [LongData("5,1.5,2026-01-02 10:00,2026-01-02 08:00:00,a")]
    [LongData("5,1.5,2026-01-02,2026-01-02T08:00:00+02:00,a")]
    [LongData("5,1.5,2026-01-02,2026-01-02 08:00:00, a ")]
    [InlineData("5,1.5,2026-01-02,2026-01-02 08:00:00,'=1+1")]
    [LongData("5,1.5,2026-01-02,2026-01-02 08:00:00,\"a\n\"\"b\"\", c\"")]
    [LongData("5,1.5,2026-01-02,2026-01-02 08:00:00")]
    [LongData("5,1234567890123456.77,2026-01-02,2026-01-02 08:00:00,a")]
    [LongData("\"\",1.5,2026-01-02,2026-01-02 08:00:00,\"\"")]
    [LongData("5,1.5,2026-01-02,2026-01-02 08:00:00,\"\"")]
    [LongData(",,,,")]
    [LongData("")]
    [LongData("NA,-,null,,NA")]
    [LongData("99999999999999999999,1.5,2026-01-02,2026-01-02 08:00:00,a")]
    public async Task Convert_ARowUnlikeThoseBefore_IsReadLikeValueByValue(string row)
    {
        var text = new StringBuilder("n,x,day,time,text\n");
        for (var i = 0; i < 30_000; i++) text.Append(i).Append(",0.5,2026-01-02,2026-01-02 08:00:00,Köln \"").Append(i % 10 == 0 ? "" : "x").Append("\"\n".AsSpan(1));
        text.Replace("Köln \"x", "\"Köln, \"\"x\"\"\"").Replace("Köln \"", "Köln");
        await AssertSameAsync(text + row + "\n" + text.ToString()[18..]);
    }

    [Fact]
    public async Task Convert_RandomTables_AreReadLikeValueByValue()
    {
        string[] values = ["0", "7", "-12", "3.25", "1e3", "007", "2026-01-02", "2026-01-02 08:00:00", "2026-01-02T08:00:00Z", "true", "False", "", "\"\"", "NA", "x", "\"a, b\"", "\"a\"\"b\"", "é", " y", "Total", "'x", "+5", "1,5"];
        var random = new Random(17);
        for (var round = 0; round < TestTier.Count(gate: 30, inLongRun: 120); round++)
        {
            var (columns, alike) = (random.Next(1, 5), random.Next(3) > 0);
            var kinds = Enumerable.Range(0, columns).Select(_ => random.Next(values.Length)).ToArray();
            var lines = Enumerable.Range(0, random.Next(1, 8)).Select(_ => string.Join(',', kinds.Select(k => values[alike && random.Next(4) > 0 ? k : random.Next(values.Length)])));
            await AssertSameAsync($"{string.Join(',', kinds.Select((_, i) => $"c{i}"))}\n{string.Join(random.Next(2) == 0 ? "\n" : "\r\n", lines)}{(random.Next(2) == 0 ? "\n" : "")}");
        }
    }

    [Theory]
    [InlineData("\n", 1)]
    [InlineData("\r\n", 2)]
    public async Task ConvertPart_PartsThatCutRowsAnywhere_HaveEachRowOnce(string end, int seed)
    {
        var random = new Random(seed);
        var text = new StringBuilder($"id,note,day{end}");
        var first = Encoding.UTF8.GetByteCount(text.ToString());
        for (var i = 0; i < 3_000; i++) text.Append(i).Append(i % 3 == 0 ? $",\"a {i},{end}1,b,2026-01-02{end}\"\"é\"\"\",2026-01-02" : ",plain,2026-01-02").Append(end);
        var bytes = Encoding.UTF8.GetBytes(text.ToString());
        var layout = (await PlainText.GuessAsync(
            (offset, buffer) => Task.FromResult(Copy(bytes, (int)offset, buffer)), bytes.Length,
            new ReadContext(TextOptions.None, KnownColumns.None), default))!;
        int[] cuts = [first, .. Enumerable.Range(0, 8).Select(_ => random.Next(first, bytes.Length)).Order(), bytes.Length];
        var (files, at) = (new List<string>(), (long)first);
        for (var i = 0; i + 1 < cuts.Length; i++)
        {
            var (part, target, from) = (_folder.File($"part-{i}"), _folder.File($"part-{i}.parquet"), i == 0 ? cuts[i] : cuts[i] - 1);
            await File.WriteAllBytesAsync(part, bytes[from..Math.Min(bytes.Length, cuts[i + 1] + 5_000)]);
            var (start, stop, rows) = (await PlainText.TryConvertPartAsync(part, target, layout, i == 0, cuts[i + 1] - from, _folder, default))!.Value;
            Assert.Equal(at, from + start);
            at = from + stop;
            if (rows > 0) files.Add(target);
        }

        Assert.Equal(bytes.Length, at);
        Assert.Equal([3_000L, 2_999L * 1_500, 1_000L], _duck.Rows($"SELECT count(DISTINCT id), CAST(sum(id) AS BIGINT), count(*) FILTER (note = 'a ' || id || ',{end}1,b,2026-01-02{end}\"é\"') FROM read_parquet(['{string.Join("', '", files)}'])").Single());
    }

    [Fact]
    public async Task ConvertPart_WithTheTypesOfATableInAStoredPlan_IsExactOrLeftToTheWholeFile()
    {
        var bytes = "id,amount,zip\n1,1234567890123.77,80331\n2,\"\",\"\"\n"u8.ToArray();
        (string Name, string Type)[] table = [("id", "INTEGER"), ("amount", "DECIMAL(18,2)"), ("zip", "VARCHAR")];
        var known = table.Select(c => KeyValuePair.Create<string, KnownType?>(c.Name, new KnownType(c.Type, TypeSource.Declaration)));
        var planned = await PlainText.GuessAsync(
            (offset, buffer) => Task.FromResult(Copy(bytes, (int)offset, buffer)), bytes.Length,
            new ReadContext(TextOptions.None, new KnownColumns(known)), default);
        var layout = JsonSerializer.Deserialize<TextLayout>(JsonSerializer.Serialize(planned, StoredJson.Options), StoredJson.Options)!;
        var target = _folder.File("part.parquet");

        Assert.NotNull(await ConvertAsync("3,0.5,01067\n4,\"\",\"\"\n"));
        Assert.Equal([[3, 0.50m, "01067"], [4, null, ""]], _duck.Rows($"FROM '{target}'"));
        Assert.Null(await ConvertAsync("3,0.125,01067\n"));
        Assert.NotNull(await ConvertAsync("3,0.5,north\n4,1.5,north\n5,0.25,Total Wine\n"));
        Assert.Null(await ConvertAsync("3,0.5,north\n4,1.5,north\n,2,north Total\n5,0.25,south\n"));

        async Task<object?> ConvertAsync(string rows)
        {
            await File.WriteAllTextAsync(_folder.File("part"), rows);
            return await PlainText.TryConvertPartAsync(_folder.File("part"), target, layout, isFirst: true, rows.Length, _folder, default);
        }
    }

    private static int Copy(byte[] from, int offset, byte[] to)
    {
        var length = Math.Min(from.Length - offset, to.Length);
        from.AsSpan(offset, length).CopyTo(to);
        return length;
    }

    private async Task AssertSameAsync(string text)
    {
        var file = _folder.File("a.csv");
        await File.WriteAllTextAsync(file, text);
        var (ours, plain) = (await ReadAsync(file, TextOptions.None), await ReadAsync(file, s_byValue));
        Assert.True(ours == plain, $"{text[..Math.Min(text.Length, 400)]}\n\nfast: {ours}\nby value: {plain}");
    }

    private async Task<string> ReadAsync(string file, TextOptions options)
    {
        string parquet;
        TableFacts facts;
        try
        {
            (parquet, facts) = await TableFile.ConvertAsync(file, "a.csv", options, _folder, default);
        }
        catch (DamagedFileException e)
        {
            return e.Message;
        }

        var types = _duck.Rows($"DESCRIBE FROM '{parquet}'").Select(r => $"{r[0]} {r[1]}");
        var sum = _duck.Rows($"SELECT count(*), CAST(sum(hash(CAST(t AS VARCHAR))) AS VARCHAR), any_value(CAST(t AS VARCHAR)) FROM '{parquet}' t").Single();
        return $"{string.Join(", ", types)}: {string.Join(' ', sum)} {facts.Hint}";
    }
}
