using System.Text.Json;
using Pipeline.Embedded.Cli;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Jobs;

namespace Pipeline.Tests.Cli;

/// <summary>The rows of a live query as CSV.</summary>
public sealed class LiveTextTests
{
    [Theory]
    [InlineData(true, "n,'=2+2\r\n-5,'=1+1\r\n")]
    [InlineData(false, "n,=2+2\r\n-5,=1+1\r\n")]
    public void Write_Csv_EscapesFormulasForExcelOnly(bool forExcel, string expected)
    {
        using var text = new StringWriter();
        var page = new JobResult([new("n", "BIGINT"), new("=2+2", "VARCHAR")], [JsonElement.Parse("""[-5,"=1+1"]""")], 1, []);

        new LiveText(text, OutputFormat.Csv, null, forExcel).Write(page);

        Assert.Equal(expected, text.ToString());
    }
}
