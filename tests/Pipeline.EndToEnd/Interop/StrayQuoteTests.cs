using System.Text.Json;
using Pipeline.EndToEnd.Fixtures;
using Pipeline.Storage;
using Pipeline.Tests.Storage;

namespace Pipeline.EndToEnd.Interop;

/// <summary>Random delimited text with stray quotes, read by Pipeline, by DuckDB and by Python's <c>csv</c>.</summary>
public sealed class StrayQuoteTests : IDisposable
{
    private static readonly string[] s_header = ["first", "second", "third"];

    private readonly TaskFolder _folder = TaskFolder.Create();
    private readonly DuckDb _duck = new();

    public void Dispose()
    {
        _duck.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData(',')]
    [InlineData(';')]
    [InlineData('\t')]
    public async Task Convert_QuotesInsideUnquotedValues_GivesTheRowsOfDuckDbAndPython(char separator)
    {
        foreach (var file in await WriteFilesAsync(separator, leadingQuoteShare: 0))
        {
            var expected = PythonRows(file, "quoted");
            Assert.Equal(expected, Rows(
                $"read_csv('{file}', auto_detect = false, header = true, delim = '{separator}', quote = '\"', escape = '\"', "
                + "columns = { first: 'VARCHAR', second: 'VARCHAR', third: 'VARCHAR' })"));
            // A given encoding selects the reader that goes value by value.
            foreach (var options in new[] { TextOptions.None, TextOptions.None with { Encoding = "utf-8" } })
                Assert.Equal(expected, (await ConvertAsync(file, options)).Rows);
        }
    }

    [Fact]
    public async Task Convert_StrayQuotesAtTheStartOfValues_GivesTheRowsOfPythonOrNamesTheLine()
    {
        var outcomes = new HashSet<string>();
        foreach (var file in await WriteFilesAsync(';', leadingQuoteShare: 0.08))
        {
            try
            {
                var (rows, hint) = await ConvertAsync(file, TextOptions.None with { Separator = ';', Header = 1 });
                var reading = hint.Contains("Quotes are read as a part of the values", StringComparison.Ordinal) ? "plain" : "quoted";
                // Of "Nice" she said, Python drops the quotes.
                Assert.Equal(PythonRows(file, reading).Select(WithoutQuotes), rows.Select(WithoutQuotes));
                outcomes.Add(reading);
            }
            catch (DamagedFileException e)
            {
                Assert.Matches(@"[Ll]ine \d+|ends within a row", e.Message);
                outcomes.Add("rejected");
            }
        }

        Assert.Equal(["plain", "quoted", "rejected"], outcomes.Order(StringComparer.Ordinal));

        static string WithoutQuotes(string row) => row.Replace("\"", "", StringComparison.Ordinal);
    }

    private static string RandomField(Random random, char separator, string lineBreak, double leadingQuoteShare)
    {
        if (random.NextDouble() < leadingQuoteShare) return $"\"{RandomValue(["x", "\""])}";
        if (random.Next(4) > 0) return RandomValue(["x", "7\"", " y", "\""]);
        return $"\"{RandomValue(["x", "\"\"", $"{separator}", lineBreak])}z\"";

        string RandomValue(string[] parts) => $"w{string.Concat(random.GetItems(parts, random.Next(4)))}";
    }

    private static List<string> PythonRows(string file, string reading)
    {
        var readings = JsonSerializer.Deserialize<Dictionary<string, string[][]>>(File.ReadAllText(Path.ChangeExtension(file, "json")))!;
        // Pipeline skips blank lines and lines with only separators, and fills short rows.
        var rows = readings[reading].Skip(1).Where(row => row.Length == 1 || row.Any(value => value.Length > 0));
        return [.. rows.Select(row => string.Join('|', s_header.Select((_, i) => row.ElementAtOrDefault(i))))];
    }

    private async Task<List<string>> WriteFilesAsync(char separator, double leadingQuoteShare)
    {
        var random = new Random(TestTier.Seed(1) + separator);
        var files = new List<string>();
        for (var number = 0; number < TestTier.Count(gate: leadingQuoteShare > 0 ? 150 : 20, inLongRun: 600); number++)
        {
            var lineBreak = random.Next(2) == 0 ? "\n" : "\r\n";
            // The first file is larger than the sample in which the dialect is detected.
            var rows = Enumerable.Range(0, number == 0 ? 20_000 : random.Next(1, 12))
                .Select(_ => s_header.Select(_ => RandomField(random, separator, lineBreak, leadingQuoteShare)));
            var lines = rows.Prepend(s_header).Select(row => string.Join(separator, row));
            files.Add(_folder.File($"{number}.csv"));
            await File.WriteAllTextAsync(files[^1], string.Join(lineBreak, lines) + (random.Next(4) == 0 ? "" : lineBreak));
        }

        await PythonScript.RunAsync("Interop/read_csv.py", _folder.Path, $"{separator}");
        return files;
    }

    private async Task<(List<string> Rows, string Hint)> ConvertAsync(string file, TextOptions options)
    {
        using var scratch = TaskFolder.Create();
        var (parquet, facts) = await TableFile.ConvertAsync(file, Path.GetFileName(file), options, scratch, default);
        return (Rows($"'{parquet}'"), facts.Hint ?? "");
    }

    private List<string> Rows(string source) => [.. _duck.Rows($"FROM {source}").Select(row => string.Join('|', row))];
}
