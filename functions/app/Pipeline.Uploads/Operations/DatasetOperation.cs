namespace Pipeline.Uploads;

/// <summary>A request that continues in the background: assembling a file from its parts, or deleting a dataset.</summary>
/// <param name="Dataset">The dataset.</param>
/// <param name="Path">The file to assemble; null to delete the dataset.</param>
/// <param name="Query">The query string of the upload.</param>
public sealed record DatasetOperation(string Dataset, string? Path = null, string? Query = null);

/// <summary>The response that an operation's request would have had.</summary>
/// <param name="Status">The status code.</param>
/// <param name="ContentType">The type of the body; null without one.</param>
/// <param name="Body">The body; null for none.</param>
public sealed record OperationResponse(int Status, string? ContentType = null, string? Body = null);
