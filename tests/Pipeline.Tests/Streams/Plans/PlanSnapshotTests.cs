using Pipeline.Tests.Architecture;

namespace Pipeline.Tests.Streams.Plans;

/// <summary>
/// A stored stream is planned again at each start, and must get the state and the partitions that it has. So the plan of a released layout
/// in <c>plans.txt</c> must never change; only a rejection may. Add a query as a paragraph of one line, and run with UPDATE_PLANS=1.
/// </summary>
public sealed class PlanSnapshotTests
{
    private static readonly string s_path = Path.Combine(Repository.Root, "tests", "Pipeline.Tests", "Streams", "Plans", "plans.txt");

    [Fact]
    [Trait("Tier", "Full")]
    public async Task Plans_OfEveryKind_AreAsRecorded()
    {
        var plans = (await File.ReadAllTextAsync(s_path)).ReplaceLineEndings("\n").TrimEnd().Split("\n\n");
        var isUpdate = Environment.GetEnvironmentVariable("UPDATE_PLANS") == "1";
        for (var i = 0; i < plans.Length; i += TestTier.IsQuick && !isUpdate ? 13 : 1)
        {
            var plan = await PlanSnapshot.PrintAsync(plans[i].Split('\n')[0]);
            if (isUpdate) plans[i] = plan;
            else Assert.True(plans[i] == plan, $"Recorded:\n{plans[i]}\nPlanned:\n{plan}");
        }

        if (isUpdate) await File.WriteAllTextAsync(s_path, string.Join("\n\n", plans) + "\n");
    }
}
