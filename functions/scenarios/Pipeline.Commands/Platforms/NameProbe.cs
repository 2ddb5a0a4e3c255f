using System.Globalization;

namespace Pipeline.Commands;

/// <summary>
/// Asks a file system which names it takes for one, by creating them. Its rules for case and Unicode normalisation depend on the volume,
/// and .NET cannot normalise text without ICU.
/// </summary>
internal sealed class NameProbe
{
    private readonly Dictionary<string, string> _keys = [];
    private readonly string _folder;
    private readonly bool _isExact;

    /// <param name="folder">A new folder on that file system. The caller deletes it.</param>
    public NameProbe(string folder)
    {
        _folder = Directory.CreateDirectory(folder).FullName;
        _isExact = Probe("a") != Probe("A") && Probe("\u00e9") != Probe("e\u0301");
    }

    /// <summary>A key that is equal for the names of one file. The name must be valid on this machine.</summary>
    public string KeyOf(string name) => _isExact ? name : Probe(name);

    private string Probe(string name)
    {
        if (_keys.TryGetValue(name, out var known))
            return known;
        var file = Path.Combine(_folder, name);
        if (File.Exists(file))
            return _keys[name] = PortableFile.ReadAllText(file);
        var key = _keys.Count.ToString(CultureInfo.InvariantCulture);
        File.WriteAllText(file, key);
        return _keys[name] = key;
    }
}
