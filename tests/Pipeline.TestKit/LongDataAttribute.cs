using System.Reflection;
using Xunit.Sdk;
using Xunit.v3;

namespace Pipeline.TestKit;

/// <summary>A row of a theory, as <c>InlineData</c> is, that only the long run has.</summary>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
internal sealed class LongDataAttribute(params object?[]? row) : DataAttribute
{
    public override ValueTask<IReadOnlyCollection<ITheoryDataRow>> GetData(MethodInfo testMethod, DisposalTracker disposalTracker) =>
        new(TestTier.IsLong ? [new TheoryDataRow(row ?? [null])] : []);

    public override bool SupportsDiscoveryEnumeration() => true;
}
