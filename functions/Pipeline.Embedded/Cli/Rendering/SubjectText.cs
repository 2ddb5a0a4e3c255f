using System.Text.Json;
using Pipeline.Governance;

namespace Pipeline.Embedded.Cli.Rendering;

/// <summary>A report about a person in each of the formats.</summary>
internal static class SubjectText
{
    /// <summary>Writes a report as the answer.</summary>
    public static void Answer(CliContext context, SignedSubjectReport signed) => context.Answer(
        signed, CliJson.Readable.SignedSubjectReport,
        (writer, all) => CsvText.Write(writer, ["place", "name", "rows"], Read(all).Found, f => [f.Place, f.Name, CsvText.Number(f.Rows)]),
        all => Show(context, Read(all)));

    private static SubjectReport Read(SignedSubjectReport signed) => signed.Report.Deserialize(CliJson.Default.SubjectReport)!;

    private static void Show(CliContext context, SubjectReport report)
    {
        var done = report.Action == "forget" ? "erased" : "found";
        if (report.Found.Count == 0)
            context.Out.WriteLine($"Nothing was {done}.");
        else
            context.WriteTable(
                TextTable.Of([new("location"), new("name"), new(done, true)], report.Found, f => [f.Place, f.Name, Shown.Number(f.Rows)]));
        if (report.Models.Count > 0)
            context.Out.WriteLine($"Models trained on these datasets: {string.Join(", ", report.Models.Select(m => Shown.Text(m)))}. "
                + "Retrain them, and delete their earlier versions.");
        if (report.Remains.Count == 0)
            return;
        context.Out.WriteLine(report.Action == "forget" ? "What may remain:" : "Not searched:");
        foreach (var rest in report.Remains)
            context.Out.WriteLine($"- {Shown.Text(rest.Where)}: {Shown.Text(rest.Until)}");
    }
}
