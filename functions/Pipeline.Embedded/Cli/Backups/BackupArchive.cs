using System.IO.Compression;
using System.Security.Cryptography;
using System.Text.Json;
using Pipeline.Embedded.EventHubs;
using Pipeline.Embedded.Http;
using Pipeline.Embedded.Triggers;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cli.Backups;

/// <summary>A backup file: a zip archive of an app's folder, with a manifest of every file's length, exact time and checksum.</summary>
internal static class BackupArchive
{
    /// <summary>The manifest's name in the archive.</summary>
    public const string ManifestName = "pipeline-backup.json";

    private const int Format = 1;

    private static readonly JsonSerializerOptions s_json = new(JsonSerializerDefaults.Web)
    {
        RespectNullableAnnotations = true,
        RespectRequiredConstructorParameters = true,
    };

    /// <summary>Writes a snapshot.</summary>
    public static BackupManifest Write(
        FolderSnapshot snapshot, DateTimeOffset createdAt, bool usesPseudonyms, Stream target, CancellationToken ct)
    {
        using var zip = new ZipArchive(target, ZipArchiveMode.Create, leaveOpen: true);
        var files = new List<BackupFile>();
        foreach (var file in snapshot.Entries)
        {
            var isCompressed = file.Path.EndsWith(DatasetFolders.Extension, StringComparison.Ordinal);
            using var from = PortableFile.OpenRead(file.Source);
            using var to = zip.CreateEntry(file.Path, isCompressed ? CompressionLevel.NoCompression : CompressionLevel.Fastest).Open();
            var checksum = Copy(from, to, file.Length, ct) ?? throw new IOException($"{file.Path} was truncated during the backup.");
            files.Add(new BackupFile(file.Path, file.Length, file.ModifiedAt, checksum));
        }

        var manifest = new BackupManifest(Format, createdAt, usesPseudonyms, files);
        using var json = zip.CreateEntry(ManifestName).Open();
        JsonSerializer.Serialize(json, manifest, s_json);
        return manifest;
    }

    /// <summary>Reads and checks the manifest.</summary>
    /// <exception cref="InvalidDataException">It is not that of a backup.</exception>
    public static BackupManifest ReadManifest(ZipArchive zip)
    {
        BackupManifest? manifest;
        try
        {
            using var json = (zip.GetEntry(ManifestName) ?? throw new InvalidDataException($"It has no {ManifestName}.")).Open();
            manifest = JsonSerializer.Deserialize<BackupManifest>(json, s_json);
        }
        catch (JsonException e)
        {
            throw new InvalidDataException($"Its {ManifestName} is not valid.", e);
        }

        if (manifest?.Format != Format)
            throw new InvalidDataException($"It has format {manifest?.Format}, and this version reads format {Format}.");
        var paths = new HashSet<string>(StringComparer.Ordinal);
        foreach (var file in manifest.Files)
        {
            if (file is null || file.Length < 0 || !paths.Add(file.Path))
                throw new InvalidDataException($"Its {ManifestName} is not valid.");
            if (!IsOfApp(file.Path))
                throw new InvalidDataException($"The path '{Rendering.Shown.Text(file.Path)}' is not in an app's folder.");
        }

        return manifest;
    }

    /// <summary>Extracts the manifest's files into an empty folder, as regular files.</summary>
    /// <exception cref="InvalidDataException">A file is missing or corrupt.</exception>
    public static void Extract(ZipArchive zip, BackupManifest manifest, string folder, CancellationToken ct)
    {
        var parents = new HashSet<string>(StringComparer.Ordinal);
        foreach (var file in manifest.Files)
        {
            var (path, shown) = (Path.Combine(folder, file.Path), Rendering.Shown.Text(file.Path));
            if (parents.Add(Path.GetDirectoryName(path)!)) DurableFolder.Create(Path.GetDirectoryName(path)!);
            using (var from = (zip.GetEntry(file.Path) ?? throw new InvalidDataException($"'{shown}' is missing.")).Open())
            using (var to = IsSecret(file.Path) ? OwnerOnly.CreateFile(path) : new FileStream(path, FileMode.CreateNew))
            {
                if (!CopiesIntact(from, to, file, ct))
                    throw new InvalidDataException($"'{shown}' does not match its checksum.");
                to.Flush();
                File.SetLastWriteTimeUtc(to.SafeFileHandle, file.ModifiedAt);
                to.Flush(flushToDisk: true);
            }
        }

        foreach (var parent in parents) DurableFolder.Flush(parent);
        SecretObjects.Restrict(Path.Combine(folder, FolderSnapshot.Store));
    }

    private static bool CopiesIntact(Stream from, Stream to, BackupFile file, CancellationToken ct)
    {
        try
        {
            return Copy(from, to, file.Length, ct) == file.Sha256;
        }
        catch (InvalidDataException)
        {
            // The archive's own checksum fails first, with a message that names no file.
            return false;
        }
    }

    private static bool IsSecret(string path) => path is HostKeys.FileName or EventHubsKey.FileName;

    private static bool IsOfApp(string path)
    {
        var segments = path.Split('/');
        // Windows drops trailing dots and spaces, which would turn ".. " into "..".
        var isPlain = segments.All(segment => segment is not ("" or "." or "..")
            && segment.IndexOfAny(Path.GetInvalidFileNameChars()) < 0 && !(OperatingSystem.IsWindows() && segment[^1] is ('.' or ' ')));
        return isPlain && segments switch
        {
            [FolderSnapshot.Store or FolderSnapshot.EventHubs, _, ..] => true,
            [var name] => IsSecret(name) || name == TriggerState.FileName
                || (name.StartsWith("taskhub-", StringComparison.Ordinal) && name.EndsWith(".db", StringComparison.Ordinal)),
            _ => false,
        };
    }

    // Returns the SHA-256 of the first bytes; null if there are fewer.
    private static string? Copy(Stream from, Stream to, long length, CancellationToken ct)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = new byte[Math.Min(length, 1 << 16)];
        for (var left = length; left > 0;)
        {
            ct.ThrowIfCancellationRequested();
            var read = from.Read(buffer, 0, (int)Math.Min(left, buffer.Length));
            if (read == 0) return null;
            hash.AppendData(buffer, 0, read);
            to.Write(buffer, 0, read);
            left -= read;
        }

        return Convert.ToHexStringLower(hash.GetHashAndReset());
    }
}

/// <summary>What a backup contains.</summary>
/// <param name="Format">The version of the archive's layout.</param>
/// <param name="CreatedAt">When the snapshot was taken.</param>
/// <param name="UsesPseudonyms">Whether the app had pseudonym keys, included or not.</param>
/// <param name="Files">The files.</param>
internal sealed record BackupManifest(int Format, DateTimeOffset CreatedAt, bool UsesPseudonyms, IReadOnlyList<BackupFile> Files)
{
    /// <summary>Whether it has embedded event hubs.</summary>
    public bool HasEventHubs() => Files.Any(file => file.Path.Split('/') is [FolderSnapshot.EventHubs, _, _, ..]);

    /// <summary>What the commands report of it.</summary>
    public BackupSummary Summarize(string file, string root) => new(file, root, CreatedAt, Files.Count, Files.Sum(f => f.Length),
        Files.Any(f => f.Path.StartsWith($"{FolderSnapshot.Store}/{PseudonymKeys.Container}/", StringComparison.Ordinal))
            ? BackupSummary.Included : UsesPseudonyms ? BackupSummary.Excluded : "none");
}

/// <summary>A file in a backup.</summary>
internal sealed record BackupFile(string Path, long Length, DateTime ModifiedAt, string Sha256);

/// <summary>The result of <c>backup</c> or <c>restore</c>.</summary>
/// <param name="File">The archive.</param>
/// <param name="Root">The app's folder.</param>
/// <param name="CreatedAt">When the snapshot was taken.</param>
/// <param name="Files">How many files it has.</param>
/// <param name="Bytes">Their uncompressed size.</param>
/// <param name="PseudonymKeys"><c>included</c>, <c>excluded</c>, or <c>none</c> if the app has none.</param>
internal sealed record BackupSummary(string File, string Root, DateTimeOffset CreatedAt, int Files, long Bytes, string PseudonymKeys)
{
    public const string Included = "included";
    public const string Excluded = "excluded";
}
