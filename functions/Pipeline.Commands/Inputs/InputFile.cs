using Pipeline.Storage;

namespace Pipeline.Commands;

/// <summary>A file in a task's working folder.</summary>
/// <param name="Path">Its path there.</param>
/// <param name="Source">The blob with its bytes, at one version.</param>
/// <param name="Offset">Where they start.</param>
/// <param name="Length">How many they are.</param>
internal sealed record InputFile(string Path, ObjectInfo Source, long Offset, long Length)
{
    public bool IsExecutable { get; init; }

    /// <summary>The table that it is a data file of; null for other files.</summary>
    public string? Table { get; init; }

    /// <summary>The rows of that file that are deleted.</summary>
    public DeletionVector? Deletes { get; init; }

    public static InputFile Of(string path, ObjectInfo blob) => new(path, blob, 0, blob.Length);
}
