using System.Text;

namespace Pipeline.Tests.Api;

/// <summary>Documents as Windows programs save them.</summary>
public class SpecJsonTests
{
    private const string Spec = "{\r\n  \"name\": \"Umsätze\" }";

    public static TheoryData<string, byte[]> Encodings => new()
    {
        { "UTF-8 with a byte-order mark", [.. Encoding.UTF8.Preamble, .. Encoding.UTF8.GetBytes(Spec)] },
        { "UTF-16", [.. Encoding.Unicode.Preamble, .. Encoding.Unicode.GetBytes(Spec)] },
        { "UTF-16 without its mark", Encoding.Unicode.GetBytes(Spec) },
        { "UTF-16, big-endian", [.. Encoding.BigEndianUnicode.Preamble, .. Encoding.BigEndianUnicode.GetBytes(Spec)] },
    };

    [Theory]
    [MemberData(nameof(Encodings))]
    public void Parse_UnicodeOfAnyKind_IsRead(string encoding, byte[] json) =>
        Assert.True(SpecJson.Parse(json).GetProperty("name").GetString() == "Umsätze", encoding);

    [Fact]
    public void Parse_Windows1252_NamesThePlaceAndTheCause()
    {
        var refused = Assert.Throws<SpecException>(() => SpecJson.Parse(Encoding.Latin1.GetBytes(Spec)));

        Assert.Equal(ProblemTypes.MalformedJson, refused.Type);
        Assert.Equal("The document is not UTF-8: line 2, column 15 has byte 0xE4, which is 'ä' in Windows-1252. Save it as UTF-8.", refused.Message);
    }
}
