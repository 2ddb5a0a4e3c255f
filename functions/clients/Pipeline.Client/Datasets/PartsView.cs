namespace Pipeline.Uploads;

/// <summary>The progress of a multipart upload.</summary>
/// <param name="Length">The number of bytes received, which is the offset of the next part.</param>
public sealed record PartsView(long Length);
