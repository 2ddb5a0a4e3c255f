using System.Text.Json.Serialization;
using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>A file in a task's working folder.</summary>
/// <param name="Path">Its path there. That of a folder ends with a slash.</param>
/// <param name="Source">The blob with its bytes, at one version; null if it is from a snapshot, or stays in place.</param>
/// <param name="Offset">Where they start.</param>
/// <param name="Length">How many they are.</param>
internal sealed record InputFile(string Path, ObjectInfo? Source, long Offset, long Length)
{
    public bool IsExecutable { get; init; }

    /// <summary>The table that it is a data file of; null for other files.</summary>
    public string? Table { get; init; }

    /// <summary>The rows of that file that are deleted.</summary>
    public DeletionVector? Deletes { get; init; }

    /// <inheritdoc cref="ManifestFile.Chunks"/>
    public IReadOnlyList<string>? Chunks { get; init; }

    /// <summary>What identifies its content; null if the version of its blob does.</summary>
    public string? Checksum { get; init; }

    public DateTime? Modified { get; init; }

    public UnixFileMode? Mode { get; init; }

    /// <summary>The target, if it is a symbolic link.</summary>
    public string? Link { get; init; }

    /// <summary>Whether a task depends on it only if it reads it: see <see cref="ReadSet"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsImplicit { get; init; }

    [JsonIgnore]
    public bool IsFolder => Path.EndsWith('/');

    /// <summary>What the key of a task takes from it.</summary>
    [JsonIgnore]
    public object Identity => Checksum is null ? this : new { Path, Checksum };

    public static InputFile Of(string path, ObjectInfo blob) => new(path, blob, 0, blob.Length);
}
