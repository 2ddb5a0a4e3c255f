using ClosedXML.Excel;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage.TableFiles;

/// <summary>A sender's own way of writing loads with an option, which the error names.</summary>
public sealed class ConventionTests : IDisposable
{
    private const string Header = "day;item;amount\n";

    private static readonly FormatRules s_rules = new("CHANGE DECIMAL", "CHANGE ORDER");

    private readonly TaskFolder _folder = TaskFolder.Create();
    private readonly DuckDb _duck = new();

    public void Dispose()
    {
        _duck.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData("(7.50)", "-7.50")]
    [InlineData("$1,207.50", "1207.50")]
    [InlineData("-$7.50", "-7.50")]
    [InlineData("$-7.50", "-7.50")]
    [InlineData("$.50", "0.50")]
    [InlineData("($7.50)", "-7.50")]
    [InlineData("$ (7.50)", "-7.50")]
    [InlineData("1 207,50 €", "1207.50")]
    [InlineData("7,50- EUR", "-7.50")]
    [InlineData("Fr. 1'207.50", "1207.50")]
    public async Task Amount_WithTheOptionsInItsError_IsANumber(string written, string expected)
    {
        var text = $"{Header}2026-03-01;mug;1\n2026-03-01;mug;{written}\n";
        var error = RowFileOptions.Respell(await FailAsync(text, TextOptions.None));
        var options = string.Join('&', error.Split('?').Skip(1).Select(rest => rest.Split(". ")[0].TrimEnd('.')));

        var rows = await ReadAsync(text, RowFileOptions.Parse(options.Replace("=Fr", "=Fr.", StringComparison.Ordinal)));

        Assert.Equal($"2026-03-01|mug|1.00 2026-03-01|mug|{expected}", rows);
    }

    [Theory]
    [InlineData("£5", "If the signs stand for one currency")]
    [InlineData("(-5)", "cannot store")]
    [InlineData("(5", "cannot store")]
    [InlineData("$5$", "cannot store")]
    [InlineData("5 kg", "cannot store")]
    public async Task Amount_ThatTheOptionsDoNotAllow_IsRejected(string written, string expected) => Assert.Contains(
        expected, await FailAsync($"{Header}2026-03-01;mug;{written}\n", RowFileOptions.Parse("currency=$&negatives=brackets")));

    [Theory]
    [InlineData("END OF FILE\n", "END OF FILE")]
    [InlineData("Total;;3\nPrinted 2026-03-01, 18:00\n\n", "Total, Printed *")]
    [InlineData("Total;all;3\n", "Total")]
    [InlineData("(2 rows)\n---\nEND\n", "(* rows), ---, END")]
    public async Task Trailer_WithTheOptionInItsError_IsSkipped_AndNoRowIs(string trailer, string option)
    {
        const string Rows = $"{Header}2026-03-01;mug;1\n2026-03-01;cup;2\n";
        var options = RowFileOptions.Parse($"trailer={option}");

        Assert.Contains($"--trailer '{option}'.", await FailAsync(Rows + trailer, TextOptions.None));
        Assert.Equal("2026-03-01|mug|1.00 2026-03-01|cup|2.00", await ReadAsync(Rows + trailer, options));
        Assert.Equal("2026-03-01|mug|1.00 2026-03-01|cup|2.00", await ReadAsync(Rows, options));
        Assert.Equal("", await ReadAsync(Header + trailer, options));
    }

    [Fact]
    public async Task Trailer_ThatARowFollows_IsRejected() => Assert.Contains(
        "Line 4 follows the trailer in line 3",
        await FailAsync($"{Header}2026-03-01;mug;1\nEND\n2026-03-01;cup;2\n", RowFileOptions.Parse("trailer=END")));

    [Fact]
    public async Task LastRow_WithABadValue_IsNotTakenForATrailer() =>
        Assert.DoesNotContain("trailer", await FailAsync($"{Header}2026-03-01;mug;1\nsoon;cup;2\n", TextOptions.None));

    [Theory]
    [InlineData("dateOrder=dmy", Header + "03/12/2026;mug;1\n03/13/2026;mug;1\n", "'03/13/2026' contradicts date_order = 'dmy'")]
    [InlineData("dateOrder=dmy", Header + "13/03/2026;mug;1\n03.13.2026;mug;1\n", "month first, run CHANGE ORDER")]
    [InlineData("dateOrder=mdy", Header + "13.03.2026;mug;1\n", "day first, run CHANGE ORDER")]
    [InlineData("decimal=comma", Header + "2026-03-01;mug;12.50\n", "'12.50' contradicts decimal = 'comma'")]
    [InlineData("decimal=point", Header + "2026-03-01;mug;12,50\n", "decimal comma, run CHANGE DECIMAL")]
    [InlineData("decimal=comma&currency=$", Header + "2026-03-01;mug;$12.50\n", "decimal point, run CHANGE DECIMAL")]
    [InlineData("decimal=comma", "day,item,amount\n2026-03-01,mug,1.459\n", "'1.459' in a comma-separated file")]
    public async Task File_ThatContradictsARule_IsRejected(string options, string text, string expected)
    {
        var rules = RowFileOptions.Parse(options) with { Rules = s_rules };

        Assert.Contains(expected, await FailAsync(text, rules));
        Assert.Contains(expected, await FailAsync(text, rules, TypeSource.Table));
    }

    [Theory]
    [InlineData("", Header + "13.03.2026;1.5;1.459\n", "2026-03-13|1.5|1459.00")]
    [InlineData("", "day,item,amount\n2026-03-13,mug,1.459\n2026-03-13,mug,\"2,5\"\n", "2026-03-13|mug|1459.00 2026-03-13|mug|2.50")]
    [InlineData("&separator=,", "day,item,amount\n13/03/2026,03/13/2026,1.459\n", "2026-03-13|03/13/2026|1459.00")]
    public async Task File_ThatFollowsTheRules_IsRead(string more, string text, string expected) =>
        Assert.Equal(expected, await ReadAsync(text, RowFileOptions.Parse($"decimal=comma&dateOrder=dmy{more}") with { Rules = s_rules }));

    [Theory]
    [InlineData("a.csv", "Tag;item;Betrag, netto\n2026-03-01;mug;1,5\n")]
    [InlineData("a.csv", Header + "2026-03-01;mug;1,5\n")]
    [InlineData("a.jsonl", """{"TAG": "2026-03-01", "item": "mug", "Betrag, netto": 1.5}""")]
    public async Task Aliases_GiveColumnsTheNamesAndTypesOfTheTable(string name, string text)
    {
        await File.WriteAllTextAsync(_folder.File(name), text);

        var file = await ConvertAsync(name, RowFileOptions.Parse("aliases=Tag as day, \"Betrag, netto\" AS amount"));

        Assert.Equal("2026-03-01 1.50", _duck.Value($"SELECT day || ' ' || amount FROM '{file}'"));
    }

    [Fact]
    public async Task Alias_BesideItsColumn_IsRejected() => Assert.Contains(
        "both 'amount' and 'total'", await FailAsync("amount;total\n1;2\n", RowFileOptions.Parse("aliases=total AS amount")));

    [Fact]
    public async Task Quoting_IsAsTheOptionSays()
    {
        const string Quoted = $"{Header}2026-03-01;\"mug\";1\n";
        const string Unquoted = $"{Header}2026-03-01;\"mug;1\n2026-03-01;cup;2\n2026-03-01;pot;3\n";

        Assert.Equal("2026-03-01|\"mug\"|1.00", await ReadAsync(Quoted, RowFileOptions.Parse("quoting=off")));
        Assert.StartsWith("2026-03-01|\"mug|1.00", await ReadAsync(Unquoted, TextOptions.None));
        Assert.Contains("--quoting off", await FailAsync(Unquoted, RowFileOptions.Parse("quoting=on")));
    }

    [Theory]
    [Trait("Tier", "Full")]
    [InlineData("1,207.50", " 7.5 ")]
    [InlineData("1.207,50", "7,5")]
    public async Task Workbook_WithNumbersInTextCells_HasNumbers(string first, string second)
    {
        using var book = new XLWorkbook();
        XLCellValue[] cells = ["net", first, second, "NA", 0.25];
        var sheet = book.AddWorksheet();
        foreach (var (index, value) in cells.Index()) sheet.Cell(index + 1, 1).SetValue(value);
        book.SaveAs(_folder.File("a.xlsx"));

        Assert.Equal(1215.25, _duck.Value($"SELECT sum(net) FROM '{await ConvertAsync("a.xlsx", TextOptions.None)}'"));
    }

    private async Task<string> FailAsync(string text, TextOptions options, TypeSource source = TypeSource.Declaration) =>
        (await Assert.ThrowsAsync<DamagedFileException>(() => ReadAsync(text, options, source))).Message;

    private async Task<string> ReadAsync(string text, TextOptions options, TypeSource source = TypeSource.Declaration)
    {
        await File.WriteAllTextAsync(_folder.File("a.csv"), text);
        var file = await ConvertAsync("a.csv", options, source);
        return string.Join(' ', _duck.Rows($"SELECT COLUMNS(*)::VARCHAR FROM '{file}'").Select(row => string.Join('|', row)));
    }

    private async Task<string> ConvertAsync(string name, TextOptions options, TypeSource source = TypeSource.Declaration)
    {
        var table = new Dictionary<string, KnownType?>
        {
            ["day"] = new("DATE", source),
            ["item"] = new("VARCHAR", source),
            ["amount"] = new("DECIMAL(12,2)", source),
        };
        return (await TableFile.ConvertAsync(_folder.File(name), name, options, _folder, default, new KnownColumns(table))).Parquet;
    }
}
