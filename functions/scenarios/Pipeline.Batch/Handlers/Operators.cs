using Pipeline.Storage;

namespace Pipeline.Batch;

/// <summary>Checks the role of the current user for statements that only operators may run.</summary>
internal static class Operators
{
    /// <exception cref="SpecException">The user is no operator.</exception>
    public static async Task EnsureAsync(string error, CancellationToken ct)
    {
        if (await AccessContext.FindUserAsync(ct) is { IsOperator: false })
            throw new SpecException("/query", error, ProblemTypes.Forbidden);
    }
}
