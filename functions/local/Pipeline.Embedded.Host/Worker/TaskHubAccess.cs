using System.Security.Cryptography;

namespace Pipeline.Embedded.Worker;

/// <summary>How the worker reaches the task hub.</summary>
/// <param name="Hub">The hub's name.</param>
internal sealed record TaskHubAccess(string Hub)
{
    /// <summary>Stands in the place of a connection's name, which the official client sends with every call. Nobody else knows it.</summary>
    public string Connection { get; } = RandomNumberGenerator.GetHexString(64);
}
