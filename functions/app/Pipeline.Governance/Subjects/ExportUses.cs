using System.Text.Json;
using Pipeline.Jobs;
using Pipeline.Storage;

namespace Pipeline.Governance;

/// <summary>The datasets whose rows an export of a person has copied. Its spec names none, but its report does.</summary>
internal sealed class ExportUses : IDataUses
{
    public string Container => JobFiles.Results;

    public string? OwnerOf(string path) => path.Split('/') is [var id, _] && SubjectWork.Report(id) == path ? DataFlow.OfJob(id) : null;

    public DataUse? Read(string owner, ReadOnlyMemory<byte> json)
    {
        try
        {
            var signed = JsonSerializer.Deserialize<SignedSubjectReport>(json.Span, StoredJson.Options);
            if (signed is not { Report.ValueKind: JsonValueKind.Object }
                || signed.Report.Deserialize<SubjectReport>(StoredJson.Options) is not { Action: SubjectJobKind.Export } report)
                return null;
            var datasets = report.Found.Where(found => found.Place is DatasetFolders.Container or "uploads");
            return new DataUse(owner, [.. datasets.Select(found => DataUse.Dataset(found.Name))], [DataUse.Result(report.Id)]);
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
