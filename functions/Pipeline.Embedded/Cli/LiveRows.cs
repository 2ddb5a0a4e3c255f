using System.Text.Json;
using Pipeline.Embedded.Cli.Rendering;

namespace Pipeline.Embedded.Cli;

/// <summary>Writes the rows of a query over the events of a hub as they come, up to its LIMIT or until somebody interrupts it.</summary>
/// <param name="context">The command.</param>
/// <param name="target">Where the rows go.</param>
internal sealed class LiveRows(CliContext context, ResultOutput.Target target)
{
    private const int RowsAPage = 10_000;

    /// <summary>Asks page after page.</summary>
    public async Task ShowAsync(JsonElement query)
    {
        if (target.Format is not (OutputFormat.Table or OutputFormat.Csv or OutputFormat.Tsv or OutputFormat.Json or OutputFormat.Jsonl))
            throw new CliException(CliFault.Usage("Live events can only be written as table, csv, tsv, json or jsonl.",
                "Save them as .csv or .jsonl, and query that file for other formats."));
        await using var app = context.ConnectToHubs();
        var page = await app.Client.FollowEventsAsync(query, RowsAPage, null, context.Interrupted);
        if (page.Rows.Count == 0) context.Note("No rows in the last minute. Waiting for events; Ctrl-C stops.");
        await using var file = target.File is null ? null : Create(target.File);
        var writer = new LiveText(file ?? context.Out.Writer, target.Format, file is null ? context.Out.Width : null)
        {
            NoHeader = context.Settings.NoHeader,
        };
        var left = target.Top ?? int.MaxValue;
        page = page with { Rows = [.. page.Rows.TakeLast(left)] };
        try
        {
            while (true)
            {
                writer.Write(page with { Rows = [.. page.Rows.Take(left)] });
                left -= page.Rows.Count;
                if (left <= 0 || page.ContinuationToken is not { } next) break;
                page = await app.Client.FollowEventsAsync(query, RowsAPage, next, context.Interrupted);
            }
        }
        finally
        {
            writer.End();
        }
    }

    private StreamWriter Create(string file)
    {
        try
        {
            return new StreamWriter(Path.GetFullPath(file, context.Environment.WorkingFolder));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(CliFault.InvalidInput($"Cannot write {file}: {e.Message}"), e);
        }
    }
}
