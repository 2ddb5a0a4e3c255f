using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Serialization;

namespace Pipeline.Storage;

/// <summary>What the sender of an upload says about how its files relate to those that the table has.</summary>
internal sealed record UploadTerms
{
    public static UploadTerms None { get; } = new();

    /// <summary>Identifies the sender's folder; null if a file's name alone says which earlier file it corrects.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? Folder { get; init; }

    /// <summary>Whether the files replace the rows of earlier files with their names, whatever their folder or content.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool OverwritesRows { get; init; }

    /// <summary>Whether the sender knows that a file corrects none that has its name in a folder above or below it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasExactPaths { get; init; }

    /// <summary>Whether a file counts although another has its content.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AllowsDuplicates { get; init; }

    /// <summary>Whether the dataset is a query's copy of the files. It has all of them, and stores none of their options.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsCopy { get; init; }

    /// <summary>Whether the files are added beside earlier ones with their names. Only the app sets this.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Appends { get; init; }

    /// <summary>The id of the upload, which a file may have in its stored name. Only the app sets this.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public string? Upload { get; init; }

    /// <summary>The <see cref="Folder"/> of a local folder. It is a hash, because a path may name a person.</summary>
    public static string IdOf(string folder) => IdBelow("", Path.GetFullPath(folder).Replace(Path.DirectorySeparatorChar, '/'));

    /// <summary>The id of a path in a folder. It is the same from whichever folder above it the path is written.</summary>
    public static string IdBelow(string folder, string path) => path.Split('/', StringSplitOptions.RemoveEmptyEntries).Aggregate(
        folder, (id, name) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{id}/{name}")), 0, 8));

    /// <summary>The query parameters that say it.</summary>
    public IEnumerable<string> ToQuery() => new[]
    {
        Folder is null ? null : $"folder={Uri.EscapeDataString(Folder)}",
        OverwritesRows ? "overwriteRows=1" : null,
        HasExactPaths ? "exactPaths=1" : null,
        AllowsDuplicates ? "allowDuplicates=1" : null,
        IsCopy ? "copy=1" : null,
    }.OfType<string>();
}
