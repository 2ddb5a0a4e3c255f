using System.Security.Cryptography;
using System.Text;
using Pipeline.Commands;
using Pipeline.Storage;

namespace Pipeline.Embedded.Cli.Programs;

/// <summary>
/// Splits files into chunks. Small files are packed together, so that thousands take few requests. A pack ends at a path with a certain
/// hash, so a changed, new or deleted file alters only its own pack.
/// </summary>
internal sealed class SnapshotBuilder : IDisposable
{
    private const int SmallBytes = 64 << 10;
    private const int FilesPerPack = 32;

    private readonly TaskFolder _scratch = TaskFolder.Create();
    private readonly Dictionary<string, (string File, long Offset, int Length)> _chunks = [];
    private readonly List<ManifestFile> _files = [];
    private readonly List<ManifestFile> _packed = [];
    private readonly MemoryStream _pack = new();

    public Manifest Build(FileSelection selection, CancellationToken ct)
    {
        foreach (var path in selection.Files)
        {
            ct.ThrowIfCancellationRequested();
            var info = LocalFiles.Resolve(Path.Combine(selection.Root, path));
            var file = new ManifestFile(path, info.Length, info.LastWriteTimeUtc, LocalFiles.ModeOf(info), "", [], 0);
            if (file.Length is > 0 and <= SmallBytes)
                AddToPack(file, info.FullName);
            else
                AddChunks(file, info.FullName, ct);
        }
        ClosePack();
        return new Manifest { Files = _files, Folders = [.. selection.Folders], Links = selection.Links };
    }

    public int LengthOf(string chunk) => _chunks[chunk].Length;

    public byte[] ReadChunk(string chunk)
    {
        var (file, offset, length) = _chunks[chunk];
        var content = Read(file, offset, length);
        return Manifest.Hash(content) == chunk ? content : throw Changed(file);
    }

    public void Dispose()
    {
        _pack.Dispose();
        _scratch.Dispose();
    }

    private static IOException Changed(string file) => new($"'{file}' has changed while it was being sent.");

    private static byte[] Read(string file, long offset, int length)
    {
        using var stream = OperatingSystem.IsLinux() ? Posix.OpenUnlocked(file) : LocalFiles.OpenRead(file);
        var content = new byte[length];
        stream.Position = offset;
        return stream.ReadAtLeast(content, length, throwOnEndOfStream: false) == length ? content : throw Changed(file);
    }

    private void AddChunks(ManifestFile file, string source, CancellationToken ct)
    {
        var chunks = new List<string>();
        for (var offset = 0L; offset < file.Length; offset += Manifest.ChunkBytes)
        {
            ct.ThrowIfCancellationRequested();
            var length = (int)Math.Min(Manifest.ChunkBytes, file.Length - offset);
            chunks.Add(Manifest.Hash(Read(source, offset, length)));
            _chunks[chunks[^1]] = (source, offset, length);
        }
        _files.Add(file with { Chunks = chunks, Checksum = CommandPlan.Hash(chunks) });
    }

    private void AddToPack(ManifestFile file, string source)
    {
        var content = Read(source, 0, (int)file.Length);
        _packed.Add(file with { Offset = (int)_pack.Length, Checksum = Manifest.Hash(content) });
        _pack.Write(content);
        var isBoundary = SHA256.HashData(Encoding.UTF8.GetBytes(file.Path))[0] % FilesPerPack == 0;
        if (isBoundary || _pack.Length > Manifest.ChunkBytes - SmallBytes)
            ClosePack();
    }

    private void ClosePack()
    {
        if (_packed.Count == 0)
            return;
        var content = _pack.ToArray();
        var hash = Manifest.Hash(content);
        File.WriteAllBytes(_scratch.File(hash), content);
        _chunks[hash] = (_scratch.File(hash), 0, content.Length);
        _files.AddRange(_packed.Select(file => file with { Chunks = [hash] }));
        _packed.Clear();
        _pack.SetLength(0);
    }
}
