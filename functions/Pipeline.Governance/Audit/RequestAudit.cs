using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;

namespace Pipeline.Governance;

/// <summary>Records what people and programs do over the HTTP API: every change and export, and once an hour that somebody has signed in, or has read the
/// same thing.</summary>
internal sealed class RequestAudit(AuditLog audit, TimeProvider time) : IRequestAudit
{
    private const string SignIn = "sign-in";
    private const int MostRemembered = 10_000;

    private static readonly TimeSpan s_once = TimeSpan.FromHours(1);

    private readonly ConcurrentDictionary<(string Who, string What, string Subject), long> _recorded = new();

    public async Task RecordAsync(Caller caller, string? what, HttpRequest request)
    {
        if (IsNew(caller, SignIn, ""))
            await RecordAsync(caller, SignIn, "", $"as {AccessSettings.Word(caller.Role)}", request);
        if (what is null)
            return;
        var subject = SubjectOf(request.Path);
        what = what == AuditedAttribute.Read && request.Query.ContainsKey("format") ? AuditedAttribute.Export : what;
        if (what != AuditedAttribute.Read || IsNew(caller, what, subject))
            await RecordAsync(caller, what, subject, $"{request.Method} {request.Path}", request);
    }

    // The query may hold a key, and is left out.
    private Task RecordAsync(Caller caller, string what, string subject, string detail, HttpRequest request) =>
        audit.AppendAsync(new AuditEntry(caller.Name, "", what, true, null, subject.Length == 0 ? [] : [subject], detail), request.HttpContext.RequestAborted);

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
