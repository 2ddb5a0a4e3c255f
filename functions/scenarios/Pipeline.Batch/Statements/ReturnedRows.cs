using Pipeline.Jobs;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>A RETURNING as a plan records it. It reads the rows of the statement's query, and its own become the job's result.</summary>
/// <param name="Sql">Its SELECT.</param>
/// <param name="Columns">The columns of that.</param>
internal sealed record ReturnedRows(string Sql, IReadOnlyList<ColumnSchema> Columns)
{
    private const string Table = "changed rows";

    // One task reads them.
    private const long MaxBytes = 256 << 20;

    /// <summary>Binds the list of a statement to the columns of its target.</summary>
    /// <exception cref="SqlException">It does not fit them.</exception>
    public static async Task<ReturnedRows> PlanAsync(
        QueryPlanner queries, PlannedStatement statement, StatementTarget target, string alias, SqlFragment list, CancellationToken ct)
    {
        var rowId = SqlText.Name(MetadataColumns.RowId);
        var columns = target.Schema.Columns.Select(c => $"CAST({SqlText.Name(c.Name)} AS {c.Type}) AS {SqlText.Name(c.Name)}");
        // Several source rows may delete one row.
        var distinct = statement.Operation == "DELETE" ? $"DISTINCT ON ({rowId}) " : "";
        var from = $"FROM (SELECT {distinct}{string.Join(", ", columns)} FROM {SqlText.Name(Table)}) AS {SqlText.Name(alias)}";
        TableSchema[] tables = [new(Table, [.. target.Schema.Columns, new(MetadataColumns.RowId, "BIGINT")])];
        try
        {
            IdentityFunctions.EnsureNoneIn(list.Text);
            if (new TableReferences($"SELECT {list.Text}").All.Count > 0)
                throw new SqlException(SqlErrorKind.Binding, "Read other rows with a query afterwards.") { Code = ErrorCodes.NotSupported };
            var plan = await queries.ForGenerated.PlanAsync($"SELECT {list.Text}\n{from}", tables, null, ct);
            // Beside a star, an aggregate does not bind.
            await queries.ForGenerated.PlanAsync($"SELECT *, {list.Text}\n{from}", tables, null, ct);
            return new ReturnedRows(plan.Sql, plan.Result);
        }
        catch (SqlException e)
        {
            throw new SqlException(e.Kind, $"RETURNING takes expressions over one row of the target table. {e.Reason}", inner: e);
        }
    }

    /// <summary>Stores the rows. That comes before the commit, so that an error in them changes nothing.</summary>
    /// <exception cref="StorageException">They are too many.</exception>
    public async Task WriteAsync(BatchPublisher publisher, BatchPlan plan, JobRun run, CancellationToken ct)
    {
        var files = plan.ResultFiles(run);
        if ((await publisher.Inputs.MeasureAsync(plan.Container(), files, ct)).Bytes > MaxBytes)
        {
            throw new StorageException($"RETURNING can read {ByteSize.Format(MaxBytes)} of rows, so nothing was written. Remove it.")
            {
                Code = ErrorCodes.LimitExceeded,
            };
        }

        using var folder = TaskFolder.Create();
        var path = folder.File("returned.parquet");
        using (var session = TaskSessions.Open(plan.Options, folder, publisher.Datasets.Time, plan.Threads))
        {
            await publisher.Inputs.AddResultAsync(new TaskInput(session, folder), Table, plan.Written(), plan.Container(), files, ct);
            session.Confine(path);
            await session.WriteResultAsync(Sql, Columns, path, BatchOutputSpec.DefaultCompression, [], ct);
        }

        await using var content = PortableFile.OpenRead(path);
        await publisher.Store.WriteAsync(JobFiles.Results, PathOf(run), content, WriteCondition.None, ct);
    }

    /// <summary>The outcome of the job, with the stored rows in place of its summary.</summary>
    public async Task<BatchOutcome> ReplaceSummaryAsync(BatchPublisher publisher, JobRun run, BatchOutcome summary, CancellationToken ct)
    {
        var (rows, bytes) = await publisher.Inputs.MeasureAsync(JobFiles.Results, [PathOf(run)], ct);
        var columns = await ResultSchemas.OffloadAsync(
            publisher.Store, run.JobId, [.. Columns.Select(column => new ResultColumn(column.Name, column.Type))], ct);
        return new BatchOutcome(summary.Report with { Rows = rows, Bytes = bytes }, columns, [PathOf(run)]);
    }

    private static string PathOf(JobRun run) => $"{BatchFiles.Parts(run)}returned.parquet";
}
