namespace Pipeline;

/// <summary>Checks UTF-8 JSON or JSON Lines against <see cref="Nesting.MaxDepth"/>, block by block, without parsing it.</summary>
/// <remarks>Unlike a parser, it continues after a syntax error. DuckDB accepts more than JSON, and parses lines in parallel.</remarks>
internal struct JsonDepthScanner
{
    private int _depth;
    private bool _inString;
    private bool _isEscaped;

    /// <summary>Whether a whole text exceeds the limit.</summary>
    public static bool IsTooDeep(ReadOnlySpan<byte> json, int maxDepth = Nesting.MaxDepth) =>
        json.Length > maxDepth && new JsonDepthScanner().Scan(json, maxDepth) >= 0;

    /// <summary>Finds the first bracket in a stream that exceeds the limit.</summary>
    /// <returns>Its byte offset, or null if there is none.</returns>
    public static async Task<long?> FindAsync(Stream json, CancellationToken cancellationToken)
    {
        var (scanner, buffer, offset) = (new JsonDepthScanner(), new byte[1 << 16], 0L);
        for (int read; (read = await json.ReadAsync(buffer, cancellationToken)) > 0; offset += read)
        {
            if (scanner.Scan(buffer.AsSpan(0, read)) is var found and >= 0) return offset + found;
        }

        return null;
    }

    /// <summary>Scans the next block.</summary>
    /// <returns>The index of the first bracket that exceeds the limit, or -1.</returns>
    public int Scan(ReadOnlySpan<byte> block, int maxDepth = Nesting.MaxDepth)
    {
        var (depth, inString, isEscaped) = (_depth, _inString, _isEscaped);
        for (var i = 0; i < block.Length; i++)
        {
            var next = block[i];
            if (inString)
            {
                // A string cannot contain a line break, so an unterminated one does not hide the following lines.
                inString = next != '\n' && (isEscaped || next != '"');
                isEscaped = !isEscaped && next == '\\';
            }
            else if (next == '"')
            {
                inString = true;
            }
            else if (next is (byte)'[' or (byte)'{')
            {
                if (++depth > maxDepth) return i;
            }
            else if (next is (byte)']' or (byte)'}' && depth > 0)
            {
                depth--;
            }
        }

        (_depth, _inString, _isEscaped) = (depth, inString, isEscaped);
        return -1;
    }
}
