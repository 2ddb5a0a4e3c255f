using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;

namespace Pipeline.Governance;

/// <summary>Records what people and programs do over the HTTP API: every change and export, and once an hour that somebody has signed in, or has read the
/// same thing.</summary>
internal sealed class RequestAudit(AuditLog audit, TimeProvider time, RecentRecords? shared = null) : IRequestAudit
{
    private const string SignIn = "sign-in";
    private const int MostRemembered = 10_000;

    private static readonly TimeSpan s_once = TimeSpan.FromHours(1);

    private readonly ConcurrentDictionary<(string Who, string What, string Subject), long> _recorded = new();

    public async Task RecordAsync(Caller caller, string? what, HttpRequest request)
    {
        await RecordOnceAsync(caller, SignIn, "", $"as {AccessSettings.Word(caller.Role)}", request);
        if (what is null)
            return;
        var subject = SubjectOf(request.Path);
        what = what == AuditedAttribute.Read && request.Query.ContainsKey("format") ? AuditedAttribute.Export : what;
        var detail = $"{request.Method} {request.Path}";
        await (what == AuditedAttribute.Read
            ? RecordOnceAsync(caller, what, subject, detail, request)
            : RecordAsync(caller, what, subject, detail, request));
    }

    // The query may hold a key, and is left out.
    private Task RecordAsync(Caller caller, string what, string subject, string detail, HttpRequest request) =>
        audit.AppendAsync(new AuditEntry(caller.Name, "", what, true, null, subject.Length == 0 ? [] : [subject], detail), request.HttpContext.RequestAborted);

    private async Task RecordOnceAsync(Caller caller, string what, string subject, string detail, HttpRequest request)
    {
        if (!IsNew(caller, what, subject))
            return;
        var (key, aborted) = ((caller.Name, what, subject), request.HttpContext.RequestAborted);
        try
        {
            if (shared is not null && await shared.AgeAsync(key, aborted) is { } age && age < s_once)
            {
                _recorded[key] = time.GetTimestamp() - (long)(age.TotalSeconds * time.TimestampFrequency);
                return;
            }
            await RecordAsync(caller, what, subject, detail, request);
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

    private bool IsNew(Caller caller, string what, string subject)
    {
        if (_recorded.TryGetValue((caller.Name, what, subject), out var at) && time.GetElapsedTime(at) < s_once)
            return false;
        if (_recorded.Count >= MostRemembered)
            _recorded.Clear();
        _recorded[(caller.Name, what, subject)] = time.GetTimestamp();
        return true;
    }

    // api/datasets/flights/rows: datasets/flights
    private static string SubjectOf(PathString path) => string.Join('/', (path.Value ?? "").Split('/', StringSplitOptions.RemoveEmptyEntries).SkipWhile(segment => segment == "api").Take(2));
}
