using System.CommandLine;
using System.Runtime.CompilerServices;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Governance;

namespace Pipeline.Embedded.Cli.Commands;

/// <summary><c>audit</c>: who did what; and the verbs about the log.</summary>
internal sealed class AuditCommand : Verb
{
    private const int Usual = 50;

    private readonly Option<int?> _top = CommonArguments.Number("--top", "N", $"Max records to show [default: {Usual}]", 1, AuditPages.Most);

    public AuditCommand()
        : base("audit", "Show who did what, newest first; or verify or export the audit log")
    {
        Options.Add(_top);
        Subcommands.Add(new AuditVerifyCommand());
        Subcommands.Add(new AuditExportCommand());
    }

    public override IReadOnlyList<(string Line, string Meaning)> Examples =>
        [("audit --top 10", "show the last ten records"), ("audit verify", "find records that were changed or deleted"), ("audit export audit.parquet", "export all records as a table to query")];

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        await using var app = await context.ConnectAsync();
        AuditText.Answer(context, await app.Client.GetAuditAsync(parsed.GetValue(_top) ?? Usual, null, context.Interrupted));
    }
}

/// <summary><c>audit verify</c>: whether every record is there, and as it was written.</summary>
internal sealed class AuditVerifyCommand : Verb
{
    public AuditVerifyCommand()
        : base("verify", "Verify that no audit record was changed or deleted")
    {
    }

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        await using var app = await context.ConnectAsync();
        var (records, broken) = (0L, new SortedSet<long>());
        await foreach (var page in AuditPages.ReadAsync(app.Client, context.Interrupted))
        {
            records += page.Records.Count;
            if (page.Broken is { } number)
                broken.Add(number);
        }
        if (broken.Count > 0)
            throw new CliException(CliFault.Unhealthy(
                $"The audit log was modified: record {string.Join(", ", broken)} is missing, unreadable or altered. "
                    + $"{Shown.Count(records, "record")} can be read.",
                "Restore the 'audit' container from a backup or an earlier version, and check who has write access."));
        context.Out.WriteLine($"The audit log is intact: {Shown.Count(records, "record")}.");
    }
}

/// <summary><c>audit export FILE</c>: all records as a table.</summary>
internal sealed class AuditExportCommand : Verb
{
    private readonly Argument<string> _file = new("FILE") { Description = "The Parquet file to write" };

    public AuditExportCommand()
        : base("export", "Export all audit records to a Parquet file") => Arguments.Add(_file);

    public override async Task RunAsync(CliContext context, ParseResult parsed)
    {
        var target = Path.GetFullPath(parsed.GetRequiredValue(_file), context.Environment.WorkingFolder);
        if (!target.EndsWith(".parquet", StringComparison.OrdinalIgnoreCase))
            throw new CliException(CliFault.Usage("The export format is Parquet. Use the extension .parquet."));
        await using var app = await context.ConnectAsync();
        var records = await AuditTable.WriteAsync(AuditPages.ReadAsync(app.Client, context.Interrupted), target, context.Interrupted);
        context.Note($"{Shown.Count(records, "record")} written to {Shown.Text(target)}.");
    }
}

/// <summary>All pages of the log, newest first.</summary>
internal static class AuditPages
{
    /// <summary>The most records of a page.</summary>
    public const int Most = 1_000;

    public static async IAsyncEnumerable<AuditPage> ReadAsync(PipelineClient client, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        long? before = null;
        do
        {
            var page = await client.GetAuditAsync(Most, before, cancellationToken);
            yield return page;
            before = page.Before;
        }
        while (before is not null);
    }
}
