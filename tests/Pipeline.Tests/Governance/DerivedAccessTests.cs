using System.Text.Json;
using Pipeline.Training;
using static System.Net.HttpStatusCode;

namespace Pipeline.Tests.Governance;

/// <summary>Who can read what was made from closed data, version by version. Each test has its own tables and users.</summary>
[Trait("Tier", "Full")]
public sealed class DerivedAccessTests(TeamApp app) : IClassFixture<TeamApp>
{
    [Fact]
    public async Task Restore_ByTheLockedOutOwner_OpensTheTableButNothingThatHasTheClosedRows()
    {
        await CreateClosedAsync("hr", "roster");
        await SqlAsync("submitter", "create table tickets as select 0 as id, 0 as pay; create table backlog as from tickets");
        await SqlAsync("submitter", "grant modify on tickets to public");
        var told = await SqlAsync("hr", "insert into tickets from roster; create table mixed as from tickets");
        await JobAsync("hr", "mixing", "from tickets");
        Assert.Matches("user:submitter.* can no longer read 'tickets'\\.", told);
        Assert.Contains("user:submitter cannot use 'tickets'", await SqlAsync("submitter", "show grants on tickets"));
        await ReadAsync("submitter", "from backlog");

        Assert.Matches("user:analyst.* can now read 'tickets'\\.", await app.CliAsync("submitter", "datasets", "restore", "tickets", "0"));

        await SqlAsync("submitter", "create table recount as from tickets");
        await SqlAsync("hr", "create table travelled as from tickets at (version => 1)");
        await ReadAsync("analyst", "from recount, tickets at (version => 0)");
        foreach (var closed in (string[])["tickets at (version => 1)", "mixed", "travelled"]) await DeniedAsync("submitter", closed);
        await app.SendAsync("submitter", "GET jobs/mixing/result", Forbidden);
        await app.SendAsync("submitter", "POST datasets/tickets/restore?version=1", Forbidden);
        await SqlAsync("submitter", "drop table tickets");
        await ReadAsync("analyst", "from recount");
        await DeniedAsync("analyst", "mixed");
    }

    [Fact]
    public async Task View_ThatIsDroppedOrCreatedAgain_AnnouncesWhoCanReadWhatWasSavedFromItsName()
    {
        await CreateClosedAsync("viewer", "bonuses");
        await SqlAsync("viewer", "create view lens as select 1 as id; create table snapshot as from lens");
        await SqlAsync("viewer", "create or replace view lens as select id from bonuses");

        Assert.Matches("user:analyst.* can now read 'snapshot'\\.", await SqlAsync("viewer", "drop view lens"));
        Assert.Matches("user:analyst.* can no longer read 'snapshot'\\.", await SqlAsync("viewer", "create view lens as from bonuses"));
    }

    [Fact]
    public async Task Grant_OnACleanedCopy_CoversVersionsFromThenOn()
    {
        await CreateClosedAsync("clerk", "people");
        await SqlAsync("clerk", "create table phonebook as from people");
        await JobAsync("clerk", "looking", "from phonebook");

        await SqlAsync("clerk", "alter table phonebook drop column pay; grant select on phonebook to public");
        await SqlAsync("clerk", "insert into phonebook values (9); grant select on phonebook to public");

        await ReadAsync("analyst", "from phonebook at (version => 1)");
        await ReadAsync("clerk", "select pay from phonebook at (version => 0)");
        await DeniedAsync("analyst", "phonebook at (version => 0)");
        await app.SendAsync("analyst", "GET jobs/looking/result", Forbidden);
    }

    [Fact]
    public async Task MaterializedView_OverAGrantedView_HasThatViewsReadersWhoeverRefreshesIt()
    {
        await CreateClosedAsync("masker", "wages");
        await SqlAsync("masker", "create view masked as select id from wages; grant select on masked to submitter, analyst");
        await SqlAsync("submitter", "create materialized view ids as from masked");

        await SqlAsync("operator", "refresh materialized view ids full");
        await ReadAsync("analyst", "from ids");
        await app.SendAsync("reader", "GET datasets/ids/rows", Forbidden);

        var told = await SqlAsync("masker", "create or replace view masked as select id from wages where false");
        Assert.Contains("user:analyst can no longer read 'ids'", told);
        Assert.Contains("user:analyst can now read 'ids'", await SqlAsync("submitter", "refresh materialized view ids"));
        await DeniedAsync("analyst", "ids at (version => 0)");
    }

    [Fact]
    public async Task View_OfAnEarlierVersion_IsListedAndAnnouncedByThatVersionsSources()
    {
        await CreateClosedAsync("archivist", "ledger");
        await SqlAsync("archivist", "grant select on ledger to analyst");
        await SqlAsync("archivist", "create table draft as from ledger; create or replace table draft as select 0 as id, 0 as pay");
        await SqlAsync("archivist", "create view first_draft as from draft at (version => 0)");

        await ReadAsync("analyst", "from first_draft");
        Assert.Contains("first_draft", await app.SendAsync("analyst", "GET privileges", OK));

        var told = await SqlAsync("archivist", "revoke select on ledger from analyst");
        Assert.Contains("user:analyst can no longer read 'first_draft'", told);
        Assert.DoesNotContain("first_draft", await SqlAsync("archivist", "grant select on ledger to analyst"));
        await DeniedAsync("analyst", "first_draft");
        Assert.DoesNotContain("first_draft", await app.SendAsync("analyst", "GET privileges", OK));
    }

    [Fact]
    public async Task Download_OfAVersionBeforeTheGrant_IsRecordedOnlyAsDenied()
    {
        await CreateClosedAsync("historian", "past");
        await SqlAsync("historian", "update past set pay = 0; grant select on past to analyst");

        var records = await app.RecordsOfAsync(
            () => app.SendAsync("analyst", "POST query?format=csv", Forbidden, "from past at (version => 0)"));

        var record = Assert.Single(records);
        Assert.Equal(("export", false, "access/grant"), (record.What, record.Allowed, record.Rule));
        Assert.Equal(["datasets/past"], record.Reads);
    }

    [Fact]
    public async Task SchemaGrant_CoversLaterTables_OnlyWithItsGrantorsData()
    {
        await CreateClosedAsync("neighbour", "theirs");
        await CreateClosedAsync("engineer", "deals");
        await SqlAsync("neighbour", "grant select on theirs to engineer");
        await SqlAsync("engineer", "create schema marts; grant select on schema marts to analyst");
        await SqlAsync("operator", "grant select on schema marts to analyst");

        Assert.Contains("user:analyst can read it there", await SqlAsync("engineer", "create table marts.own as from deals"));
        Assert.Contains("user:analyst cannot read it", await SqlAsync("engineer", "create table marts.other as from theirs"));

        await ReadAsync("analyst", "from marts.own");
        await DeniedAsync("analyst", "marts.other");
        Assert.Contains("schema marts to user:analyst", await app.CliAsync("operator", "users", "remove", "engineer"));
    }

    [Fact]
    public async Task RowFilter_PrunesByComparisons_AndQuotesNoHiddenRow()
    {
        await SqlAsync("operator", """
            create table sales partitioned by (month) as select i // 100 as month, i as id, i as masked,
                if(i % 2 = 0, 'submitter', 'other') as seller, if(i % 2 = 0, '1', 'hidden') as note from range(400) t(i);
            revoke all on sales from public;
            create view own_sales as select * replace (0 as masked) from sales where md5(seller) = md5(current_user);
            grant select on own_sales to public
            """);
        (string Condition, int Rows, int Read)[] cases =
            [("month = 3", 50, 100), ("id in (2, 3, 104)", 2, 200), ("id < 10 and note = 1", 5, 100), ("masked = 0", 200, 400)];

        foreach (var (i, (condition, rows, read)) in cases.Index())
        {
            var output = (await JobAsync("submitter", $"pruned{i}", $"from own_sales where {condition}")).Output!;
            Assert.Equal((rows, read), (output.Rows, output.Statistics!["rowsRead"]));
        }
    }

    [Fact]
    public async Task Model_IsPromotedByItsOwner_AndAnErasureNamesItsVersionsThatHaveThePerson()
    {
        await app.AddUserAsync("scientist", "submitter");
        await SqlAsync("scientist", "create table visits as select i % 3 || '@example.org' as email, i % 7 as x from range(90) t(i)");
        await app.CliAsync("scientist", "train", "visits", "--name", "buyers", "--label", "x", "--model", "linear");

        await app.SendAsync("submitter", "POST models/buyers/1/promote", Forbidden);
        await app.SendAsync("scientist", "POST models/buyers/1/promote", OK);

        Assert.Contains("model version buyers/1", await app.CliAsync("operator", "subject", "forget", "email=1@example.org"));
    }

    [Fact]
    public async Task Model_ThatWasTrainedBeforeItsTableWasBlanked_IsNotOpenedByAGrantOnTheTable()
    {
        await app.AddUserAsync("clinic", "submitter");
        await SqlAsync("clinic", "create table scans as select i % 3 y, i % 7 x from range(90) t(i); revoke all on scans from public");
        await app.CliAsync("clinic", "train", "scans", "--name", "unblanked", "--label", "y", "--model", "linear");
        await SqlAsync("clinic", "update scans set y = y % 2");
        await app.CliAsync("clinic", "train", "scans", "--name", "blanked", "--label", "y", "--model", "linear");

        await SqlAsync("clinic", "grant select on scans to analyst");

        await app.SendAsync("analyst", "GET models/blanked", OK);
        Assert.Contains("from the grant on", await app.SendAsync("analyst", "GET models/unblanked", Forbidden));
        await SqlAsync("clinic", "grant select on model unblanked to analyst");
        await app.SendAsync("analyst", "GET models/unblanked", OK);
    }

    [Fact]
    public async Task Model_WhoseTableWasBlankedWhileItsJobRan_IsNotOpenedByAGrantOnTheTable()
    {
        await CreateClosedAsync("lab", "assays");
        await JobAsync("lab", "fitting", "from assays");
        await SqlAsync("lab", "update assays set pay = 0");
        var lineage = new ModelLineage("fitting", "run", DateTimeOffset.UtcNow, 0, 0, 0, [], "", JsonElement.Parse("{}"))
        {
            Sources = ["datasets/assays"],
        };
        await app.Get<ModelPublisher>().ClaimAsync("fitted", lineage, default);

        await SqlAsync("lab", "grant select on assays to analyst");

        Assert.Contains("from the grant on", await app.SendAsync("analyst", "GET models/fitted", Forbidden));
    }

    private async Task CreateClosedAsync(string owner, string table)
    {
        await app.AddUserAsync(owner, "submitter");
        await SqlAsync(owner, $"create table {table} as select 1 as id, 777 as pay; revoke all on {table} from public");
    }

    private async Task<Pipeline.Jobs.JobView> JobAsync(string user, string id, string query)
    {
        await app.SendAsync(user, $"POST jobs?id={id}", Accepted, JsonSerializer.Serialize(new { kind = "batch", name = "j", query }));
        return await app.CompletedAsync(id);
    }

    private Task<string> SqlAsync(string user, string sql) => app.CliAsync(user, "query", sql);

    private Task<string> ReadAsync(string user, string sql) => app.SendAsync(user, "POST query", OK, sql);

    private Task<string> DeniedAsync(string user, string table) => app.SendAsync(user, "POST query", Forbidden, $"from {table}");
}
