using System.Reflection;
using Xunit.Sdk;

namespace Pipeline.TestKit;

/// <summary>A row of a theory, as <c>InlineData</c> is, that only the long run has.</summary>
[AttributeUsage(AttributeTargets.Method, AllowMultiple = true)]
internal sealed class LongDataAttribute(params object?[]? row) : DataAttribute
{
    public override IEnumerable<object?[]> GetData(MethodInfo testMethod) => TestTier.IsLong ? [row ?? [null]] : [];
}
