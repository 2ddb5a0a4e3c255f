using System.Buffers;
using System.Text.Json;

namespace Pipeline.Storage;

/// <summary>Reads a flat list as DuckDB or Python prints it, <c>[a, b]</c> or <c>['a', 'b']</c>, where that is not in doubt.</summary>
internal static class PrintedList
{
    private static readonly SearchValues<char> s_doubtful = SearchValues.Create("'\"\\[]{}\n");

    /// <summary>The list as a JSON array of strings; null if it is no such list, or an element has quotes, escapes or brackets.</summary>
    public static JsonElement? ParseOrNull(ReadOnlySpan<char> text)
    {
        if (text is not ['[', .. var inner, ']']) return null;
        var elements = new List<string?>();
        foreach (var range in inner.Split(','))
        {
            var written = inner[range].Trim();
            var element = written is ['\'', .. var quoted, '\''] ? quoted : written;
            if (written.IsEmpty || element.ContainsAny(s_doubtful)) return null;
            elements.Add(written is "NULL" or "None" ? null : element.ToString());
        }

        return JsonSerializer.SerializeToElement(elements);
    }
}
