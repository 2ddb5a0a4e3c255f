using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;

namespace Pipeline.Governance;

/// <summary>Records what people and programs do over the HTTP API: every change, export and denial, and once an hour that somebody
/// has signed in, or has read the same thing. Posts of events are summed up.</summary>
internal sealed class RequestAudit(AuditLog audit, TimeProvider time, RecentRecords? shared = null, PostSums? posts = null)
    : IRequestAudit, IDenialAudit
{
    private const string SignIn = "sign-in";
    private const int MostRemembered = 10_000;

    private static readonly TimeSpan s_once = TimeSpan.FromHours(1);

    private readonly ConcurrentDictionary<(string Who, string What, string Subject), long> _recorded = new();

    public async Task RecordAsync(Caller caller, string? what, HttpRequest request)
    {
        var aborted = request.HttpContext.RequestAborted;
        await RecordOnceAsync(new AuditEntry(caller.Name, "", SignIn, true, null, [], $"as {AccessSettings.Word(caller.Role)}"), aborted);
        if (what is null)
            return;
        var entry = EntryOf(caller.Name, what, null, request);
        if (entry.What == AuditedAttribute.Post && posts is not null)
            request.HttpContext.Features.Set(await posts.BeginAsync(entry, aborted));
        else
            await (entry.What == AuditedAttribute.Read ? RecordOnceAsync(entry, aborted) : audit.AppendAsync(entry, aborted));
    }

    // A caller who disconnects must not avoid the record.
    public Task RecordDeniedAsync(Caller caller, string? what, string rule, HttpRequest request) =>
        audit.AppendAsync(EntryOf(caller.Name, what ?? "request", rule, request), CancellationToken.None);

    // Without the path: whoever has such a key must not choose what the log contains.
    public Task RecordRevokedAsync(RevokedKey key) =>
        RecordOnceAsync(new AuditEntry(key.Who, "", SignIn, false, key.Rule, [], "the key is no longer valid"), CancellationToken.None);

    // The query may hold a key, and is left out.
    private static AuditEntry EntryOf(string who, string what, string? deniedBy, HttpRequest request)
    {
        if (what == AuditedAttribute.Read && request.IsDownload())
            what = AuditedAttribute.Export;
        var subject = SubjectOf(request.Path);
        var detail = $"{request.Method} {request.Path}";
        if (request.HttpContext.Features.Get<AuditNote>() is { } note)
            detail += $": {note.Text}";
        return new AuditEntry(who, "", what, deniedBy is null, deniedBy, subject.Length == 0 ? [] : [subject], detail);
    }

    private async Task RecordOnceAsync(AuditEntry entry, CancellationToken aborted)
    {
        var key = (entry.Who, entry.Rule ?? entry.What, string.Concat(entry.Subjects));
        if (!IsNew(key))
            return;
        try
        {
            if (shared is not null && await shared.AgeAsync(key, aborted) is { } age && age < s_once)
            {
                _recorded[key] = time.GetTimestamp() - (long)(age.TotalSeconds * time.TimestampFrequency);
                return;
            }
            await audit.AppendAsync(entry, aborted);
        }
        catch
        {
            // The request fails, and its retry must be recorded.
            _recorded.TryRemove(key, out _);
            throw;
        }
        if (shared is not null)
            await shared.AddAsync(key, aborted);
    }

    private bool IsNew((string Who, string What, string Subject) key)
    {
        if (_recorded.TryGetValue(key, out var at) && time.GetElapsedTime(at) < s_once)
            return false;
        if (_recorded.Count >= MostRemembered)
            _recorded.Clear();
        _recorded[key] = time.GetTimestamp();
        return true;
    }

    // api/datasets/flights/rows: datasets/flights
    private static string SubjectOf(PathString path) => string.Join('/', (path.Value ?? "").Split('/', StringSplitOptions.RemoveEmptyEntries).SkipWhile(segment => segment == "api").Take(2));
}
