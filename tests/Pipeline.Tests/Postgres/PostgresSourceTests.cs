using Pipeline.Batch;
using Pipeline.Sql;
using Pipeline.Storage;
using Pipeline.Tests.Batch;
using static Pipeline.Tests.Batch.BedQueries;

namespace Pipeline.Tests.Postgres;

public sealed class PostgresSourceTests(TestDatabase database) : IClassFixture<TestDatabase>
{
    private const string Orders = """
        CREATE TABLE IF NOT EXISTS orders AS
        SELECT CASE i WHEN 1 THEN -9e18 WHEN 2 THEN 9e18 ELSE i END::bigint AS id, nullif(i % 50, 0) AS shop, i AS amount,
               CASE WHEN i % 7 > 0 THEN 'o''\' || md5(i::text) END AS "Odd ""name", timestamptz '2026-01-01' + i * interval '1 hour' AS at
        FROM generate_series(1, 4000) i;
        CREATE UNIQUE INDEX IF NOT EXISTS orders_id ON orders (id);
        CREATE TABLE IF NOT EXISTS visits (updated_at timestamptz);
        CREATE INDEX IF NOT EXISTS visits_updated_at ON visits (updated_at);
        CREATE OR REPLACE VIEW all_orders AS SELECT * FROM orders
        """;

    [Theory]
    [InlineData("db:orders?partitions=4")]
    [InlineData("db:public.orders?partitionColumn=shop&partitions=4")]
    [InlineData("db:orders?partitionColumn=Odd \"name&partitions=4")]
    [InlineData("db:all_orders?partitionColumn=at&partitions=4")]
    public async Task Job_OverRanges_ReadsEachRowOnceInEvenTasks(string table)
    {
        database.Run(Orders);
        using var bed = new BatchBed(settings: database.Settings);

        var rows = await bed.RowsAsync(Spec(table, "select count(*), sum(amount), count(shop), max(id) from t",
            """, "options": { "taskSize": "1KB", "shufflePartitions": 4 } """));

        Assert.Equal(["4000|8002000|3920|9000000000000000000"], rows);
        var scans = bed.Reports.Where(report => report.Task is { Stage: 0, Level: 0 }).Select(report => report.Report.RowsRead).ToList();
        Assert.Equal(4, scans.Count);
        Assert.All(scans, read => Assert.InRange(read, 800, 1_500));
    }

    [Fact]
    public async Task Job_JoinedWithADataset_GivesTheServersOwnResult()
    {
        database.Run(Orders);
        using var bed = new BatchBed(settings: database.Settings);
        bed.Add("shops/a.parquet", "select i::integer as shop, i % 10 as region from range(50) t(i)");

        var rows = await bed.RowsAsync("""
            { "kind": "batch", "name": "join", "tables": { "t": "db:orders?partitions=3", "shops": "shops" },
              "options": { "taskSize": "20KB", "shufflePartitions": 2 },
              "query": "select shop, sum(amount) from t join shops using (shop) where region = 3 group by shop order by shop" }
            """);

        Assert.Equal(database.Run("SELECT shop || '|' || sum(amount) FROM orders WHERE shop % 10 = 3 GROUP BY shop ORDER BY shop"), rows);
    }

    [Theory]
    [InlineData("db:orders")]
    [InlineData("db:orders?partitionColumn=shop&partitions=2")]
    [InlineData("db:all_orders")]
    public async Task Task_ThatSplitsItsInput_ReadsEachRowOnce(string table)
    {
        database.Run(Orders);
        using var bed = new BatchBed(settings: database.Settings);
        var (run, _) = await bed.PlanAsync(Spec(table, "select amount from t"));
        var plan = await bed.Get<Pipeline.Jobs.JobPlans>().ReadAsync<BatchPlan>(run, default);
        var sums = new List<long>();

        foreach (var part in new TaskPart[] { new(0, 2), new(2, 4), new(3, 4) })
        {
            using var folder = TaskFolder.Create();
            using var session = DuckDbSession.Open();
            await bed.Get<BatchInputs>().AddShareAsync(
                new TaskInput(session, folder), plan, new TableRead("t", ["amount"], null), new BatchTask(plan.Tables[0].Files, 0, 0), part,
                    default);
            sums.Add(session.Read("SELECT sum(amount)::BIGINT FROM t", reader => reader.Read() ? reader.GetInt64(0) : 0));
        }

        Assert.Equal(8_002_000, sums.Sum());
        Assert.All(sums, sum => Assert.InRange(sum, 1, 6_000_000));
    }

    [Fact]
    public async Task Values_OfEveryType_AreReadAndWrittenBackExactly()
    {
        (string Type, string Read, string[] Values)[] columns =
        [
            ("boolean", "BOOLEAN", ["true", "false"]),
            ("smallint", "SMALLINT", ["-32768"]),
            ("positive", "INTEGER", ["2147483647"]),
            ("bigint", "BIGINT", ["-9223372036854775808"]),
            ("real", "FLOAT", ["0.1", "NaN", "3.4028235e38"]),
            ("float8", "DOUBLE", ["0.30000000000000004", "-Infinity", "5e-324"]),
            ("numeric(38,4)", "DECIMAL(38,4)", ["-9999999999999999999999999999999999.9999"]),
            ("numeric", "DECIMAL(38,18)", ["0.123456789012345678"]),
            ("text", "VARCHAR", ["", " a,\"b\"\r\n\\.\n\té😀 ", "\\N", "NULL"]),
            ("char(3)", "VARCHAR", ["a"]),
            ("mood", "VARCHAR", ["ok"]),
            ("bytea", "BLOB", [@"\x00ff5c", ""]),
            ("uuid", "UUID", ["a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"]),
            ("json", "JSON", ["""{"a": [1, "\n"]}""", "null"]),
            ("jsonb", "JSON", ["\"text\""]),
            ("date", "DATE", ["2026-12-01", "infinity", "0044-03-15 BC"]),
            ("time", "TIME", ["23:59:59.999999", "24:00:00"]),
            ("timestamp", "TIMESTAMP", ["2026-12-01 01:02:03.000004", "-infinity", "0044-03-15 12:00:00 BC"]),
            ("timestamptz", "TIMESTAMP WITH TIME ZONE",
                ["2026-12-01 01:02:03.5+05:30", "1500-01-01 00:00:00+00", "0044-03-15 12:00:00+00 BC"]),
            ("interval", "INTERVAL", ["1 year 2 mons -3 days 100:05:06.000007", "-1 mon +2 days -00:00:01", "0"]),
            ("integer[]", "INTEGER[]", ["{1,NULL,3}", "{}"]),
            ("text[]", "VARCHAR[]", ["""{"a,\"b\\","",NULL,"NULL"}"""]),
            ("bytea[]", "BLOB[]", ["""{"\\x00ff"}"""]),
            ("numeric(5,2)[]", "DECIMAL(5,2)[]", ["{1.50,NULL}"]),
        ];
        var rows = Enumerable.Range(0, 5).Select(row =>
            $"({row}, {string.Join(", ", columns.Select(c => SqlText.LiteralOrNull(c.Values.ElementAtOrDefault(row))))})");
        database.Run($"""
            CREATE TYPE mood AS ENUM ('ok'); CREATE DOMAIN positive AS integer CHECK (VALUE > 0);
            CREATE TABLE typed (id integer PRIMARY KEY, {string.Join(", ", columns.Select((c, i) => $"c{i} {c.Type}"))});
            CREATE TABLE copied (LIKE typed INCLUDING ALL); INSERT INTO typed VALUES {string.Join(", ", rows)}
            """);
        using var bed = new BatchBed(settings: database.Settings);

        var (_, outcome) = await bed.RunAsync(Spec("db:typed", "from t", """, "sink": { "postgres": "db", "table": "copied" } """));

        const string Exact = "SET extra_float_digits = 3; SELECT t::text FROM ";
        Assert.Equal(columns.Select(c => c.Read), outcome.Columns.Skip(1).Select(c => c.Type));
        Assert.Equal(database.Run($"{Exact} typed t ORDER BY id"), database.Run($"{Exact} copied t ORDER BY id"));
        Assert.Equal(
            ["2026-11-30 19:32:03.5|3|3|1 year 2 months -3 days 100:05:06.000007|4"],
            await bed.RowsAsync(Spec("db:typed",
                "select c18::timestamp, octet_length(c11), c20[3], c19::varchar, (select count(c8) from t) from t where id = 0")));
    }

    [Fact]
    public async Task Job_OverPaddedAndPlainNumericColumns_ComputesAsTheServerDoes()
    {
        database.Run("""
            CREATE TABLE lines (unit char(6), price numeric, qty numeric, rate numeric, parts numeric[]);
            INSERT INTO lines VALUES ('kg', 1249.95, 8000, 0.000000000025, '{1.5}'), ('kgs', 1, 1, 1, NULL)
            """);
        using var bed = new BatchBed(settings: database.Settings);
        const string Query = "select (price * qty)::decimal(18, 2), (qty * rate)::decimal(18, 7), typeof(parts) from t where unit = 'kg'";

        Assert.Equal(["9999600.00|0.0000002|DECIMAL(29,9)[]"], await bed.RowsAsync(Spec("db:lines", Query)));
        Assert.Equal(["1250.95"], await bed.RowsAsync(Spec("db:lines?numericScale=2", "select sum(price) from t")));
        Assert.Contains("?numericScale=18", await bed.ErrorAsync(Spec("db:lines?numericScale=1", "select sum(price) from t")),
            StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("p", "Column 'p' of the PostgreSQL table \"public\".\"odd\" has the unsupported type point.")]
    [InlineData("fine", "Column 'fine' has a value that does not fit DECIMAL(38,18).")]
    [InlineData("nan", "Column 'nan' has a value that does not fit DECIMAL(5,2).")]
    [InlineData("matrix", "Column 'matrix' has an array of several dimensions.")]
    [InlineData("id", null)]
    [InlineData("count(*)", null)]
    [InlineData("id, input_file_name()", null)]
    public async Task Column_ThatCannotBeReadExactly_FailsOnlyTheQueriesThatReadIt(string select, string? error)
    {
        database.Run("""
            CREATE TABLE IF NOT EXISTS odd AS
            SELECT point(1, 2) AS p, 1 / 3.0 AS fine, 'NaN'::numeric(5, 2) AS nan, ARRAY[['a'], ['b']] AS matrix, 1 AS id
            """);
        using var bed = new BatchBed(settings: database.Settings);

        Assert.Contains(
            error ?? "none", await bed.ErrorAsync(Spec("db:odd", $"select {select} from t")) ?? "none", StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("db:order", "no user table or view 'order'")]
    [InlineData("db:pg_catalog.pg_class", "no user table or view")]
    [InlineData("db:orders where false", "PostgreSQL")]
    [InlineData("db:orders?partitionColumn=shp", "has no column 'shp'. Did you mean 'shop'?")]
    [InlineData("db:orders?partitions=0", "'partitions=0' is not a valid option.")]
    [InlineData("db:all_orders?partitions=2", "has no key to partition it by")]
    [InlineData("db:visits?partitions=2", "has no key to partition it by")]
    [InlineData("dbb:orders", "There is no connection 'dbb'.")]
    public async Task Table_ThatIsWrong_IsAFaultOfTheSpec(string table, string expected)
    {
        database.Run(Orders);
        using var bed = new BatchBed(settings: database.Settings);

        var fault = await bed.FaultAsync(Spec(table, "from t"));

        Assert.Equal("/tables/t", fault.Pointer);
        Assert.Contains(expected, fault.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Password=hunter2", "28P01")]
    [InlineData("hunter2=x", "is not a valid connection string")]
    public async Task Connection_ThatIsWrong_IsReportedWithoutItsSecret(string suffix, string expected)
    {
        using var bed = new BatchBed(settings: new() { ["PipelinePostgres:db"] = $"{database.ConnectionString};{suffix}" });

        var fault = await bed.FaultAsync(Spec("db:orders", "from t"));

        Assert.Contains(expected, fault.Detail, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", fault.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Table_AlteredAfterPlanning_FailsTheJob()
    {
        database.Run("CREATE TABLE altered AS SELECT 1.5::numeric(5, 1) AS a");
        using var bed = new BatchBed(settings: database.Settings);
        var (run, _) = await bed.RunStagesAsync(Spec("db:altered", "from t"));
        database.Run("ALTER TABLE altered ALTER a TYPE numeric(5, 3)");

        var outcome = await bed.Activities.RunFinalTask(run, default);

        Assert.Contains("changed while the job ran", outcome.Report.Error?.Message, StringComparison.Ordinal);
    }
}
