using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Json;
using Microsoft.DurableTask;

namespace Pipeline.Embedded.Durable;

/// <summary>Payloads as JSON, of bounded size.</summary>
internal sealed class PayloadCodec(int maxBytes)
{
    // The official limit is 16 KiB of UTF-16.
    private const int MaxCustomStatusCharacters = 8 * 1024;

    /// <summary>The JSON of every durable payload.</summary>
    public static DataConverter Converter { get; } = new WorkerConverter();

    /// <exception cref="PayloadTooLargeException">The value is too large to travel.</exception>
    public string? Serialize(object? value, string what) => Checked(Converter.Serialize(value), what);

    public string? Checked(string? json, string what)
    {
        // A character takes at most three bytes, so short texts need not be counted.
        if (json is not null && json.Length > maxBytes / 3 && Encoding.UTF8.GetByteCount(json) is var bytes && bytes > maxBytes)
            throw new PayloadTooLargeException(what, bytes, maxBytes);
        return json;
    }

    /// <exception cref="ArgumentException">The status is too large.</exception>
    public static string SerializeCustomStatus(object? value)
    {
        var json = Converter.Serialize(value) ?? "null";
        return json.Length <= MaxCustomStatusCharacters
            ? json
            : throw new ArgumentException(
                $"The custom status has {json.Length:N0} characters of JSON; the limit is {MaxCustomStatusCharacters:N0}.", nameof(value));
    }

    /// <summary>
    /// What the official Functions worker does, whose class for it is not public: names as declared and read without regard to case, values
    /// written by their run-time type.
    /// </summary>
    private sealed class WorkerConverter : DataConverter
    {
        private static readonly JsonSerializerOptions s_options = new() { PropertyNameCaseInsensitive = true };

        [return: NotNullIfNotNull(nameof(value))]
        public override string? Serialize(object? value) => value is null ? null : JsonSerializer.Serialize(value, value.GetType(), s_options);

        [return: NotNullIfNotNull(nameof(data))]
        public override object? Deserialize(string? data, Type targetType) =>
            string.IsNullOrEmpty(data) ? null : JsonSerializer.Deserialize(data, targetType, s_options)!;

        [return: NotNullIfNotNull(nameof(data))]
        public override T? Deserialize<T>(string? data)
            where T : default => Deserialize(data, typeof(T)) is T value ? value : default;
    }
}
