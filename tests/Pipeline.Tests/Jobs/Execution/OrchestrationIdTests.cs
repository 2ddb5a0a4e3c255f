using Pipeline.Jobs;

namespace Pipeline.Tests.Jobs;

/// <summary>Names of datasets become ids that every task hub takes.</summary>
public sealed class OrchestrationIdTests
{
    // What the task hubs of Azure refuse between them.
    private const string Taken = @"^[ -~-[/\\#?@]][ -~-[/\\#?]]{0,99}$";

    public static TheoryData<string> HardNames => new("sales#eu", "Umsätze", "売上", new string('x', 120), "a\\b", "tab\there", "what?");

    [Theory]
    [MemberData(nameof(HardNames))]
    public void Of_NameThatDurableFunctionsRefuses_IsAnIdThatItTakes(string name)
    {
        var id = OrchestrationId.Of("upload", name);

        Assert.Matches(Taken, id);
        Assert.Equal(id, OrchestrationId.Of("upload", name));
        Assert.NotEqual(id, OrchestrationId.Of("upload", name + "x"));
        Assert.NotEqual(id, OrchestrationId.Of("compact", name));
        // No dataset can be named so that it meets another.
        Assert.NotEqual(id, OrchestrationId.Of("upload", id["upload.".Length..]));
    }

    [Theory]
    [InlineData("upload", "sales", "upload-sales")]
    [InlineData("upload", "sales 2026.v1", "upload-sales 2026.v1")]
    [InlineData("20260501-120000-abcdefgh", "0123456789ab-3-1-12", "20260501-120000-abcdefgh-0123456789ab-3-1-12")]
    public void Of_UsualName_IsTheIdThatItAlwaysWas(string purpose, string name, string expected) => Assert.Equal(expected, OrchestrationId.Of(purpose, name));
}
