using System.Security.Cryptography;
using System.Text;

namespace Pipeline.Storage;

/// <summary>Data files that stay in one table's folder, because the log of another names copies of them that are not made yet.</summary>
/// <param name="Source">The folder that has the files.</param>
/// <param name="Target">The table that needs them.</param>
/// <param name="Files">By the path of each copy, that of its original. Both are below their tables' folders.</param>
internal sealed record CopyPin(string Source, string Target, IReadOnlyDictionary<string, string> Files)
{
    public IEnumerable<string> Originals() => Files.Values.Select(path => $"{Source}/{path}");

    public IEnumerable<(string Copy, string Original)> Pairs() => Files.Select(file => ($"{Target}/{file.Key}", $"{Source}/{file.Value}"));
}

/// <summary>Leads from a table to a <see cref="CopyPin"/>, whose hash is the id. The link is written first, and deleted last.</summary>
internal sealed record CopyLink(string Source, string Target, string Id)
{
    /// <summary>The folder of a table's pins.</summary>
    public const string Folder = "_pins";

    /// <summary>How the links of the tables that were not dropped start. Without a slash, a link belongs to no dataset.</summary>
    public const string OfLiveTables = ".copy-live-";

    public static string PrefixOf(string target) =>
        $"{(DroppedNames.Contains(target) ? ".copy-dropped-" : OfLiveTables)}{IdOf(Encoding.UTF8.GetBytes(target))}-";

    public static string IdOf(byte[] content) => Convert.ToHexStringLower(SHA256.HashData(content), 0, 12);

    public static bool IsPin(string path) => path.Split('/') is [_, Folder, _];

    public string Path() => PrefixOf(Target) + Id;

    public string PinPath() => $"{Source}/{Folder}/{Id}";
}
