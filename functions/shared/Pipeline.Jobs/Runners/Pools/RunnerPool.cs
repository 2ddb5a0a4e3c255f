using System.Security.Cryptography;
using System.Text;

namespace Pipeline.Jobs;

/// <summary>Runners that share a token. An operator declares all of this, and a runner none of it.</summary>
/// <param name="Name">The pool's name.</param>
/// <param name="Labels">The labels that jobs can require.</param>
/// <param name="Region">Where its machines are; null if unknown, so that they get no data with a policy.</param>
/// <param name="Users">Who may run jobs there besides operators, as grants name them.</param>
/// <param name="LeaseSeconds">How long a runner may be silent before its task is offered again.</param>
/// <param name="TokenHash">See <see cref="RunnerSecret"/>.</param>
internal sealed record RunnerPool(
    string Name, IReadOnlyList<string> Labels, string? Region, IReadOnlyList<string> Users, int LeaseSeconds, string TokenHash)
{
    /// <summary>Whether the pool has all labels. The label of one runner counts if that runner is in this pool.</summary>
    public bool Has(IEnumerable<string> required) => TaskPlacement.Satisfies(
        Labels, required.Where(label => !label.StartsWith(LabelOf(""), StringComparison.Ordinal)));

    /// <summary>The label that one of its runners alone has.</summary>
    public string LabelOf(string runner) => TaskPlacement.LabelOf($"{Name}/{runner}");
}

/// <summary>The random part of a pool's or a task's token. The app stores only its hash.</summary>
internal static class RunnerSecret
{
    public static string Create() => RandomNumberGenerator.GetHexString(64, lowercase: true);

    public static string HashOf(string secret) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(secret)));

    public static bool Matches(string secret, string hash) =>
        CryptographicOperations.FixedTimeEquals(Encoding.UTF8.GetBytes(HashOf(secret)), Encoding.UTF8.GetBytes(hash));
}

/// <summary>Where runners' state is stored.</summary>
internal static class RunnerFiles
{
    /// <summary>The container of offers, queues, doorbells and presence. It has no data of users.</summary>
    public const string Container = "runners";

    public const int MaxNameLength = 63;

    /// <summary>Whether a pool or a runner may have a name, which becomes a segment of a path.</summary>
    public static bool IsName(string? name) => name is { Length: > 0 and <= MaxNameLength } && char.IsAsciiLetterOrDigit(name[0])
        && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '-' or '_' or '.') && Storage.ObjectName.IsSegment(name);
}
