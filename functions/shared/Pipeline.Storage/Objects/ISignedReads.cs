namespace Pipeline.Storage;

/// <summary>A store that can let somebody without a key read one object. No grant, policy or audit applies to such a read.</summary>
internal interface ISignedReads
{
    /// <summary>An address that reads only this object until some time within a day; null if the store may not sign one.</summary>
    Task<Uri?> SignReadAsync(string container, string path, DateTimeOffset expiresAt, CancellationToken ct);
}
