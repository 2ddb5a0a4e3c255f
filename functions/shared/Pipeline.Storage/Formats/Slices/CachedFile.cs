namespace Pipeline.Storage;

/// <summary>The sparse copy of a file in the <see cref="ChunkCache"/>.</summary>
/// <param name="file">The stored file.</param>
/// <param name="path">The copy.</param>
/// <param name="emptyBytes">Its size on the disk without any chunk.</param>
internal sealed class CachedFile(ObjectInfo file, string path, long emptyBytes)
{
    private static readonly Comparer<ByteRange> s_byOffset = Comparer<ByteRange>.Create((one, other) => one.Offset.CompareTo(other.Offset));

    // Sorted and disjoint. The list is replaced and never changed, so readers need no lock.
    private volatile List<ByteRange> _ranges = [];

    public ObjectInfo File => file;

    public string Path => path;

    /// <summary>Its size on the disk.</summary>
    public long Bytes => emptyBytes + _ranges.Sum(range => range.Length);

    /// <summary>Whether it has all bytes of a range.</summary>
    public bool Contains(ByteRange range)
    {
        var ranges = _ranges;
        var found = ranges.BinarySearch(range, s_byOffset);
        var last = found >= 0 ? found : ~found - 1;
        return last >= 0 && ranges[last].End >= range.End;
    }

    /// <summary>Records ranges that have been written. Only its cache calls this, under its lock.</summary>
    public void Add(IEnumerable<ByteRange> written) => _ranges = RangePlanner.Join(_ranges.Concat(written), maxGap: 0);
}
