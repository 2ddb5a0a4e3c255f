namespace Pipeline.Storage;

/// <summary>How much one sweep or one COPY INTO may read to hash the files that were loaded before version 1.5.</summary>
internal sealed class BackfillBudget
{
    private long _bytesLeft = 256L << 20;
    private int _filesLeft = 1_000;

    /// <summary>Counts a file, unless the budget is spent. The first one always fits.</summary>
    public bool TryTake(ObjectInfo file)
    {
        if (_bytesLeft <= 0 || _filesLeft == 0) return false;
        if (ContentHash.IsExact(file)) _bytesLeft -= file.Length;
        _filesLeft--;
        return true;
    }
}
