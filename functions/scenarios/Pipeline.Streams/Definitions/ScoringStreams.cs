using Pipeline.Jobs;

namespace Pipeline.Streams;

/// <summary>The streams whose rows a model scores. One that is paused counts too: it is to go on with the same version.</summary>
internal sealed class ScoringStreams(DefinitionStore definitions) : IModelUsers
{
    /// <inheritdoc/>
    public async Task<IReadOnlyList<string>> FindAsync(string model, int? version, CancellationToken cancellationToken)
    {
        var (all, _) = await definitions.ReadAllAsync(cancellationToken);
        return [.. all.Where(stream => stream.Model is { } pin && pin.Model == model && (version is null || pin.Version == version)).Select(stream => $"stream '{stream.Name}'")];
    }
}
