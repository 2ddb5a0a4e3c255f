using System.Text;
using Pipeline.Storage;

namespace Pipeline.Training;

/// <summary>
/// Names the model versions that have a person's value as a category, as a class or in their spec. It erases nothing, because that
/// would change a model that may be in use.
/// </summary>
internal sealed class ModelSubjects(IObjectStore store) : IErasureStep
{
    public string Place => ModelFiles.Container;

    public async Task<(long Erased, IReadOnlyList<SubjectRest> Remains)> EraseAsync(
        DataSubject subject, CancellationToken cancellationToken)
    {
        var documents = await store.ListAsync(ModelFiles.Container, "", cancellationToken).Select(file => file.Path)
            .Where(path => path.Split('/') is [_, _, ModelFiles.Document or ModelFiles.Lineage]).ToListAsync(cancellationToken);
        var found = await Concurrent.SelectAsync(documents, path => SearchAsync(path, subject, cancellationToken), cancellationToken);
        return (0, [.. found.OfType<SubjectRest>().Distinct()]);
    }

    private async Task<SubjectRest?> SearchAsync(string path, DataSubject subject, CancellationToken ct)
    {
        var version = path[..path.LastIndexOf('/')];
        try
        {
            var json = await store.TryReadAllAsync(ModelFiles.Container, path, ct) ?? [];
            if (!SubjectText.Names(Encoding.UTF8.GetString(json), subject)) return null;
            return new($"model version {version}, which has the value", "until you retrain it, and delete that version");
        }
        catch (StorageException e) when (!e.IsTransient)
        {
            return SubjectRest.Unsearched($"model version {version}", e);
        }
    }
}
