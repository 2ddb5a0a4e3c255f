using System.Text.RegularExpressions;
using Pipeline.Sql;
using Pipeline.Sql.Postgres;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Applies the dialect of a request to its SQL. All that follows, from policies to stored views, sees DuckDB's dialect.</summary>
/// <param name="input">The request.</param>
/// <param name="names">Finds the dataset behind a table name.</param>
/// <param name="catalog">Reads the columns of a dataset.</param>
/// <param name="describe">Gives the columns of a query as a request for them would, with its checks and errors.</param>
internal sealed partial class DialectTranslation(
    QueryInput input, NameResolver names, CatalogReader catalog, Func<string, Task<IReadOnlyList<ColumnSchema>>> describe) : ISqlCatalog
{
    private const string StreamDialect = "The view keeps the dialect that it was defined in, DuckDB's: 5 / 2 is 2.5, for example.";
    private const string FlinkDialect = "A query in Flink's syntax has DuckDB's dialect on every port: 5 / 2 is 2.5, for example.";
    private const string WarningPrefix = "PostgreSQL may answer otherwise";

    /// <summary>The statement to run, the types of its parameters, and as its notices all that the client is to be told.</summary>
    /// <exception cref="SpecException">It cannot be translated.</exception>
    public async Task<Translation> ApplyAsync(CancellationToken ct)
    {
        if (input is { Dialect: QueryInput.DuckDb, ParameterTypes: null }) return new Translation(input.Sql, [], [], []);
        try
        {
            return input.Dialect == QueryInput.Postgres ? await TranslateStatementAsync(ct) : await InspectAsync(ct);
        }
        catch (SqlException e)
        {
            throw new SpecException("/query", e);
        }
    }

    /// <summary>An error without its line and column, which are those of the translated text.</summary>
    public static SpecException WithoutPositions(SpecException error) =>
        new([.. error.Faults.Select(fault => fault with { Detail = Position().Replace(fault.Detail, "") })], error.Type);

    public async Task<IReadOnlyList<ColumnSchema>?> ColumnsAsync(TableName table, CancellationToken ct)
    {
        var columns = table.Version.Length == 0 ? await FindAsync(await names.FindAsync(table.Parts, input.Session, ct), ct) : null;
        // A statement must never run with a translation that lacked the types of a table.
        return columns is null && input.Dialect == QueryInput.Postgres ? await describe($"FROM {table.Sql}") : columns;
    }

    public async Task<IReadOnlyList<string>> PrimaryKeyAsync(TableName table, CancellationToken ct) =>
        table.Version.Length == 0 ? await catalog.PrimaryKeyAsync(await names.FindAsync(table.Parts, input.Session, ct), ct) : [];

    public async Task<(string Dataset, ViewDefinition? View)> ResolveAsync(TableName table, CancellationToken ct)
    {
        var dataset = await names.FindAsync(table.Parts, input.Session, ct);
        return (dataset, await catalog.FindViewAsync(dataset, ct));
    }

    public Task<(string Schema, string? Definition)> FindTypeAsync(IReadOnlyList<string> name, CancellationToken ct) =>
        names.FindTypeAsync(name, input.Session, ct);

    public string? TypeOf(string expression)
    {
        using var binder = new QueryBinder([]);
        return binder.TryDescribeConstant($"SELECT {expression}") is [var only] ? only.Type : null;
    }

    private async Task<IReadOnlyList<ColumnSchema>?> FindAsync(string dataset, CancellationToken ct)
    {
        try
        {
            return await catalog.ColumnsAsync(dataset, ct);
        }
        catch (Exception e) when (e is SpecException or StorageException { IsUnavailable: false })
        {
            return null; // Running or describing the query reports it.
        }
    }

    private static bool HasQuery(string statement, string query)
    {
        var tokens = Tokens(query);
        return Tokens(statement).TakeLast(tokens.Count + 1).ToList() is [var before, .. var last]
            && SqlNames.Same(before, "AS") && last.SequenceEqual(tokens);

        static List<string> Tokens(string sql) => SqlTokens.Spans(sql).ConvertAll(token => sql[token.Start..token.End]);
    }

    private async Task<Translation> TranslateStatementAsync(CancellationToken ct)
    {
        if (!MayDefineStream().IsMatch(input.Sql) || !new SqlTokens(input.Sql).At("CREATE")) return await TranslateAsync(input.Sql, ct);
        var references = StreamQueryText.References(input.Sql);
        var datasets = new List<string>();
        foreach (var table in references.All) datasets.Add(await names.FindAsync(table.Name.Texts, input.Session, ct));
        if (!await datasets.Skip(1).ToAsyncEnumerable().AnyAsync(async (dataset, _) => await HasEventsAsync(dataset, ct), ct))
            return await TranslateAsync(input.Sql, ct);

        var sql = WindowTables.Translate(input.Sql);
        if (StreamQueryText.HasFlinkSyntax(sql)) return new Translation(input.Sql, input.ParameterTypes ?? [], [], [FlinkDialect]);
        // A script that defined a stream until 1.4 must not change its meaning when it is run again.
        return await catalog.FindPartAsync(datasets[0], ct) is { } stored && HasQuery(references.Rewrite(datasets), stored.Query)
            ? new Translation(input.Sql, input.ParameterTypes ?? [], [], [StreamDialect]) : await TranslateAsync(sql, ct);
    }

    private async Task<bool> HasEventsAsync(string dataset, CancellationToken ct) =>
        (await catalog.FindPartAsync(dataset, ct))?.Stream!.HasEvents() == true;

    private Task<Translation> TranslateAsync(string sql, CancellationToken ct) =>
        new PostgresTranslator(this, new TranslationOptions { TimeZone = input.TimeZone, ParameterTypes = input.ParameterTypes })
            .TranslateAsync(sql, ct);

    // In DuckDB's dialect, the translation only finds the differences and the types of parameters.
    private async Task<Translation> InspectAsync(CancellationToken ct)
    {
        try
        {
            var translation = await TranslateAsync(input.Sql, ct);
            return AsWritten(translation.ParameterTypes, translation.Differences);
        }
        catch (SqlException e)
        {
            string[] differences = e.Code == ErrorCodes.NotSupported ? ["The statement uses what --postgres-port would reject"] : [];
            return AsWritten(input.ParameterTypes ?? [], differences);
        }
    }

    private Translation AsWritten(IReadOnlyList<string> parameterTypes, IReadOnlyList<string> differences)
    {
        var warnings = input.Dialect == QueryInput.DuckDbWarn ? differences.Take(ReadWarnings.Max / 2).Select(Warning).ToList() : [];
        return new Translation(input.Sql, parameterTypes, differences, warnings);
    }

    private static string Warning(string difference) => $"{WarningPrefix}, as --sql-port has DuckDB's dialect. {difference}.";

    [GeneratedRegex(@"\b(view|sink)\b", RegexOptions.IgnoreCase)]
    private static partial Regex MayDefineStream();

    [GeneratedRegex(@" \(line \d+, column \d+\)")]
    private static partial Regex Position();
}
