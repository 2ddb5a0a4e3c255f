namespace Pipeline.Storage;

/// <summary>A file that was copied into a dataset's folder and has not become rows.</summary>
/// <param name="Path">Its path in the folder.</param>
/// <param name="Reason">Why it is not loaded.</param>
/// <param name="Remedy">What to do about it.</param>
/// <param name="Since">When it was first listed.</param>
public sealed record UnloadedFile(string Path, string Reason, string Remedy, DateTimeOffset Since);
