using System.Text.Json;

namespace Pipeline.Governance;

/// <summary>An approved release, as it is stored.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Revision">Tells this approval from others under the same name.</param>
/// <param name="Dataset">The dataset that it reads.</param>
/// <param name="ApprovedAt">When it was approved. Answers change at whole multiples of their time after it.</param>
/// <param name="ApprovedBy">By whom.</param>
/// <param name="ShownFrom">With how many members, with noise, a group is shown.</param>
/// <param name="Margins">How far its counts and sums may be off.</param>
/// <param name="Spec">What was approved.</param>
internal sealed record Release(string Name, string Revision, string Dataset, DateTimeOffset ApprovedAt, string ApprovedBy, int ShownFrom, IReadOnlyList<ReleaseMargin> Margins, JsonElement Spec)
{
    /// <summary>The container of releases, their answers and the budgets.</summary>
    public const string Container = "releases";

    /// <summary>Where a release is.</summary>
    public static string PathOf(string name) => $"{name}/release.json";

    /// <summary>Reads what was approved.</summary>
    public ReleaseSpec Read() => ReleaseSpec.Parse(JsonSerializer.SerializeToUtf8Bytes(Spec));
}

/// <summary>The time for which an answer stays the same.</summary>
/// <param name="Number">The how manieth it is.</param>
/// <param name="From">Its beginning.</param>
/// <param name="Until">Its end.</param>
internal readonly record struct ReleaseTurn(long Number, DateTimeOffset From, DateTimeOffset Until)
{
    /// <summary>The turn of a time.</summary>
    public static ReleaseTurn Of(Release release, TimeSpan keep, DateTimeOffset now)
    {
        var number = Math.Max(0, (now - release.ApprovedAt).Ticks / keep.Ticks);
        return new ReleaseTurn(number, release.ApprovedAt + number * keep, release.ApprovedAt + (number + 1) * keep);
    }
}
