using Pipeline.Sql;

namespace Pipeline.Tests.Governance.Releases;

/// <summary>Which queries may be released, and what exact totals they have.</summary>
public sealed class MemberQueryTests
{
    [Theory]
    [InlineData("select ward, min(cost) from visits group by ward", "min cannot be released")]
    [InlineData("select ward, max(age) from visits group by ward", "max cannot be released")]
    [InlineData("select ward, string_agg(patient, ',') from visits group by ward", "string_agg cannot be released")]
    [InlineData("select ward, arg_max(patient, cost) from visits group by ward", "arg_max cannot be released")]
    [InlineData("select ward, list(age) from visits group by ward", "list cannot be released")]
    [InlineData("select ward, median(cost) from visits group by ward", "median cannot be released")]
    [InlineData("select ward, quantile_cont(cost, 0.5) from visits group by ward", "quantile_cont cannot be released")]
    [InlineData("select ward, any_value(age) from visits group by ward", "any_value cannot be released")]
    [InlineData("select ward, count(distinct age) from visits group by ward", "DISTINCT is only allowed in count(DISTINCT patient)")]
    [InlineData("select ward, sum(cost) filter (patient = 'a') from visits group by ward", "FILTER")]
    [InlineData("select patient, count(*) from visits group by patient", "patient identifies a person")]
    [InlineData("select left(patient, 3) as p, count(*) from visits group by 1", "patient identifies a person")]
    [InlineData("select ward, count(*) from visits where patient = 'ada' group by ward", "patient identifies a person")]
    [InlineData("select ward, sum(case when patient = 'ada' then cost end) from visits group by ward", "patient identifies a person")]
    [InlineData("select ward, count(*) from visits where cost = (select max(cost) from visits) group by ward", "Subqueries")]
    [InlineData("select v::varchar as v, count(*) from visits v group by 1", "v is not a column")]
    [InlineData("select cost, count(*) from visits group by cost", "Cannot group by cost")]
    [InlineData("select ward, count(*) from visits group by ward having count(*) = 1", "cannot use HAVING")]
    [InlineData("select ward, count(*) from visits group by ward order by 2 limit 1", "cannot use ORDER BY, LIMIT")]
    [InlineData("select ward, count(*) from visits group by rollup(ward)", "cannot use ROLLUP")]
    [InlineData("select ward, count(*) from visits tablesample 10% group by ward", "cannot use a sample")]
    [InlineData("select ward, sum(cost) / count(*) from visits group by ward", "")]
    [InlineData("select count(*) from visits group by ward", "must also be a result column")]
    [InlineData("select a.ward, count(*) from visits a join visits b on a.ward = b.ward group by a.ward", "a single dataset")]
    [InlineData("select ward, count(*) from (select * from visits) group by ward", "a single dataset")]
    [InlineData("with v as (select 1) select ward, count(*) from visits group by ward", "a single dataset")]
    [InlineData("select ward, count(*) from visits group by ward union all select ward, count(*) from visits group by ward", "a single dataset")]
    [InlineData("select ward from visits", "no aggregates")]
    [InlineData("select * from visits", "")]
    public async Task Read_AQueryThatTellsMoreThanTotals_IsRefusedWithTheReason(string sql, string reason)
    {
        var refusal = await Assert.ThrowsAsync<SqlException>(() => MemberBed.ReadAsync(sql));

        Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("select ward, count(*) as n, sum(cost) as cost from visits group by ward", "Group Rows Sum")]
    [InlineData("select count(distinct patient) as people, avg(age) as age, count(cost) as n from visits", "Members Average Values")]
    [InlineData("select year(day) as y, upper(ward) as w, count(*) from visits where age > 17 group by all", "Group Group Rows")]
    [InlineData("select upper(ward) as w, count(*) from visits group by w", "Group Rows")]
    [InlineData("select v.ward, count(*) from visits as v group by v.ward", "Group Rows")]
    public async Task Read_Totals_TellsItsColumns(string sql, string kinds) => Assert.Equal(kinds, string.Join(' ', (await MemberBed.ReadAsync(sql)).Columns.Select(c => c.Kind)));

    [Fact]
    public async Task Write_MembersWithinTheirBounds_GivesWhatTheQueryGives()
    {
        using var bed = new MemberBed("select 'p' || r % 50, case when r % 50 < 30 then 'east' else 'west' end, date '2026-01-01', r % 7 + 0.25, r % 50 from range(200) t(r)");
        var spec = MemberBed.Spec("select ward, count(*) as n, count(distinct patient) as people, sum(cost) as cost, avg(age) as age from visits group by ward",
            """ "memberRows": 100, "bounds": { "cost": [0, 1000], "age": [0, 120] } """);
        var query = await MemberBed.ReadAsync(spec.Query);

        var exact = (await bed.ExactAsync(query, spec)).OrderBy(t => t.Group[0].GetString(), StringComparer.Ordinal).ToList();

        var measures = MemberSql.Measures(query, Pipeline.Governance.ReleaseNoise.LimitsOf(spec));
        Assert.Equal(["east", "west"], exact.Select(t => t.Group[0].GetString()));
        Assert.Equal([30, 20], exact.Select(t => t.Members));
        Assert.Equal([120, 80], exact.Select(t => (int)t.Sums[0]));
        Assert.Equal(Enumerable.Range(0, 200).Where(r => r % 50 < 30).Sum(r => r % 7 + 0.25), (double)exact[0].Sums[1] / measures[1].Scale);
        Assert.Equal(14.5, (double)exact[0].Sums[2] / measures[2].Scale / (double)exact[0].Sums[3] + measures[2].Middle, 9);
    }

    [Fact]
    public async Task Write_AMemberBeyondTheBounds_CountsAsTheBound()
    {
        using var bed = new MemberBed("select 'p' || r, 'east', date '2026-01-01', 1.0, 40 from range(20) t(r) union all select 'p0', 'east', date '2026-01-01', 1e9, 40 from range(1000)");
        var spec = MemberBed.Spec("select ward, count(*) as n, sum(cost) as cost from visits group by ward", """ "memberRows": 3, "bounds": { "cost": [0, 10] } """);
        var query = await MemberBed.ReadAsync(spec.Query);

        var exact = Assert.Single(await bed.ExactAsync(query, spec));

        Assert.Equal(19 + 3, exact.Sums[0]);
        Assert.Equal(19 + 10, (double)exact.Sums[1] / MemberSql.Measures(query, Pipeline.Governance.ReleaseNoise.LimitsOf(spec))[1].Scale);
    }
}
