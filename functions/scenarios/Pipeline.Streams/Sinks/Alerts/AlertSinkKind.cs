namespace Pipeline.Streams;

/// <summary><c>{ "alert": { "when": "vwap > 100", "name": "dear", "webhook": "https://…", "secretSetting": "NAME" } }</c>: tells of
/// rows that meet a condition.</summary>
internal sealed class AlertSinkKind(AlertStore alerts, WebhookSinkKind webhooks, WebhookClient client) : IStreamSinkKind
{
    private static readonly SpecTable Table = new();
    private static readonly SpecTable AlertTable = new();
    private static readonly SpecField<SpecReader?> Alert = Table.Section("alert", AlertTable,
        "Reports rows that meet a condition; alerts are retained for 30 days.");
    private static readonly SpecField<string?> Name = AlertTable.Text("name", "The alert's name.", required: true, maxLength: 100);
    private static readonly SpecField<string?> When = AlertTable.Text("when", "A SQL condition on a row of the result.", required: true, maxLength: 2_000);

    private static readonly SpecField<bool> s_once = AlertTable.Flag(
        "once", false, "For a changing result: whether a key is reported only when its condition begins, and when it ends.");

    private static readonly SpecField<IReadOnlyList<string>> s_key = AlertTable.Texts(
        "key", "With 'once', the columns that identify a row. Default: those of GROUP BY.", maxCount: 16);

    static AlertSinkKind() => _ = new WebhookSinkKind.SinkFields(AlertTable, required: false);

    public string Field => Alert.Name;

    public SpecTable Fields => Table;

    public IStreamSink? Read(SpecReader reader, StreamSinkContext context)
    {
        if (reader.Read(Alert) is not { } alert)
        {
            reader.Fault(Field, "An alert must be an object with 'when' (the condition) and 'name'.");
            return null;
        }

        var (name, when) = (alert.Read(Name), alert.Read(When));
        var wantsCall = alert.Has(webhooks.Field);
        var target = wantsCall ? webhooks.Target(alert) : null;
        var (once, key) = (alert.Read(s_once), alert.Read(s_key));
        CheckKey(alert, once, key, context);
        alert.End();
        if (when is not null && context.Result is { } result && Fault(when, result) is { } fault)
        {
            alert.Fault("when", fault);
            return null;
        }

        return name is null || when is null || (wantsCall && target is null)
            ? null
            : new AlertSink(name, new AlertCondition(when), context.Index, alerts, target, client)
            {
                FiresOnce = once,
                Key = key.Count > 0 ? key : null,
            };
    }

    private static void CheckKey(SpecReader alert, bool once, IReadOnlyList<string> key, StreamSinkContext context)
    {
        if (context.Result?.Select(column => column.Name).ToList() is not { } names) return;
        if (!once && key.Count > 0) alert.Fault("key", "It applies only with 'once'. Set that, or remove the key.");
        else if (once && !context.IsTotal) alert.Fault("once", "Each window and event is a new row. Use it on totals or latest rows.");
        else if (once && key.Count == 0 && !context.HasKey) alert.Fault("key", "Specify the columns that identify a row of the result.");
        foreach (var unknown in key.Except(names, StringComparer.OrdinalIgnoreCase))
            alert.Fault("key", $"The query's result has no column '{unknown}'.{NearestName.Hint(unknown, names)}");
    }

    // Specs are read without waiting for anything; this asks the parser in this process alone, for milliseconds.
    private static string? Fault(string when, IReadOnlyList<Sql.ColumnSchema> columns) =>
        Task.Run(() => new AlertCondition(when).FaultAsync(columns, CancellationToken.None)).GetAwaiter().GetResult();
}
