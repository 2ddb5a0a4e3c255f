namespace Pipeline.Training;

/// <summary>A model and its versions.</summary>
/// <param name="Name">The model name.</param>
/// <param name="Promoted">The version used by default; null if none has been promoted, in which case the newest is used.</param>
/// <param name="Versions">Its versions, newest first.</param>
public sealed record ModelView(string Name, int? Promoted, IReadOnlyList<ModelVersionView> Versions)
{
    /// <summary>Its owner, such as <c>user:anna</c>; null if that is unknown.</summary>
    public string? Owner { get; init; }
}
