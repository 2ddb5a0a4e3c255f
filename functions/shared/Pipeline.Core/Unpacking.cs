namespace Pipeline;

/// <summary>Unpacks bytes in memory, up to a limit: a few of them can stand for very many.</summary>
internal static class Unpacking
{
    /// <summary>Unpacks.</summary>
    /// <param name="packed">The bytes.</param>
    /// <param name="open">Opens what is packed in a stream.</param>
    /// <param name="most">How many bytes may come out.</param>
    /// <returns>What was packed; null where it is more.</returns>
    /// <exception cref="InvalidDataException">It is not packed so, or damaged.</exception>
    public static byte[]? Read(byte[] packed, Func<Stream, Stream> open, int most)
    {
        using var stream = open(new MemoryStream(packed));
        using var whole = new MemoryStream();
        var buffer = new byte[1 << 16];
        for (int read; (read = stream.Read(buffer)) > 0;)
        {
            if (whole.Length + read > most)
                return null;
            whole.Write(buffer, 0, read);
        }
        return whole.ToArray();
    }
}
