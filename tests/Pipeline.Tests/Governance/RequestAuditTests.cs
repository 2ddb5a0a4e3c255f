using Microsoft.AspNetCore.Http;
using Pipeline.Governance;

namespace Pipeline.Tests.Governance;

/// <summary>What people and programs do over the HTTP API, as the audit log has it.</summary>
public sealed class RequestAuditTests : IDisposable
{
    private static readonly Caller s_anna = new(Role.Operator, "key:anna");

    private readonly GovernedBed _app = new("westeurope");
    private readonly RequestAudit _requests;

    public RequestAuditTests() => _requests = new RequestAudit(_app.Audit, _app.Time);

    public void Dispose() => _app.Dispose();

    [Fact]
    public async Task Posts_AreRecordedOnceForEachSenderHubAndHour_AndSummedUp()
    {
        var hour = _app.Time.GetUtcNow().AddHours(1).UtcDateTime;
        hour = hour.Date.AddHours(hour.Hour);
        _app.Time.SetUtcNow(hour);
        using (var sums = new PostSums(_app.Audit, _app.Time))
        {
            for (var post = 0; post < 100; post++) await PostAsync(sums, "user:anna", post % 2 == 0 ? "a" : "A", 3);
            await PostAsync(sums, "user:ben", "a", 1);
            await PostAsync(sums, "user:anna", "b", 2);
            Assert.Equal(["user:anna hubs/a POST", "user:ben hubs/a POST", "user:anna hubs/b POST"], await LinesAsync());

            _app.Time.Advance(TimeSpan.FromHours(1));
            await Poll.UntilAsync(LinesAsync, lines => lines.Count == 6);
            await PostAsync(sums, "user:anna", "a", 7);
        }

        Assert.Equal(
            [
                $"user:anna hubs/a posts: 100, events: 300, in the hour from {hour:u}",
                $"user:ben hubs/a posts: 1, events: 1, in the hour from {hour:u}",
                $"user:anna hubs/b posts: 1, events: 2, in the hour from {hour:u}",
                "user:anna hubs/a POST", $"user:anna hubs/a posts: 1, events: 7, in the hour from {hour.AddHours(1):u}",
            ],
            (await LinesAsync())[3..]);

        static async Task PostAsync(PostSums sums, string who, string hub, int events) =>
            (await sums.BeginAsync(new AuditEntry(who, "", "post", true, null, [$"hubs/{hub}"], "POST"), default)).Add(events);

        async Task<List<string>> LinesAsync() =>
            [.. (await _app.DecisionsAsync()).Select(entry => $"{entry.Who} {entry.Subjects[0]} {entry.Detail}")];
    }

    [Fact]
    public async Task Record_ReadsOncePerHour_ExportsAndChangesEachTime()
    {
        for (var i = 0; i < 2; i++)
        {
            await RecordAsync(s_anna, null, "GET", "/api/jobs");
            await RecordAsync(s_anna, AuditedAttribute.Read, "GET", "/api/datasets/patients/rows");
            await RecordAsync(s_anna, AuditedAttribute.Read, "GET", "/api/jobs/1/result", "?format=csv&code=secret");
            await RecordAsync(s_anna, AuditedAttribute.Change, "DELETE", "/api/datasets/patients");
        }
        await RecordAsync(s_anna with { Name = "entra:ben" }, AuditedAttribute.Read, "GET", "/api/datasets/patients/rows");
        _app.Time.Advance(TimeSpan.FromHours(1));
        await RecordAsync(s_anna, AuditedAttribute.Read, "GET", "/api/datasets/patients/rows");

        var entries = await _app.DecisionsAsync();
        Assert.Equal(
            [
                "key:anna sign-in ", "key:anna read datasets/patients", "key:anna export jobs/1", "key:anna change datasets/patients", "key:anna export jobs/1", "key:anna change datasets/patients",
                "entra:ben sign-in ", "entra:ben read datasets/patients", "key:anna sign-in ", "key:anna read datasets/patients",
            ],
            entries.Select(e => $"{e.Who} {e.What} {string.Join(' ', e.Subjects)}"));
        Assert.DoesNotContain(entries, e => e.Detail.Contains("secret", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Record_OnSeveralInstances_RecordsSignInsAndReadsOncePerHourInAll()
    {
        using var other = new GovernedBed("westeurope", _app);
        var one = new RequestAudit(_app.Audit, _app.Time, new RecentRecords(_app.Inner, _app.Time));
        var two = new RequestAudit(other.Audit, other.Time, new RecentRecords(other.Inner, other.Time));

        await one.RecordAsync(s_anna, AuditedAttribute.Read, Rows());
        _app.Time.Advance(TimeSpan.FromMinutes(40));
        await two.RecordAsync(s_anna, AuditedAttribute.Read, Rows());
        Assert.Equal(["sign-in", "read"], (await _app.DecisionsAsync()).Select(e => e.What));
        _app.Time.Advance(TimeSpan.FromMinutes(20));
        await two.RecordAsync(s_anna, AuditedAttribute.Read, Rows());
        await one.RecordAsync(s_anna, AuditedAttribute.Read, Rows());

        Assert.Equal(["sign-in", "read", "sign-in", "read"], (await _app.DecisionsAsync()).Select(e => e.What));
    }

    [Fact]
    public async Task Record_AReadWhoseRecordFailed_IsRecordedOnItsRetry()
    {
        using var log = new AuditLog(_app.Faults, new AppRegion("westeurope"), _app.Time);
        var requests = new RequestAudit(log, _app.Time);
        _app.Faults.Before = call => call.IsChange ? throw new IOException("No writes.") : Task.CompletedTask;
        await Assert.ThrowsAsync<IOException>(() => requests.RecordAsync(s_anna, AuditedAttribute.Read, Rows()));

        _app.Faults.Before = _ => Task.CompletedTask;
        await requests.RecordAsync(s_anna, AuditedAttribute.Read, Rows());

        Assert.Equal(["sign-in", "read"], (await _app.DecisionsAsync()).Select(e => e.What));
    }

    private static HttpRequest Rows() =>
        new DefaultHttpContext { Request = { Method = "GET", Path = "/api/datasets/patients/rows" } }.Request;

    private Task RecordAsync(Caller caller, string? what, string method, string path, string query = "") =>
        _requests.RecordAsync(caller, what, new DefaultHttpContext { Request = { Method = method, Path = path, QueryString = new QueryString(query) } }.Request);
}
