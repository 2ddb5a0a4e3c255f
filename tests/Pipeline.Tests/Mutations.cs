namespace Pipeline.Tests;

/// <summary>Seeded inputs for fuzz tests: valid samples with a few bytes replaced, inserted, removed or repeated.</summary>
internal static class Mutations
{
    private static readonly byte[] s_special = [.. "\"\\,;\t\r\n[]{}:-.0e9u "u8, 0x00, 0x7F, 0x80, 0xFF];

    public static IEnumerable<byte[]> Of(int seed, int count, params byte[][] samples)
    {
        var random = new Random(seed);
        for (var i = 0; i < count; i++)
        {
            var bytes = samples[i % samples.Length].ToList();
            for (var changes = random.Next(1, 4); changes > 0 && bytes.Count > 0; changes--)
            {
                var at = random.Next(bytes.Count);
                var length = Math.Min(random.Next(1, 9), bytes.Count - at);
                var value = random.Next(3) == 0 ? (byte)random.Next(256) : s_special[random.Next(s_special.Length)];
                switch (random.Next(8))
                {
                    case 0:
                        bytes.Insert(at, value);
                        break;
                    case 1:
                        bytes.RemoveRange(at, length);
                        break;
                    case 2:
                        bytes.InsertRange(at, bytes.GetRange(at, length));
                        break;
                    default:
                        bytes[at] = value;
                        break;
                }
            }

            yield return [.. bytes];
        }
    }

    /// <summary>Requires that a reader accepts some inputs, rejects some, and throws for none.</summary>
    /// <param name="inputs">The inputs.</param>
    /// <param name="read">Returns false for an input that is rejected in the documented way.</param>
    public static async Task CheckAsync(IEnumerable<byte[]> inputs, Func<byte[], Task<bool>> read)
    {
        var outcomes = new HashSet<bool>();
        foreach (var input in inputs)
        {
            var error = await Record.ExceptionAsync(async () => outcomes.Add(await read(input)));
            if (error is not null) Assert.Fail($"Input {Convert.ToBase64String(input)}: {error}");
        }

        Assert.Equal(2, outcomes.Count);
    }
}
