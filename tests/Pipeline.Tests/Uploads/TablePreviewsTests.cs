using System.Text;
using Pipeline.Storage;
using Pipeline.Uploads;

namespace Pipeline.Tests.Uploads;

/// <summary>What a person is shown of a file before its upload.</summary>
public sealed class TablePreviewsTests
{
    [Theory]
    [InlineData("utf-8")]
    [InlineData("utf-16")]
    public async Task Read_TheBeginningOfAFile_LeavesOutTheRowThatIsCut(string encoding)
    {
        byte[] text = [.. Encoding.GetEncoding(encoding).GetPreamble(), .. Encoding.GetEncoding(encoding).GetBytes("n;city\r\n1;Köln\r\n2;Bonn\r\n3x")];

        var preview = await TablePreviews.ReadAsync("cities.csv", new MemoryStream(text), isPart: true, top: 9, TextOptions.None, CancellationToken.None);

        Assert.Equal(["n BIGINT", "city VARCHAR"], preview.Columns.Select(c => $"{c.Name} {c.Type}"));
        Assert.Equal(["[1,\"Köln\"]", "[2,\"Bonn\"]"], preview.Rows.Select(r => r.GetRawText()));
    }

    [Theory]
    [InlineData("name;weight;day\n;kg;\na;1,5;01.02.2026\nb;2,5;13.02.2026\n", "of weight. If it contains units")]
    [InlineData("Sales,,Costs,\nQ1,Q2,Q1,Q2\n1,2,3,4\n5,6,7,8\n", "of Sales, column2, Costs, …")]
    public async Task Read_RowOfUnitsOrMoreNames_IsRejected(string text, string columns)
    {
        var rejection = await Assert.ThrowsAnyAsync<Exception>(() => TablePreviews.ReadAsync(
            "table.csv", new MemoryStream(Encoding.UTF8.GetBytes(text)), isPart: false, top: 9, TextOptions.None, default));

        Assert.Contains($"Line 2 has text above the numbers or dates {columns}", rejection.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("name,price\na,$5\nb,$1.50\n", "Column 'price' is read as text because its numbers include '$'.")]
    [InlineData("name,size\na,5 kg\nb,7 kg\nc,\n", "Column 'size' is read as text because its numbers include 'kg'.")]
    [InlineData("name,n\na,5\nb,(7)\nc,8\n", "Column 'n' is read as text because '(7)' is not a number or date")]
    [InlineData("name,day\na,46357\nb,46358\n", "Column 'day' is numeric. If 46357 is the Excel serial date 2026-12-01")]
    [InlineData("name,amount\na,46357\nb,46358\n", null)]
    [InlineData("id,zip\n1,01067\n2,80331\n3,20095\n", null)]
    [InlineData("name,room\na,A12\nb,B7\n", null)]
    [InlineData("name,city\na,Bonn\nb,Köln\nc,Ulm\n", null)]
    [InlineData("name,n\na,x\nb,1\nc,y\n", null)]
    public async Task Read_ValuesThatMakeATextOfAColumn_AreNamed(string text, string? hint)
    {
        var preview = await TablePreviews.ReadAsync("table.csv", new MemoryStream(Encoding.UTF8.GetBytes(text)), isPart: false, top: 9, TextOptions.None, CancellationToken.None);

        Assert.StartsWith(hint ?? "", preview.File.Hint ?? "", StringComparison.Ordinal);
        Assert.Equal(hint is null, preview.File.Hint is null);
    }

    [Fact]
    public async Task Read_OneOddValueBehindManyNumbers_IsNamed()
    {
        var text = $"n;v\n{string.Join('\n', Enumerable.Range(0, 5000).Select(i => $"{i};{(i == 4000 ? "12O4" : i)}"))}\n";

        var preview = await TablePreviews.ReadAsync("table.csv", new MemoryStream(Encoding.UTF8.GetBytes(text)), isPart: false, top: 9, TextOptions.None, CancellationToken.None);

        Assert.StartsWith("Column 'v' is read as text because '12O4' is not a number or date", preview.File.Hint, StringComparison.Ordinal);
    }
}
