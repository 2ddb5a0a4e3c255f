using System.Globalization;
using Pipeline.Governance;

namespace Pipeline.Embedded.Cli.Rendering;

/// <summary>Records of the audit log in each of the formats.</summary>
internal static class AuditText
{
    /// <summary>Writes records as the answer.</summary>
    public static void Answer(CliContext context, AuditPage page)
    {
        context.AnswerList(page, CliJson.Readable.AuditPage, (writer, all) => WriteCsv(writer, all.Records), Table(page.Records, context.Time.LocalTimeZone), none: "The audit log is empty.");
        if (page.Broken is { } broken)
            context.Note($"Record {CsvText.Number(broken)} is missing or altered: 'audit verify' checks the whole log.");
    }

    private static TextTable Table(IReadOnlyList<AuditRecord> records, TimeZoneInfo zone) => TextTable.Of(
        [new("record", true), new("time"), new("who"), new("what"), new("data"), new("for"), new("denied by"), new("detail")],
        records,
        r =>
        [
            CsvText.Number(r.Number), Shown.Moment(r.At, zone), r.Entry.Who, r.Entry.Action ?? r.Entry.What, Data(r.Entry), r.Entry.For,
            r.Entry.Rule ?? "", r.Entry.Detail,
        ]);

    private static string Data(AuditEntry entry)
    {
        string[] targets = [.. entry.Writes ?? [], .. entry.Destinations ?? []];
        return targets.Length == 0
            ? string.Join(", ", entry.Subjects)
            : $"{string.Join(", ", entry.Reads ?? [])} → {string.Join(", ", targets)}".TrimStart();
    }

    // Times are UTC.
    private static void WriteCsv(TextWriter writer, IEnumerable<AuditRecord> records) => CsvText.Write(
        writer,
        [
            "number", "at", "region", "who", "for", "what", "allowed", "rule", "subjects", "detail",
            "action", "reads", "writes", "destinations",
        ],
        records,
        r =>
        [
            CsvText.Number(r.Number), r.At.ToString("O", CultureInfo.InvariantCulture), r.Region ?? "", r.Entry.Who, r.Entry.For, r.Entry.What, r.Entry.Allowed ? "true" : "false", r.Entry.Rule ?? "",
            string.Join(' ', r.Entry.Subjects), r.Entry.Detail, r.Entry.Action ?? "", string.Join(' ', r.Entry.Reads ?? []),
            string.Join(' ', r.Entry.Writes ?? []), string.Join("; ", r.Entry.Destinations ?? []),
        ]);
}
