using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Azure.Functions.Worker;
using Microsoft.DurableTask.Client;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Queries over HTTP: SQL in, rows out.</summary>
public sealed class QueryFunctions(DirectQueries queries, JobService jobs, DatasetCatalog datasets, IDataPolicy policy)
{
    private const string CacheHeader = "Pipeline-Cache";

    /// <summary>Runs a query or a batch job spec: 200 with the rows. A large query or a write becomes a job: 202 with its URL.</summary>
    /// <remarks>Whatever writes a dataset, a table or a file needs the role submitter.</remarks>
    [Function("Query")]
    [RequiresRole(Role.Analyst)]
    [NotAudited(JobsFunctions.AuditedByUse)]
    [Takes(typeof(QueryRequest))]
    [Query("top", "Maximum number of rows.", 1, 100_000, 1_000)]
    [Query("format", ResultFile.AboutFormat, Words = typeof(ResultFormat))]
    [Query("excel", ResultFile.AboutExcel, 0, 1, 0)]
    [Query("describe", "1: returns the result's columns without running the query.", 0, 1, 0)]
    [Query("cache", "0: runs the query even if its result is cached.", 0, 1, 1)]
    [Query("job", "1: runs even a small query as a job, whose result can be read in pages.", 0, 1, 0)]
    [Answers(200, typeof(JobResult))]
    [Answers(202, typeof(JobAccepted), Headers = ["Location: The job's URL."])]
    [MayFail(ProblemTypes.Conflict, ProblemTypes.Policy, ProblemTypes.StorageFull)]
    public async Task<IActionResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = "api/query")] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var isRecorded = Caller.Current is not null && !IsDescribe(request);
        return isRecorded && request.HttpContext.RequestServices.GetService<IQueryHistory>() is { } history
            ? await history.RecordAsync(() => RunRequestAsync(request, client, cancellationToken))
            : await RunRequestAsync(request, client, cancellationToken);
    }

    private async Task<IActionResult> RunRequestAsync(HttpRequest request, DurableTaskClient client, CancellationToken cancellationToken)
    {
        var body = await Responses.ReadBodyAsync(request, SpecJson.MaxBytesWithQuery, cancellationToken);
        if (QuerySpec.IsWhole(body, out var json))
        {
            QueryTrace.Current?.SetSpec(json);
            return await RunSpecAsync(request, client, datasets.ForStatement(), json, [], null, cancellationToken);
        }

        var input = QueryInput.Read(body);
        QueryTrace.Current?.SetSql(input.Sql, input.Parameters);
        var transaction = input.Transaction is { } id
            ? await QueryTransaction.OpenAsync(request.HttpContext, id, cancellationToken) : null;
        var control = transaction is null || IsDescribe(request) ? null : TransactionHandler.Parse(input.Sql);
        if (control is TransactionStatement.LockTables locked) input = input with { Sql = locked.Query };
        if (transaction is not null && !IsDescribe(request) && await transaction.TryControlAsync(control, policy, cancellationToken))
            return Responses.Ok(new JobResult([], [], 0, []));
        if (transaction is not null && !IsDescribe(request)) await transaction.RebaseAsync(cancellationToken);
        var catalog = datasets.In(transaction?.BeginReading()).ForStatement();
        var dialect = new DialectTranslation(
            input, new NameResolver(catalog), new CatalogReader(catalog, queries, jobs),
            sql => DescribeAsync(catalog, input with { Sql = sql, Parameters = [] }, cancellationToken));
        if (input.ParameterTypes is not null && !IsDescribe(request)) throw new SpecException("/parameterTypes", "It needs ?describe=1.");
        var translation = await dialect.ApplyAsync(cancellationToken);
        if (input.ParameterTypes is not null)
            return Responses.Ok(new JobResult([], [], 0, []) { ParameterTypes = translation.ParameterTypes });
        transaction?.LocksReads = control is not null || translation.LocksRows || input.Isolation != TransactionModes.ReadCommitted;
        if (translation.LocksRows && transaction is null && !IsDescribe(request))
        {
            const string Message = "FOR UPDATE and FOR SHARE need a transaction. Begin one, or remove the clause.";
            throw new SpecException("/query", new SqlException(SqlErrorKind.Binding, Message) { Code = ErrorCodes.NotSupported });
        }

        try
        {
            var translated = input with { Sql = translation.Sql };
            return await RunSqlAsync(request, client, catalog, translated, translation.Notices, transaction, cancellationToken);
        }
        catch (SpecException e) when (input.Dialect == QueryInput.Postgres)
        {
            throw DialectTranslation.WithoutPositions(e);
        }
    }

    private static bool IsDescribe(HttpRequest request) => Responses.Number(request.Query, "describe", 0, 1) == 1;

    private static DataUse AsDescribe(DataUse use) => use with { Action = "DESCRIBE", IsMetadataOnly = true };

    // In a scope, so that the record of the denial has the command and its data. No grant would help, so none is asked for.
    private Task DenyAsync(DataUse use, CancellationToken ct) => AuditScope.RunAsync(async () =>
    {
        await policy.EnsureAsync(use with { IsAdmitted = true }, ct);
        throw AnalystJobs.Forbidden("/query", "Changing or exporting data");
    });

    private async Task<IActionResult> RunSqlAsync(
        HttpRequest request, DurableTaskClient client, DatasetCatalog catalog, QueryInput input, IReadOnlyList<string> notices,
        QueryTransaction? transaction, CancellationToken ct)
    {
        var known = QuerySpec.TryClassify(input.Sql) switch
        {
            ShowTables => await catalog.Relations.ReportAsync(() => TablesAsync(catalog, ct), ct),
            ExplainStatement explain => Lines(await PlanAsync(await SpecAsync(catalog, input with { Sql = explain.Sql }, ct), catalog, ct)),
            _ => null,
        };
        if (known is not null && ResultFile.FormatOf(request) is null) return Responses.Ok(known);
        var json = await SpecAsync(catalog, known is null ? input : new QueryInput(AsQuery(known), []), ct);
        return await RunSpecAsync(request, client, catalog, json, notices, transaction, ct);
    }

    private async Task<IReadOnlyList<ColumnSchema>> DescribeAsync(DatasetCatalog catalog, QueryInput input, CancellationToken ct)
    {
        var (spec, json) = await jobs.ExpandAsync(jobs.Read(await SpecAsync(catalog, input, ct), catalog), ct, isStep: true);
        var use = AsDescribe(jobs.Use(json, "query"));
        if (await policy.EnsureAsync(use, ct)) DataFlow.Enter(use with { IsConfidential = true });
        return [.. (await queries.DescribeAsync(spec, ct)).Select(column => new ColumnSchema(column.Name, column.Type))];
    }

    // A query is admitted with the tables behind its views, so it starts again if a name turns out to be a view only afterwards.
    private async Task<IActionResult> RunSpecAsync(
        HttpRequest request, DurableTaskClient client, DatasetCatalog catalog, ReadOnlyMemory<byte> json, IReadOnlyList<string> notices,
        QueryTransaction? transaction, CancellationToken ct)
    {
        try
        {
            return await AnswerOrSubmitAsync(request, client, catalog, json, notices, transaction, ct);
        }
        catch (SpecException) when (catalog.Relations.HasMissedView)
        {
            return await AnswerOrSubmitAsync(request, client, catalog.ForOtherStatement(), json, notices, transaction, ct);
        }
    }

    private async Task<IActionResult> AnswerOrSubmitAsync(
        HttpRequest request, DurableTaskClient client, DatasetCatalog catalog, ReadOnlyMemory<byte> json, IReadOnlyList<string> notices,
        QueryTransaction? transaction, CancellationToken cancellationToken)
    {
        var form = AnswerForm.Of(request);
        // What runs now means the dates of now, whether or not it becomes a job.
        (var spec, json) = jobs.Read(json, catalog);
        var sent = json;
        if (spec.Kind == "batch") (spec, json) = await jobs.ExpandAsync((spec, json), cancellationToken, isStep: true);
        var use = jobs.KindOf(spec).Use(spec, "query");
        QueryTrace.Current?.Use ??= use;
        if (IsDescribe(request)) use = AsDescribe(use);
        var batch = spec.Kind == "batch" ? spec.Once(BatchSpec.Read) : null;
        var isStatement = batch?.Handler.IsQuery == false;
        if (AnalystJobs.IsAnalyst && batch?.Handler.RoleOf(batch) != Role.Analyst)
            await DenyAsync(use, cancellationToken);
        var responder = new QueryResponder(
            queries, client is null ? null : id => jobs.GetAsync(client, id, cancellationToken), datasets.Store, spec);
        // The admission of its job decides, and records the decision.
        if ((isStatement || Responses.Number(request.Query, "job", 0, 1) == 1) && !IsDescribe(request)) return await SubmitAsync();
        var audited = Task.CompletedTask;
        var readsOnlyCommitted = batch is { Score: null, Output: null, Sink: null } && transaction is null or { IsNew: true };
        var versions = readsOnlyCommitted ? await catalog.Relations.VersionsOfAsync(use.InputDatasets, cancellationToken) : null;
        var isDownload = form.Format is not null && request.IsDownload() && !IsDescribe(request);
        QueryAnswer? answer = null;
        var flow = DataFlow.Current;
        // An earlier version is denied only when it is opened, so the record waits for that.
        await (use.TravelsInTime ? AuditScope.RunAsync(() => AdmitAndAnswerAsync(null)) : AdmitAndAnswerAsync(write => audited = write));
        DataFlow.Enter(flow);
        if (answer is null) return await SubmitAsync();
        QueryTrace.Current?.Rows = answer.RowCount;
        QueryTrace.Current?.IsCached = answer.IsCached;
        if (answer.IsCached) request.HttpContext.Response.Headers[CacheHeader] = "hit";
        return answer.ToResult(request.HttpContext.Response);

        async Task AdmitAndAnswerAsync(Action<Task>? onAuditing)
        {
            var admission = use with { OnAuditing = onAuditing, Versions = versions, IsDownload = isDownload };
            if (await policy.EnsureAsync(admission, cancellationToken))
                DataFlow.Enter(flow = DataFlow.Of(use with { IsConfidential = true }));
            answer = await AfterAuditAsync(TryAnswerAsync(), audited);
        }

        async Task<QueryAnswer?> TryAnswerAsync()
        {
            if (IsDescribe(request)) return new RowsAnswer(new JobResult(await queries.DescribeAsync(spec, cancellationToken), [], 0, []));
            if (transaction is not null) await transaction.LockReadsAsync(catalog.Relations, batch!, cancellationToken);
            var usesCache = Responses.Number(request.Query, "cache", 0, 1) != 0;
            // Health changes without a new version, so its warnings are not cached. They are looked up beside the query.
            var health = new TableHealth(catalog).WarnUserAsync(use, cancellationToken);
            if (await responder.TryAnswerAsync(form, usesCache, cancellationToken) is not { } rows) return null;
            var ofRows = rows.Warnings?.Where(warning => !warning.StartsWith(HealthIssue.WarningStart, StringComparison.Ordinal)) ?? [];
            return rows with { Warnings = ReadWarnings.Join(await health, [.. notices, .. ofRows]) };
        }

        async Task<IActionResult> SubmitAsync()
        {
            // Where there is no task hub, as in a command of its own, who asked starts the job.
            if (client is null)
                return Responses.Ok(new JobAccepted("", "batch", null, null, null, null, null, null), StatusCodes.Status202Accepted);
            var (id, kind) = await (transaction is null ? StartAsync(null, null)
                : transaction.SubmitAsync(batch!, use, () => PlanAsync(sent, catalog, cancellationToken), StartAsync, cancellationToken));
            QueryTrace.Current?.JobId = id;
            responder.Remember(id);
            QueryAnswer.AddHeaders(request.HttpContext.Response, notices);
            return JobsFunctions.Accepted(request, client, id, kind);
        }

        Task<(string Id, string Kind)> StartAsync(string? id, JobTransaction? within)
        {
            var leavesTransaction = within is null && transaction is { IsNew: false };
            return jobs.SubmitQueryAsync(
                client, sent, leavesTransaction ? datasets.ForStatement() : catalog, cancellationToken, id, within);
        }
    }

    private Task<JobPlan> PlanAsync(ReadOnlyMemory<byte> json, DatasetCatalog catalog, CancellationToken ct) =>
        jobs.PlanAsync(jobs.Read(json, catalog.ForOtherStatement()), ct);

    // Neither rows nor an error, which may quote them, leave before the record is stored.
    private static async Task<QueryAnswer?> AfterAuditAsync(Task<QueryAnswer?> answering, Task audited)
    {
        await Task.WhenAll(answering, audited).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!audited.IsCompletedSuccessfully && answering.IsCompletedSuccessfully && await answering is StreamedAnswer unsent)
            await unsent.Content.DisposeAsync();
        await audited;
        return await answering;
    }

    private static async Task<byte[]> SpecAsync(DatasetCatalog catalog, QueryInput input, CancellationToken cancellationToken)
    {
        try
        {
            // Positions in errors count from the query's first word.
            var sql = await new NameResolver(catalog).ResolveAsync(input.Sql.TrimStart(), input.Session, cancellationToken);
            return await QuerySpec.MakeAsync(sql, "query", input.Parameters, datasetOf: null, cancellationToken);
        }
        catch (SqlException e)
        {
            throw new SpecException("/query", e);
        }
    }

    private static async Task<JobResult> TablesAsync(DatasetCatalog catalog, CancellationToken cancellationToken)
    {
        var all = (await catalog.Summaries.ListAsync(cancellationToken)).Where(one => one.IsRelation)
            .Select(one => one.Dataset ?? new DatasetView(one.Name, 0, 0, [])).ToList();
        return new JobResult(
            [new("name", "VARCHAR"), new("files", "BIGINT"), new("bytes", "BIGINT")],
            [.. all.Select(d => JsonSerializer.SerializeToElement(new object[] { d.Name, d.Files, d.Bytes }))], all.Count, []);
    }

    // Files are written by DuckDB.
    private static string AsQuery(JobResult known) =>
        QuerySpec.OfRows(known.Columns.Select(column => new ColumnSchema(column.Name, column.Type)), known.Rows);

    private static JobResult Lines(JobPlan plan)
    {
        string[] lines = [plan.Summary, .. plan.Stages.Select(s => $"{s.Name}: {s.Tasks:N0} {(s.Tasks == 1 ? "task" : "tasks")}, {ByteSize.Format(s.Bytes)}; {string.Join("; ", s.Details)}"), .. plan.Notes];
        return new JobResult([new("plan", "VARCHAR")], [.. lines.Select(line => JsonSerializer.SerializeToElement(new[] { line }))], lines.Length, []);
    }
}
