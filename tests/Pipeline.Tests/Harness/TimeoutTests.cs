using Pipeline.TestKit.Timeouts;
using Xunit.v3;

namespace Pipeline.Tests.Harness;

public sealed class TimeoutTests
{
    private static TimeSpan CurrentTimeout => TimeSpan.FromMilliseconds(((IXunitTest)TestContext.Current.Test!).Timeout);

    [Fact]
    public void Fact_WithoutATimeout_HasTheDefault() => Assert.Equal(TimeoutFramework.DefaultTimeout, CurrentTimeout);

    [Theory]
    [InlineData(1)]
    [LongData(2)]
    public void Theory_EachRow_HasTheDefault(int _) => Assert.Equal(TimeoutFramework.DefaultTimeout, CurrentTimeout);
}
