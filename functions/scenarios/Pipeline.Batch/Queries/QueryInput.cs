using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Sql;
using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>A query as it is sent to <c>POST /api/query</c>; see <see cref="QueryRequest"/>.</summary>
/// <param name="Sql">The query or statement.</param>
/// <param name="Parameters">The values of its named parameters.</param>
internal sealed record QueryInput(string Sql, JsonObject Parameters)
{
    public const string DuckDb = "duckdb";
    public const string Postgres = "postgres";
    public const string DuckDbWarn = "duckdb-warn";

    // As many as PostgreSQL's protocol can bind.
    private const int MaxParameters = ushort.MaxValue;

    /// <summary>One of the constants.</summary>
    public string Dialect { get; init; } = DuckDb;

    /// <summary>The session's time zone; null for UTC.</summary>
    public string? TimeZone { get; init; }

    /// <summary>The types of <c>$1</c> and so on, empty where one is unknown; null if they are not asked for.</summary>
    public IReadOnlyList<string>? ParameterTypes { get; init; }

    /// <summary>What its table names depend on.</summary>
    public SqlSession Session { get; init; } = SqlSession.None;

    /// <summary>The id of its transaction, or <see cref="QueryTransaction.New"/>; null for none.</summary>
    public string? Transaction { get; init; }

    /// <summary>The isolation level of its transaction.</summary>
    public string Isolation { get; init; } = TransactionModes.ReadCommitted;

    /// <summary>Reads a JSON document, or the SQL itself.</summary>
    /// <exception cref="SpecException">It is neither.</exception>
    public static QueryInput Read(ReadOnlyMemory<byte> body)
    {
        body = SpecJson.ToUtf8(body);
        if (!QuerySpec.IsJson(body.Span)) return new QueryInput(SpecJson.TextOf(body), []);
        var faults = new List<SpecFault>();
        var reader = SpecReader.Open(SpecJson.Parse(body), faults);
        var sql = reader.Read(Fields.Query);
        var parameters = reader.Read(Fields.Parameters).Select(p => KeyValuePair.Create(p.Key, JsonNode.Parse(p.Value.GetRawText())));
        var types = reader.Read(Fields.ParameterTypes);
        var input = new QueryInput(sql ?? "", [])
        {
            Dialect = reader.Read(Fields.Dialect),
            TimeZone = reader.Read(Fields.TimeZone),
            ParameterTypes = reader.Has("parameterTypes") ? types : null,
            Session = Fields.Session.Read(reader) with { Database = reader.Read(Fields.Database) },
            Transaction = reader.Read(Fields.Transaction),
            Isolation = reader.Read(Fields.Isolation),
        };
        if (input is { Transaction: null, Isolation: not TransactionModes.ReadCommitted })
            reader.Fault("isolation", $"An isolation level needs the field '{QueryTransaction.Field}'.");
        if (input.Transaction is not (null or QueryTransaction.New) && !TransactionId.IsValid(input.Transaction))
            reader.Fault(QueryTransaction.Field, $"Must be '{QueryTransaction.New}', or the header {QueryTransaction.Header}.");
        if (input is { TimeZone: not null, Dialect: not Postgres })
            reader.Fault("timeZone", $"A time zone needs the dialect '{Postgres}'.");
        reader.End();
        return faults.Count > 0 ? throw new SpecException(faults) : input with { Parameters = new JsonObject(parameters) };
    }

    private static class Fields
    {
        public static readonly SpecTable Table = new("A query. Table names refer to datasets.");
        public static readonly SpecField<string?> Query = Table.Lines("query",
            "One SELECT, or one statement that changes a table or a view, as a string or an array of lines.", required: true,
            maxLength: SpecJson.MaxBytesWithQuery);
        public static readonly SpecField<IReadOnlyList<KeyValuePair<string, JsonElement>>> Parameters = Table.Values("parameters",
            "Values for the query's parameters: 'day' sets $day.");
        public static readonly SpecField<string> Dialect = Table.Choice("dialect",
            [DuckDb, Postgres, DuckDbWarn], DuckDb, "The SQL dialect.");
        public static readonly SpecField<string?> TimeZone = Table.Text("timeZone", "The session's time zone.", maxLength: 100);
        public static readonly SpecField<IReadOnlyList<string>> ParameterTypes = Table.Strings("parameterTypes",
            "The types of $1 and so on.", MaxParameters);
        public static readonly SpecField<string?> Database = Table.Text("database", "The name that three-part names start with.");
        public static readonly SpecField<string?> Transaction = Table.Text(QueryTransaction.Field, "The transaction that it runs in.");
        public static readonly SpecField<string> Isolation = Table.Choice("isolation",
            [TransactionModes.ReadCommitted, TransactionModes.RepeatableRead, TransactionModes.Serializable],
            TransactionModes.ReadCommitted, "The isolation level of that transaction.");
        public static readonly SqlSession.Fields Session = new(Table);
    }
}
