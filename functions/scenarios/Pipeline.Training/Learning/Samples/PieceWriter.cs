using System.Security.Cryptography;

namespace Pipeline.Training;

/// <summary>Collects the samples that a task has for one shard.</summary>
/// <param name="data">Their definition.</param>
/// <param name="hasBlocks">Whether they are stored in <see cref="SampleBlocks"/>.</param>
/// <param name="namesFiles">Whether the piece has the names of its images' files, by their index, in place of strings.</param>
internal sealed class PieceWriter(DataSpec data, bool hasBlocks, bool namesFiles = false)
{
    private readonly Samples _pending = SampleReader.Empty(data);
    private readonly List<byte[]> _encoded = [];
    private readonly HashSet<double> _strings = [];
    private readonly Dictionary<double, string> _files = [];
    private int _count;

    private int BlockSize => hasBlocks ? SampleBlocks.SizeFor(_pending.Stride) : 0;

    public void Add(Samples samples, int index)
    {
        _pending.Add(samples, index);
        if (namesFiles && samples.Files.ElementAtOrDefault(index) is { } file) _files[_count] = file;
        _count++;
        if (_pending.Count == BlockSize) Flush();
    }

    /// <summary>Appends the piece to the content of its task's blob.</summary>
    public DataPiece Write(Stream content, int task, Dictionary<double, string> strings)
    {
        if (_pending.Count > 0) Flush();
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var offset = content.Position;
        var names = _files.Count > 0 ? StoredStrings.ToBytes([.. _files.Keys], _files) : StoredStrings.ToBytes(_strings, strings);
        foreach (var bytes in _encoded.Append(names))
        {
            hash.AppendData(bytes);
            content.Write(bytes);
        }

        _encoded.Clear();
        var checksum = Convert.ToHexStringLower(hash.GetHashAndReset());
        return new DataPiece(task, offset, content.Position - offset, _count, checksum) { BlockSize = BlockSize };
    }

    private void Flush()
    {
        _strings.UnionWith(StoredStrings.NumbersIn(_pending, data));
        _encoded.Add(hasBlocks ? SampleBlocks.Encode(_pending) : _pending.ToBytes());
        _pending.Reset(0);
    }
}
