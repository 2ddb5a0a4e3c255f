namespace Pipeline.Commands;

/// <summary>Files sorted by path, so that a glob for each task does not search all of them. Of equal paths, the first counts.</summary>
internal sealed class FileIndex(IEnumerable<InputFile> files)
{
    private static readonly Comparer<InputFile> s_byPath = Comparer<InputFile>.Create((a, b) => string.CompareOrdinal(a.Path, b.Path));

    private readonly List<InputFile> _files = [.. files.DistinctBy(file => file.Path).Order(s_byPath)];

    public IReadOnlyList<InputFile> All => _files;

    public List<InputFile> Find(string pattern)
    {
        var glob = new FileGlob(pattern);
        var prefix = FileGlob.Normalize(pattern).Split('*', '?', '\\')[0].TrimEnd('/');
        var position = _files.BinarySearch(new InputFile(prefix, null, 0, 0), s_byPath);
        var found = new List<InputFile>();
        for (var i = position < 0 ? ~position : position; i < _files.Count; i++)
        {
            if (!_files[i].Path.StartsWith(prefix, StringComparison.Ordinal))
                break;
            if (!_files[i].IsFolder && glob.IsMatch(_files[i].Path))
                found.Add(_files[i]);
        }
        return found;
    }
}
