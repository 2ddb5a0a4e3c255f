using System.Globalization;
using Pipeline.Storage;

namespace Pipeline.Tests.Storage.Pseudonyms;

/// <summary>Equal values have equal pseudonyms, and a forgotten one is beyond anybody's reach.</summary>
public sealed class PseudonymRingTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(20260101)]
    public void Forget_SomeOfManyTexts_ChangesExactlyThem(int seed)
    {
        var random = new Random(seed);
        var ring = PseudonymRing.Create();
        var texts = Enumerable.Range(0, 300).Select(i => $"{i}-{random.Next()}@example.org").ToList();
        var before = texts.ToDictionary(t => t, ring.Of);
        Assert.Equal(texts.Count, before.Values.Distinct().Count());

        var gone = texts.Where(_ => random.Next(20) == 0).ToHashSet();
        foreach (var text in gone) Assert.Equal(before[text], ring.Forget(text));

        foreach (var one in new[] { ring, PseudonymRing.Read(ring.Write()) })
        {
            Assert.Equal(gone.Order(), texts.Where(t => one.Of(t) != before[t]).Order());
            Assert.Equal(texts.Count, texts.Select(one.Of).Distinct().Count());
        }
    }

    [Fact]
    public void Forget_OneText_LeavesNothingInTheRingThatGivesItsPseudonym()
    {
        var ring = PseudonymRing.Create();
        var before = ring.Of("anna@example.org");
        var seeds = Seeds(ring.Write());
        Assert.Contains(before, Derived(seeds, "anna@example.org", ring.Write()));

        ring.Forget("anna@example.org");

        // Whoever has the ring's bytes and the text can do no more than to walk from each seed that is left down to the text's place.
        Assert.DoesNotContain(before, Derived(Seeds(ring.Write()), "anna@example.org", ring.Write()));
        Assert.Empty(Seeds(ring.Write()).Intersect(seeds.Skip(1)));
    }

    [Fact]
    public void Forget_TextThatComesAgain_HasAnotherPseudonymThatCanBeForgottenToo()
    {
        var ring = PseudonymRing.Create();
        List<string> all = [ring.Of("anna"), .. Enumerable.Range(0, 3).Select(_ => { ring.Forget("anna"); return ring.Of("anna"); })];

        Assert.Equal(4, all.Distinct().Count());
        Assert.Equal(all[^1], ring.Of("anna"));
    }

    [Fact]
    public void Forget_OneText_AddsFewBytesToTheRing()
    {
        var ring = PseudonymRing.Create();
        var before = ring.Write().Length;

        for (var i = 0; i < 10; i++) ring.Forget(i.ToString(CultureInfo.InvariantCulture));

        Assert.InRange(ring.Write().Length - before, 10, 10 * 8_300);
    }

    [Fact]
    public void Rotate_EarlierPseudonyms_BecomeThoseThatTheirTextsHaveNow()
    {
        var ring = PseudonymRing.Create();
        var before = ring.Of("anna");

        ring.Rotate();

        Assert.StartsWith("psn2-", ring.Of("anna"), StringComparison.Ordinal);
        Assert.NotEqual(before[5..], ring.Of("anna")[5..]);
        Assert.Equal(ring.Of("anna"), ring.Of(before));
        Assert.Equal(ring.Of("anna"), ring.Of(ring.Of("anna")));
    }

    [Theory]
    [InlineData("42", "42")]
    [InlineData("42.0", "42")]
    [InlineData("0042.500", "42.5")]
    [InlineData("4.2e+01", "42")]
    [InlineData("1e+20", "100000000000000000000")]
    [InlineData("-1.5e-07", "-0.00000015")]
    [InlineData("-0.0", "0")]
    [InlineData("0.1", "0.1")]
    [InlineData("inf", "inf")]
    public void Number_HoweverItIsWritten_HasOneText(string written, string text) => Assert.Equal(text, PseudonymText.OfNumber(written));

    // The ring's bytes: a version and a count, then for each generation a key, a count, and the functions' nodes, of which those with a 1 have a seed.
    private static List<string> Seeds(byte[] ring)
    {
        var (seeds, at) = (new List<string>(), 1 + 4 + 32 + 4);
        while (at < ring.Length)
        {
            if (ring[at++] != 1) continue;
            seeds.Add(Convert.ToHexString(ring, at, 32));
            at += 32;
        }

        return seeds;
    }

    private static IEnumerable<string> Derived(IEnumerable<string> seeds, string text, byte[] ring)
    {
        var hash = System.Security.Cryptography.HMACSHA256.HashData(ring.AsSpan(5, 32), System.Text.Encoding.UTF8.GetBytes(text));
        foreach (var seed in seeds)
        {
            // A seed may be of any level.
            for (var level = 0; level <= 16; level++)
            {
                var value = Convert.FromHexString(seed);
                for (var step = level; step < 16; step++)
                    value = System.Security.Cryptography.HMACSHA256.HashData(value, new[] { (byte)(step % 2 == 0 ? hash[step / 2] >> 4 : hash[step / 2] & 15) });
                yield return $"psn1-{Convert.ToHexStringLower(System.Security.Cryptography.HMACSHA256.HashData(value, hash))[..32]}";
            }
        }
    }
}
