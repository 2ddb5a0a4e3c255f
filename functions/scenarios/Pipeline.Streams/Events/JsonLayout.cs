using System.Buffers;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Pipeline.Streams;

/// <summary>
/// The bytes of a valid JSON event apart from its scalar values. A sender's events mostly differ only in those, so another event that has
/// the same bytes around valid scalars is valid too, and needs neither a tokenizer nor a lookup of its names.
/// </summary>
/// <param name="Slots">The scalars, in order.</param>
/// <param name="End">What follows the last one.</param>
internal sealed record JsonLayout(JsonLayout.Slot[] Slots, byte[] End)
{
    private const int MaxBytes = 16 << 10;

    private static readonly SearchValues<byte> s_stringEnds =
        SearchValues.Create([.. Enumerable.Range(0, ' ').Select(control => (byte)control), (byte)'"', (byte)'\\']);

    /// <summary>The layout of an event that was decoded; null if it is not one scalar for each column, by its exact name.</summary>
    public static JsonLayout? Of(ReadOnlySpan<byte> body, JsonFieldTree fields)
    {
        if (body.Length > MaxBytes)
            return null;
        var (slots, end) = (new List<Slot>(), 0);
        var (open, inner, columns) = (new Stack<JsonFieldTree?>(), fields, default(List<int>));
        var reader = new Utf8JsonReader(body, new JsonReaderOptions { MaxDepth = Nesting.MaxDepth });
        while (reader.Read())
        {
            switch (reader.TokenType)
            {
                case JsonTokenType.PropertyName:
                    if (open.Peek() is { } tree && tree.Find(ref reader, out var isExact) is >= 0 and var field)
                    {
                        if (!isExact)
                            return null;
                        (inner, columns) = (tree.Children(field), tree.Columns(field));
                    }
                    continue;
                case JsonTokenType.StartObject or JsonTokenType.StartArray:
                    if (columns is { Count: > 0 })
                        return null;
                    open.Push(inner);
                    break;
                case JsonTokenType.EndObject or JsonTokenType.EndArray:
                    open.Pop();
                    break;
                default:
                    if (inner is not null)
                        return null;
                    slots.Add(new Slot(body[end..(int)reader.TokenStartIndex].ToArray(), [.. columns ?? []]));
                    end = (int)reader.BytesConsumed;
                    break;
            }

            (inner, columns) = (null, null);
        }

        return new JsonLayout([.. slots], body[end..].ToArray());
    }

    /// <summary>Reads the scalar that some bytes begin with.</summary>
    /// <param name="bytes">The bytes; then those behind the scalar.</param>
    /// <param name="value">The scalar, without quotes.</param>
    /// <returns><see cref="JsonTokenType.None"/> for a string with escapes, and for anything that is no scalar.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static JsonTokenType ReadScalar(scoped ref ReadOnlySpan<byte> bytes, out ReadOnlySpan<byte> value)
    {
        if (bytes is [(byte)'"', .. var text])
        {
            var end = text.IndexOfAny(s_stringEnds);
            var isClosed = end >= 0 && text[end] == '"';
            value = isClosed ? text[..end] : default;
            bytes = text[(end + 1)..];
            return isClosed ? JsonTokenType.String : JsonTokenType.None;
        }

        var (token, length) = NumberLength(bytes) is > 0 and var digits ? (JsonTokenType.Number, digits)
            : bytes.StartsWith("null"u8) ? (JsonTokenType.Null, 4)
            : bytes.StartsWith("true"u8) ? (JsonTokenType.True, 4)
            : bytes.StartsWith("false"u8) ? (JsonTokenType.False, 5)
            : (JsonTokenType.None, 0);
        value = bytes[..length];
        bytes = bytes[length..];
        return token;
    }

    // By the grammar of RFC 8259; 0 for none.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int NumberLength(ReadOnlySpan<byte> bytes)
    {
        var at = bytes is [(byte)'-', ..] ? 1 : 0;
        at = at < bytes.Length && bytes[at] == '0' ? at + 1 : EndOfDigits(bytes, at);
        if (at > 0 && at < bytes.Length && bytes[at] == '.')
            at = EndOfDigits(bytes, at + 1);
        if (at > 0 && at + 1 < bytes.Length && (bytes[at] | 0x20) == 'e')
            at = EndOfDigits(bytes, bytes[at + 1] is (byte)'+' or (byte)'-' ? at + 2 : at + 1);
        return at;
    }

    // 0 where there is no digit.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int EndOfDigits(ReadOnlySpan<byte> bytes, int start)
    {
        var at = start;
        while ((uint)at < (uint)bytes.Length && (uint)(bytes[at] - '0') <= 9)
            at++;
        return at > start ? at : 0;
    }

    /// <summary>One scalar.</summary>
    /// <param name="Before">The bytes between the previous scalar and this one.</param>
    /// <param name="Columns">The columns that take it.</param>
    internal readonly record struct Slot(byte[] Before, int[] Columns);
}
