using System.Text.Json;

namespace Pipeline.Streams.Kafka;

/// <summary>A schema from a registry. Its members may be called by several threads.</summary>
internal interface IPayloadSchema
{
    /// <summary>The format, for messages.</summary>
    string Format { get; }

    /// <summary>The fields that are not records themselves, each with its path and column type.</summary>
    /// <param name="message">The Protobuf message; null for the first.</param>
    /// <exception cref="FormatException">The schema describes no records.</exception>
    IEnumerable<(string[] Path, string Type)> Fields(string? message);

    /// <summary>What converts payloads that were written with this schema.</summary>
    /// <param name="reader">The schema by which fields are named and missing ones are filled; null for this one.</param>
    /// <param name="columns">The fields that columns read; null if that is not known.</param>
    PayloadConverter ConverterTo(IPayloadSchema? reader, ColumnTree? columns);
}

/// <summary>Writes a payload as JSON.</summary>
/// <exception cref="FormatException">It does not match its schema. The message has none of its values.</exception>
internal delegate void PayloadConverter(ReadOnlySpan<byte> payload, Utf8JsonWriter json);

/// <summary>The text of a schema that another one refers to.</summary>
/// <param name="Name">The name by which it does.</param>
/// <param name="Text">The schema.</param>
internal sealed record ReferencedSchema(string Name, string Text);
