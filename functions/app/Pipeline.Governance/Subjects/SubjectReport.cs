using System.Text.Json;
using System.Text.Json.Serialization;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>What a job has found or erased of somebody. It has no value of theirs.</summary>
/// <param name="Id">The job.</param>
/// <param name="Action"><c>export</c> or <c>forget</c>.</param>
/// <param name="At">When it was done.</param>
/// <param name="Region">Where the app ran; null where it does not know.</param>
/// <param name="Columns">The columns that were looked at.</param>
/// <param name="References">For each of them the keyed hash of its value: the same person has the same in every report of this app.</param>
/// <param name="Found">What was found, and with <c>forget</c> erased.</param>
/// <param name="Remains">What remains, or may remain, and until when.</param>
/// <param name="Models">Models that have learnt from datasets with rows of this person. They keep what they have learnt until they are trained anew.</param>
internal sealed record SubjectReport(
    string Id, string Action, DateTimeOffset At, string? Region, IReadOnlyList<string> Columns, IReadOnlyList<string> References,
    IReadOnlyList<SubjectPlace> Found, IReadOnlyList<SubjectRest> Remains, IReadOnlyList<string> Models);

/// <summary>What a place had of somebody.</summary>
/// <param name="Place">The kind of place: <c>datasets</c>, <c>earlier versions</c>, <c>uploads</c>, <c>jobs</c>, <c>streams</c>.</param>
/// <param name="Name">Which: a dataset, a stream; of jobs, the beginning of their ids.</param>
/// <param name="Rows">How many rows, events or documents.</param>
internal sealed record SubjectPlace(string Place, string Name, long Rows);

/// <summary>A signed report.</summary>
/// <param name="Report">The report.</param>
/// <param name="Signature">The base64 ECDSA signature (P-256, SHA-256) of the report as JSON without whitespace.</param>
/// <param name="Key">The SHA-256 of the public key, in hex.</param>
internal sealed record SignedSubjectReport(JsonElement Report, string Signature, string Key)
{
    /// <summary>The bytes that are signed: spaces between values make no difference.</summary>
    [JsonIgnore]
    internal byte[] Content => JsonSerializer.SerializeToUtf8Bytes(Report);
}

/// <summary>The result of verifying a report's signature.</summary>
/// <param name="Valid">Whether this app signed the report and it is unmodified.</param>
/// <param name="Id">The job that created the report; null if it is not valid.</param>
internal sealed record SubjectReportCheck(bool Valid, string? Id);
