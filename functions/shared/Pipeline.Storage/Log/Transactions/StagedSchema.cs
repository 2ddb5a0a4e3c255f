namespace Pipeline.Storage;

/// <summary>A change of a schema that waits for a COMMIT.</summary>
/// <param name="Job">The job that has staged it.</param>
/// <param name="Name">The schema's name.</param>
/// <param name="Before">The schema as the statement found it; null for none.</param>
/// <param name="After">What the statement makes of it; null if it drops it.</param>
internal sealed record StagedSchema(string Job, string Name, StoredSchema? Before, StoredSchema? After);
