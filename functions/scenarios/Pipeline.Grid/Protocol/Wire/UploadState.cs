namespace Pipeline.Grid.Wire;

/// <summary>The progress of an upload.</summary>
/// <param name="ResultId">The result.</param>
/// <param name="Offset">Bytes stored so far: the offset of the next part. Also in the header <c>Upload-Offset</c>.</param>
/// <param name="Complete">Whether the file is complete and its checksum matches. Also in the header <c>Upload-Complete</c>.</param>
public sealed record UploadState(string ResultId, long Offset, bool Complete);
