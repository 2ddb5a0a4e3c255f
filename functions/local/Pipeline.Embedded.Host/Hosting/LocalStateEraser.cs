using System.Text.Json;
using System.Text.Json.Nodes;
using Microsoft.Data.Sqlite;
using Pipeline.Embedded.Durable;
using Pipeline.Embedded.Triggers;
using Pipeline.Storage;

namespace Pipeline.Embedded.Hosting;

/// <summary>Erases a value from the host's own records: the histories of finished orchestrations, and the blob triggers' receipts and
/// failures, whose paths contain partition values.</summary>
/// <param name="taskHub">The task hub's database.</param>
/// <param name="triggers">The database of <see cref="TriggerState"/>.</param>
/// <param name="store">The app's store.</param>
/// <param name="objects">Erases from its objects.</param>
internal sealed class LocalStateEraser(string taskHub, string triggers, IObjectStore store, SubjectObjects objects) : IErasureStep
{
    // Replay needs the history of a running orchestration unchanged.
    private const string Finished = $"key IN (SELECT key FROM instances WHERE status NOT IN {StoreDatabase.LiveStatuses})";

    private static readonly (string Table, string Column, string Row)[] s_columns =
    [
        ("instances", "custom_status", "key"), ("instances", "failure", "key"), ("payloads", "input", "key"), ("payloads", "output", "key"),
        ("history", "data", "seq"),
    ];

    /// <inheritdoc/>
    public string Place => "task hub and triggers";

    /// <inheritdoc/>
    public async Task<(long Erased, IReadOnlyList<SubjectRest> Remains)> EraseAsync(
        DataSubject subject, CancellationToken cancellationToken)
    {
        var (erased, remains) = (0L, new List<SubjectRest>());
        await foreach (var failure in store.ListAsync(BlobListener.PoisonContainer, "", cancellationToken))
        {
            if (await objects.EraseAsync(failure, subject, cancellationToken)) erased++;
        }

        await EraseAsync(taskHub, hub => Task.FromResult(s_columns.Sum(column => Redact(hub, column, subject, cancellationToken))));
        await EraseAsync(triggers, state => DeleteReceiptsAsync(state, subject, cancellationToken));
        return (erased, remains);

        async Task EraseAsync(string path, Func<SqliteConnection, Task<int>> erase)
        {
            if (!File.Exists(path)) return;
            try
            {
                await using var database = StoreDatabase.Open(path, readOnly: false);
                StoreDatabase.Run(database, "PRAGMA busy_timeout = 10000");
                erased += await erase(database);
                // Rows that were changed or deleted, now or earlier, stay in free pages and in the write-ahead log.
                StoreDatabase.Run(database, "VACUUM");
                using var checkpoint = new Statement(database, "PRAGMA wal_checkpoint(TRUNCATE)");
                using var result = checkpoint.Query();
                if (result.Read() && result.GetBoolean(0))
                    remains.Add(new SubjectRest($"old pages of {Path.GetFileName(path)}, which was being read", "until you erase again"));
            }
            catch (SqliteException e)
            {
                remains.Add(new SubjectRest($"{Path.GetFileName(path)}, which could not be rewritten: {e.Message}",
                    "until that is fixed; then erase again"));
            }
        }
    }

    private static int Redact(SqliteConnection hub, (string Table, string Column, string Row) at, DataSubject subject, CancellationToken ct)
    {
        // Only documents with a value's longest run of ASCII letters and digits are parsed: no JSON or URL encoding changes that run.
        var runs = subject.Keys.Select(key => new string([.. key.Value.Select(c => char.IsAsciiLetterOrDigit(c) ? c : ' ')])
            .Split(' ').MaxBy(run => run.Length)!).ToList();
        var changes = new List<object[]>();
        using (var select = new Statement(hub,
            $"SELECT {at.Column}, key, {at.Row} FROM {at.Table} WHERE {at.Column} NOTNULL AND {Finished}"))
        using (var rows = select.Query())
        {
            while (rows.Read())
            {
                ct.ThrowIfCancellationRequested();
                var json = rows.GetString(0);
                if (runs.Exists(run => json.Contains(run, StringComparison.OrdinalIgnoreCase)) && RedactJson(json, subject) is { } redacted)
                    changes.Add([redacted, rows.GetInt64(1), rows.GetInt64(2), json]);
            }
        }

        using var update = new Statement(
            hub, $"UPDATE {at.Table} SET {at.Column} = $new WHERE key = $key AND {at.Row} = $row AND {at.Column} = $old AND {Finished}");
        return changes.Sum(change => update.Execute(change));
    }

    // Null if nothing changes. Only strings do, so that the document still deserializes.
    private static string? RedactJson(string json, DataSubject subject)
    {
        Nesting.EnsureStack();
        try
        {
            var holder = new JsonArray(JsonNode.Parse(json));
            return RedactStrings(holder[0], subject) ? holder[0]!.ToJsonString() : null;
        }
        catch (JsonException)
        {
            return RedactText(json, subject);
        }
    }

    private static string? RedactText(string text, DataSubject subject) => SubjectText.Names(text, subject) ? subject.Redact(text) : null;

    private static bool RedactStrings(JsonNode? node, DataSubject subject)
    {
        if (node is JsonObject or JsonArray)
        {
            List<JsonNode?> children = node is JsonObject fields ? [.. fields.Select(field => field.Value)] : [.. node.AsArray()];
            return children.Aggregate(false, (changed, child) => RedactStrings(child, subject) | changed);
        }

        if (node is not JsonValue value || !value.TryGetValue<string>(out var text)
            || (text is ['{' or '[', ..] ? RedactJson(text, subject) : RedactText(text, subject)) is not { } redacted) return false;
        value.ReplaceWith(redacted);
        return true;
    }

    // The receipt of a blob that exists must stay, or its function would run again. The report names that blob.
    private async Task<int> DeleteReceiptsAsync(SqliteConnection state, DataSubject subject, CancellationToken ct)
    {
        var receipts = new List<(string Container, string Path)>();
        using (var select = new Statement(state, "SELECT DISTINCT container, path FROM receipts"))
        using (var rows = select.Query())
        {
            while (rows.Read())
            {
                if (SubjectText.Names(rows.GetString(1), subject)) receipts.Add((rows.GetString(0), rows.GetString(1)));
            }
        }

        using var delete = new Statement(state, "DELETE FROM receipts WHERE container = $container AND path = $path");
        var deleted = 0;
        foreach (var (container, path) in receipts)
        {
            if (await store.FindAsync(container, path, ct) is null) deleted += delete.Execute(container, path);
        }

        return deleted;
    }
}
