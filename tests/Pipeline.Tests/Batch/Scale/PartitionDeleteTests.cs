using Pipeline.Tests.Sql;

namespace Pipeline.Tests.Batch.Scale;

/// <summary>A DELETE reads no file if its condition is about whole partitions, and leaves the same rows as DuckDB in any case.</summary>
[Trait("Tier", "Full")]
public sealed class PartitionDeleteTests(LargeTableApp app) : IClassFixture<LargeTableApp>
{
    [Fact]
    public async Task Delete_OfWholePartitions_ReadsNoFile()
    {
        (string Sql, bool ReadsNoFile)[] statements =
        [
            ("delete from t where p = 3", true),
            ("delete from t x where x.p between 5 and 6 or p % 20 = 19 -- and a comment", true),
            ("delete from t where p = 99", true),
            ("delete from t where p = 7 and n % 2 = 0", false),
            ("delete from t where p = 8 and (select max(id) from t where p = 0) < 0", false),
            ("delete from t where p = 9 and random() + n < 0", false),
            // These two run their query, which needs no stored column.
            ("delete from t where p = 10 and list_filter([p], lambda v: v = 11) <> []", true),
            ("delete from t where p = 11 and 1 = 0", true),
            ("delete from t", true),
        ];
        foreach (var (sql, readsNoFile) in statements)
        {
            const string Summary = "select p, count(*), sum(n) from t group by p order by p";
            var before = (await app.ExpectAsync("select count(*) from t")).Rows[0];
            app.Duck.Execute(sql);
            var deleted = (await app.ExpectAsync($"select {before}[1] - count(*) from t")).Rows[0].Trim('[', ']');

            var (files, job) = await app.RunStatementAsync(sql);

            Assert.Equal((sql, deleted, readsNoFile), (sql, $"{job.Output!.RowsAffected}", files == 0));
            RowSets.AssertSame(await app.ExpectAsync(Summary), (await app.QueryAsync(Summary)).Rows, inOrder: true);
        }
    }
}
