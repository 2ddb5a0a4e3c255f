using System.Buffers;
using System.Buffers.Binary;
using System.Text.Json;
using Microsoft.Extensions.Configuration;

namespace Pipeline.Streams.Kafka;

/// <summary>Converts events in Confluent's wire format to JSON: a zero byte, the schema's id in four bytes, and the payload.</summary>
internal sealed class SchemaRegistries(IConfiguration configuration) : ISchemaRegistries, IDisposable
{
    private const int HeaderBytes = 5;

    private readonly Dictionary<string, SchemaRegistry> _registries = new(StringComparer.OrdinalIgnoreCase);

    /// <inheritdoc/>
    public string? FaultOf(string connection)
    {
        try
        {
            Of(connection);
            return null;
        }
        catch (EventHubException e)
        {
            return e.Message;
        }
    }

    /// <inheritdoc/>
    public async Task<(int Version, IReadOnlyList<StreamColumn> Columns)> ColumnsAsync(
        RegistrySpec registry, CancellationToken cancellationToken)
    {
        var (version, schema) = await Of(registry.Connection).FindAsync(registry.Subject, registry.Version, cancellationToken);
        var fields = schema.Fields(registry.Message).Take(SchemaColumns.MaxFields);
        return (version, [.. fields.Select(field => new StreamColumn(string.Join('.', field.Path), field.Type, field.Path))]);
    }

    /// <inheritdoc/>
    public async ValueTask<IReadOnlyList<StreamEvent>> DecodeAsync(
        RegistrySpec registry, IReadOnlyList<StreamEvent> events, CancellationToken cancellationToken)
    {
        var source = Of(registry.Connection);
        var decoded = new StreamEvent[events.Count];
        var buffer = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(buffer, RowJson.Options with { SkipValidation = true });
        (int Id, SchemaDecoder Decoder)? last = null;
        for (var i = 0; i < events.Count; i++)
        {
            var one = decoded[i] = events[i];
            if (one.Body.Length < HeaderBytes || one.Body.Span[0] != 0)
                continue;
            var id = BinaryPrimitives.ReadInt32BigEndian(one.Body.Span[1..]);
            if (last?.Id != id)
                last = (id, await source.DecoderAsync(id, registry, cancellationToken));
            buffer.ResetWrittenCount();
            json.Reset();
            decoded[i] = last.Value.Decoder(one.Body.Span[HeaderBytes..], json) is { } reason
                ? one with { Offset = one.Offset, Carrier = new UndecodedEvent(reason) }
                : one with { Body = buffer.WrittenSpan.ToArray() };
        }

        return decoded;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_registries)
        {
            foreach (var registry in _registries.Values)
                registry.Dispose();
        }
    }

    /// <summary>The registry of a connection.</summary>
    /// <exception cref="EventHubException">Its settings are missing or not valid.</exception>
    public SchemaRegistry Of(string connection)
    {
        lock (_registries)
        {
            return _registries.TryGetValue(connection, out var known)
                ? known
                : _registries[connection] = new SchemaRegistry(connection, configuration);
        }
    }
}
