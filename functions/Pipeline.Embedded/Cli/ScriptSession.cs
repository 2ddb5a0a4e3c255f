using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Batch;
using Pipeline.Embedded.Cli.Rendering;
using Pipeline.Embedded.Cli.Uploads;
using Pipeline.Sql;

namespace Pipeline.Embedded.Cli;

/// <summary>The statements of a file that has several.</summary>
/// <param name="Statements">The statements.</param>
/// <param name="ToSpec">Makes the spec of one.</param>
internal sealed record QueryScript(IReadOnlyList<ScriptStatement> Statements, Func<string, Task<SpecFile>> ToSpec);

/// <summary>The search path and the temporary tables of a script, of standard input or of the prompt. Disposing drops the tables.</summary>
internal sealed class ScriptSession(CliContext context, AppConnection app) : IAsyncDisposable
{
    private static readonly TimeSpan s_cleanupTimeout = TimeSpan.FromMinutes(1);

    private IReadOnlyList<string>? _searchPath;
    private string? _id;

    /// <summary>Runs a script up to the first statement that fails. Only its queries write rows.</summary>
    public static async Task RunAsync(CliContext context, SpecFile file, ResultOutput.Target target)
    {
        var statements = file.Script!.Statements;
        var queries = statements.Count(statement => statement.Block is null && HasRows(statement));
        if (queries != 1 && (target.File is not null || target.Format is OutputFormat.Parquet or OutputFormat.Arrow or OutputFormat.Xlsx))
            throw new CliException(CliFault.Usage($"A file takes the rows of one query, but the script has {queries}."));
        var onlyReads = statements.All(statement => statement.Block is null && QueryFile.IsQuery(statement.Text));
        await using var app = onlyReads ? context.ConnectToData() : await context.ConnectAsync();
        await using var session = new ScriptSession(context, app);
        var blocks = statements.ToLookup(statement => statement.Block);
        foreach (var (index, statement) in statements.Index())
        {
            try
            {
                if (statement.Block is { } block)
                {
                    if (ReferenceEquals(statement, blocks[block].First())) await session.RunTransactionAsync(file, [.. blocks[block]]);
                    continue;
                }

                session._searchPath = statement.SearchPath;
                var spec = await file.Script.ToSpec(statement.InPlace) with { Text = file.Text, Updates = file.Updates };
                spec = session.Apply(spec, statement.Text);
                if (HasRows(statement)) await QueryRunner.RunAsync(context, app, spec, target);
                else await ExecuteAsync(context, app, spec, statement.Line);
            }
            catch (CliException e)
            {
                var done = index == 0 ? "" : " The statements before it are not undone.";
                var advice = $"{e.Fault.Advice} The script stopped at line {statement.Line}.{done}".TrimStart();
                throw new CliException(e.Fault with { Advice = advice }, e);
            }
        }
    }

    /// <summary>Applies a statement if it sets the search path.</summary>
    public bool TrySet(string sql)
    {
        try
        {
            return SqlScript.TrySetSearchPath(sql, ref _searchPath);
        }
        catch (SqlException e)
        {
            throw new CliException(CliFault.InvalidInput(e.Message), e);
        }
    }

    /// <summary>The spec of a statement as one of this session.</summary>
    public SpecFile Apply(SpecFile spec, string sql)
    {
        if (spec.IsLive || spec.Script is not null) return spec;
        if (SqlSession.NeedsId(StatementParser.Parse(sql))) _id ??= SqlSession.NewId();
        return InSession(spec);
    }

    // As one job, so that the app ends the transaction even if this command is killed.
    private async Task RunTransactionAsync(SpecFile file, List<ScriptStatement> statements)
    {
        _searchPath = null;
        if (statements.Exists(statement => SqlSession.NeedsId(StatementParser.Parse(statement.Text)))) _id ??= SqlSession.NewId();
        if (statements.Find(statement => statement.Control is null && HasRows(statement)) is { } query)
            context.Note($"Line {query.Line} is part of a transaction, so it runs, but its rows are not printed.");
        var spec = await file.Script!.ToSpec(SqlScript.Print(statements)) with { Text = file.Text, Updates = file.Updates };
        await ExecuteAsync(context, app, InSession(spec), statements[0].Line);
    }

    private SpecFile InSession(SpecFile spec)
    {
        var document = JsonObject.Create(spec.Document)!;
        new SqlSession(_searchPath, Id: _id).WriteTo(document);
        var json = JsonSerializer.SerializeToUtf8Bytes(document, StoredJson.Options);
        return spec with { Json = json, Document = SpecJson.Parse(json) };
    }

    public async ValueTask DisposeAsync()
    {
        if (_id is null) return;
        // Also after Ctrl-C.
        using var timeout = new CancellationTokenSource(s_cleanupTimeout);
        var cleanup = new CliContext(context.Environment with { Interrupted = timeout.Token }, context.Settings with { Quiet = true });
        try
        {
            var spec = await QueryFile.ToSpecAsync(
                SqlSession.Discard, "query", [], context.Environment.WorkingFolder, context.Owner, timeout.Token);
            await using var started = app.InProcess ? null : await cleanup.ConnectAsync();
            var job = await (started ?? app).Client.SubmitAsync(Apply(spec, SqlSession.Discard).Json, timeout.Token);
            await JobRunner.WaitAsync(cleanup, started ?? app, job.Id);
        }
        catch (Exception e) when (e is CliException or OperationCanceledException)
        {
            context.Note($"The temporary tables were not dropped, and will expire: {Shown.Text(e.Message)}");
        }
    }

    private static bool HasRows(ScriptStatement statement) =>
        QueryFile.IsQuery(statement.Text) || StatementParser.Parse(statement.Text)?.Returning is not null;

    private static async Task ExecuteAsync(CliContext context, AppConnection app, SpecFile spec, int line)
    {
        await NearbyData.UploadMissingAsync(context, app.Client, spec);
        context.Interrupted.ThrowIfCancellationRequested();
        var accepted = await app.Client.SubmitAsync(spec.Json, CancellationToken.None);
        var job = await JobRunner.WaitOrCancelAsync(context, app, accepted.Id);
        var result = (await new JobRows(app.Client, job.Id).ReadAsync(1, null, context.Interrupted))!;
        var counts = result.Columns.Zip(result.Rows[0].EnumerateArray(), (column, value) => (column.Name, Value: value.ToString()))
            .Where(count => count.Name != "version" && count.Value is not ("0" or "")).Select(count => $"{count.Name} {count.Value}");
        var outcome = spec.Script is null ? string.Join(", ", counts.DefaultIfEmpty("done")) : "the transaction has ended";
        context.Note($"Line {line}: {Shown.Text(outcome)}");
        JobText.Warn(context, job.Output?.Warnings);
    }
}
