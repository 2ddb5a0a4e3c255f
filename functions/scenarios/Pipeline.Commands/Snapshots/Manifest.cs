using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.RegularExpressions;

namespace Pipeline.Commands;

/// <summary>A file of a snapshot. Its bytes are a range of its chunks, which small files share.</summary>
/// <param name="Path">Its path in the folder.</param>
/// <param name="Length">Its size.</param>
/// <param name="Modified">Its modification time.</param>
/// <param name="Mode">Its permissions.</param>
/// <param name="Checksum">A hash of its content.</param>
/// <param name="Chunks">The SHA-256 of each chunk.</param>
/// <param name="Offset">Where it starts in the first.</param>
internal sealed record ManifestFile(
    string Path, long Length, DateTime Modified, UnixFileMode Mode, string Checksum, IReadOnlyList<string> Chunks, int Offset);

/// <summary>A folder in which programs run in place, and the user's environment.</summary>
internal sealed record UserContext(string Folder, IReadOnlyDictionary<string, string> Environment);

/// <summary>Describes a snapshot: what a job needs from its user's machine.</summary>
internal sealed partial record Manifest
{
    public const int ChunkBytes = 8 << 20;
    public const int MaxBytes = 90 << 20;

    private const int MaxNameBytes = 255;
    private const int MaxPathBytes = 3_000;

    private static readonly JsonSerializerOptions s_strict = new(StoredJson.Options)
    {
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    };

    public IReadOnlyList<ManifestFile> Files { get; init; } = [];

    /// <summary>Folders, each with a slash at its end.</summary>
    public IReadOnlyList<string> Folders { get; init; } = [];

    /// <summary>The targets of symbolic links, by path.</summary>
    public IReadOnlyDictionary<string, string> Links { get; init; } = new Dictionary<string, string>();

    /// <summary>For a job that runs in place on a shared file system.</summary>
    public UserContext? Context { get; init; }

    /// <summary>For a job that runs in place on its user's machine: the name of its <see cref="LocalPass"/>.</summary>
    public string? Pass { get; init; }

    public static string Hash(ReadOnlySpan<byte> content) => Convert.ToHexStringLower(SHA256.HashData(content));

    public static bool IsHash(string? text) => text is not null && Sha256().IsMatch(text);

    /// <exception cref="SpecException">It is not valid.</exception>
    public static Manifest Parse(ReadOnlySpan<byte> json)
    {
        try
        {
            var manifest = JsonSerializer.Deserialize<Manifest>(json, s_strict) ?? throw new JsonException("It is null.");
            return manifest.FindError() is { } error ? throw new JsonException(error) : manifest;
        }
        catch (JsonException e)
        {
            throw new SpecException("", $"The list of files is not valid. {e.Message}", ProblemTypes.InvalidRequest);
        }
    }

    private static bool IsPath(string? path) =>
        path is not null && FileGlob.Fault(path) is null && path == FileGlob.Normalize(path)
        && Encoding.UTF8.GetByteCount(path) <= MaxPathBytes
        && path.Split('/').All(name => Encoding.UTF8.GetByteCount(name) <= MaxNameBytes);

    private static bool IsValid(ManifestFile? file) =>
        file is { Length: >= 0, Offset: >= 0 and < ChunkBytes } && IsPath(file.Path) && file.Chunks.All(IsHash)
        && (file.Mode & ~LocalFiles.Permissions) == 0 && file.Offset + file.Length <= (long)file.Chunks.Count * ChunkBytes;

    private static bool IsText(string? text) => text?.Contains('\0', StringComparison.Ordinal) == false;

    private string? FindError()
    {
        if (!Files.All(IsValid) || !Folders.All(folder => folder is [.. var path, '/'] && IsPath(path)))
            return "A file or folder has an invalid path, mode or range.";
        if (!Links.All(link => IsPath(link.Key) && IsText(link.Value) && LocalFiles.IsInnerLink(link.Key, link.Value)))
            return "A link leads out of the folder.";
        var leaves = Files.Select(file => file.Path).Concat(Links.Keys).ToHashSet();
        if (leaves.Count < Files.Count + Links.Count || leaves.Concat(Folders).SelectMany(LocalFiles.Ancestors).Any(leaves.Contains))
            return "A path occurs twice, or lies below a file or a link.";
        if (Context is not null && !Context.Environment.Keys.Concat(Context.Environment.Values).Append(Context.Folder).All(IsText))
            return "The folder or a variable is not valid.";
        return Pass is null || IsHash(Pass) ? null : "The pass is not valid.";
    }

    [GeneratedRegex(@"^[0-9a-f]{64}\z")]
    private static partial Regex Sha256();
}
