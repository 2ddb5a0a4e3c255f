using Pipeline.Commands;

namespace Pipeline.Embedded.Cli.Programs;

/// <summary>Separates the changes that a local folder can take from those that would fail, or overwrite another file.</summary>
/// <param name="keyOf">Returns the same key for the names that the folder's file system takes for one.</param>
/// <param name="platform">That of this machine.</param>
internal sealed class ChangeFilter(Func<string, string> keyOf, AppPlatform platform)
{
    private readonly PathClaims _claims = new(keyOf);

    /// <summary>A sentence for each path that was rejected.</summary>
    public List<string> Errors { get; } = [];

    /// <param name="changes">What the tasks have done.</param>
    /// <param name="sent">What they got from the folder. A file that they have left there keeps its name.</param>
    /// <returns>The changes to apply.</returns>
    public List<Change> Filter(List<Change> changes, Manifest sent)
    {
        var deleted = changes.OfType<Change.Deleted>().Select(change => change.Path).ToHashSet();
        var remaining = sent.Files.Select(file => file.Path).Concat(sent.Links.Keys).Where(path => !deleted.Contains(path));
        foreach (var path in remaining)
            _claims.Add(path);
        var accepted = new List<Change>();
        foreach (var change in changes)
        {
            if (FindError(change) is not { } error)
                accepted.Add(change);
            else if (change is not Change.Deleted)
                Errors.Add(error);
        }
        return accepted;
    }

    private string? FindError(Change change)
    {
        if (platform == AppPlatform.Windows && WindowsNames.FindError(change.Path) is { } invalid)
            return invalid;
        if (platform == AppPlatform.Windows && change is Change.Linked)
            return $"'{change.Path}' is a symbolic link, which is not created on Windows.";
        if (change is Change.Deleted)
            return null;
        return _claims.Add(change.Path) is { } conflict ? $"'{change.Path}' is not saved, because {conflict} in this folder." : null;
    }
}
