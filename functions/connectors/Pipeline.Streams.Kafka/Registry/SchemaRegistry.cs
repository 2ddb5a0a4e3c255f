using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Text.Json;
using Confluent.SchemaRegistry;
using Microsoft.Extensions.Configuration;

namespace Pipeline.Streams.Kafka;

/// <summary>Writes a payload as JSON, and flushes it.</summary>
/// <returns>Null, or why it cannot be read.</returns>
internal delegate string? SchemaDecoder(ReadOnlySpan<byte> payload, Utf8JsonWriter json);

/// <summary>
/// One schema registry, with the schemas that it has given. Only its own answer that a schema does not exist makes an event
/// unreadable; any other failure is an outage, after which the event is read again.
/// </summary>
internal sealed class SchemaRegistry : IDisposable
{
    private const int SubjectNotFound = 40401;
    private const int VersionNotFound = 40402;
    private const int SchemaNotFound = 40403;
    private const int MaxReferences = 200;
    private const int MaxDecoders = 10_000;

    private static readonly TimeSpan s_failureLifetime = TimeSpan.FromSeconds(5);

    private readonly string _name;
    private readonly SecretScrubber _scrubber;
    private readonly CachedSchemaRegistryClient _client;
    private readonly ConcurrentDictionary<(int Id, RegistrySpec Reader), (SchemaDecoder Decoder, long? FailedAt)> _decoders = new();

    /// <summary>Reads a connection's settings; it connects when it is first used.</summary>
    /// <exception cref="EventHubException">They are missing or not valid.</exception>
    public SchemaRegistry(string name, IConfiguration configuration)
    {
        var config = RegistrySettings.Read(configuration, name);
        (_name, _scrubber) = (name, new SecretScrubber(configuration));
        try
        {
            _client = new CachedSchemaRegistryClient(config);
        }
        catch (Exception e)
        {
            throw new EventHubException($"The settings {RegistrySettings.Section}__{name}__* are not valid: {_scrubber.Scrub(e.Message)}");
        }
    }

    /// <summary>A version of a subject, or its latest.</summary>
    /// <exception cref="FormatException">There is none, or it cannot be parsed.</exception>
    /// <exception cref="EventHubException">The registry cannot be reached.</exception>
    public async Task<(int Version, IPayloadSchema Schema)> FindAsync(string subject, int? version, CancellationToken cancellationToken)
    {
        var found = await FetchAsync(subject, version, cancellationToken);
        return (found.Version, await ParseAsync(found.Schema, cancellationToken));
    }

    /// <summary>The decoder of the payloads of a schema.</summary>
    /// <exception cref="EventHubException">The registry cannot be reached, or has lost the reader's schema.</exception>
    public async ValueTask<SchemaDecoder> DecoderAsync(int id, RegistrySpec reader, CancellationToken cancellationToken)
    {
        var key = (id, reader);
        if (_decoders.TryGetValue(key, out var known) && (known.FailedAt is not { } at || Stopwatch.GetElapsedTime(at) < s_failureLifetime))
            return known.Decoder;
        if (_decoders.Count >= MaxDecoders)
            _decoders.Clear();
        var wanted = await ReaderAsync(reader, cancellationToken);
        try
        {
            var written = await ParseAsync(await WriterAsync(id, reader.Subject, cancellationToken), cancellationToken);
            return (_decoders[key] = (Decoder(id, written, written.ConverterTo(wanted, reader.Columns)), null)).Decoder;
        }
        catch (FormatException e)
        {
            var reason = $"the event has schema id {id}. {e.Message.TrimEnd('.')}";
            return (_decoders[key] = ((_, _) => reason, Stopwatch.GetTimestamp())).Decoder;
        }
    }

    /// <summary>Registers an Avro schema, unless the subject has it, and returns its id.</summary>
    /// <exception cref="EventHubException">The registry refuses it, or cannot be reached.</exception>
    public Task<int> RegisterAsync(string subject, string schema, CancellationToken cancellationToken) => AskAsync(
        () => _client.RegisterSchemaAsync(subject, new Schema(schema, SchemaType.Avro)), "It was not registered.", cancellationToken);

    /// <inheritdoc/>
    public void Dispose() => _client.Dispose();

    private static SchemaDecoder Decoder(int id, IPayloadSchema writer, PayloadConverter convert)
    {
        return (payload, json) =>
        {
            try
            {
                convert(payload, json);
                json.Flush();
                return null;
            }
            catch (FormatException e)
            {
                return $"the event is not valid {writer.Format} of schema id {id}: {e.Message}";
            }
        };
    }

    // Ids are unique only within the context of a subject. The id alone finds those of a producer with another subject name strategy.
    private async Task<Schema> WriterAsync(int id, string subject, CancellationToken cancellationToken)
    {
        var missing = $"The registry '{_name}' does not have it.";
        try
        {
            return await AskAsync(() => _client.GetSchemaBySubjectAndIdAsync(subject, id), missing, cancellationToken);
        }
        catch (FormatException) when (!subject.StartsWith(":.", StringComparison.Ordinal))
        {
            return await AskAsync(() => _client.GetSchemaAsync(id), missing, cancellationToken);
        }
    }

    private async Task<IPayloadSchema?> ReaderAsync(RegistrySpec reader, CancellationToken cancellationToken)
    {
        try
        {
            return reader.Version is null ? null : (await FindAsync(reader.Subject, reader.Version, cancellationToken)).Schema;
        }
        catch (FormatException e)
        {
            throw new EventHubException($"{e.Message} The stream was applied with that schema: restore it, or apply the stream again.");
        }
    }

    private Task<RegisteredSchema> FetchAsync(string subject, int? version, CancellationToken cancellationToken)
    {
        var missing = $"The schema registry '{_name}' has no {(version is null ? "" : $"version {version} of the ")}subject '{subject}'.";
        if (version is { } number)
            return AskAsync(
                () => _client.GetRegisteredSchemaAsync(subject, number, ignoreDeletedSchemas: false), missing, cancellationToken);
        _client.ClearLatestCaches();
        return AskAsync(
            () => _client.GetLatestSchemaAsync(subject), $"{missing} Set registry.subject, or specify 'columns'.", cancellationToken);
    }

    private async Task<IPayloadSchema> ParseAsync(Schema schema, CancellationToken cancellationToken)
    {
        var references = new List<ReferencedSchema>();
        if (schema.SchemaType != SchemaType.Json)
            await CollectAsync(schema, references, [], cancellationToken);
        try
        {
            return schema.SchemaType switch
            {
                SchemaType.Protobuf => new ProtobufPayloads(schema.SchemaString, references),
                SchemaType.Json => new JsonPayloads(schema.SchemaString),
                _ => new AvroPayloads(schema.SchemaString, references),
            };
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw new FormatException($"The {schema.SchemaType} schema cannot be parsed: {e.Message}", e);
        }
    }

    private async Task CollectAsync(
        Schema schema, List<ReferencedSchema> references, HashSet<string> seen, CancellationToken cancellationToken)
    {
        Nesting.EnsureStack();
        foreach (var reference in (schema.References ?? []).Where(reference => seen.Add(reference.Name)))
        {
            if (seen.Count > MaxReferences)
                throw new FormatException($"The schema has more than {MaxReferences} references.");
            var found = await FetchAsync(reference.Subject, reference.Version < 0 ? null : reference.Version, cancellationToken);
            await CollectAsync(found.Schema, references, seen, cancellationToken);
            references.Add(new ReferencedSchema(reference.Name, found.SchemaString));
        }
    }

    private async Task<T> AskAsync<T>(Func<Task<T>> ask, string missing, CancellationToken cancellationToken)
    {
        try
        {
            return await ask().WaitAsync(cancellationToken) ?? throw new InvalidDataException("Its answer is empty.");
        }
        catch (SchemaRegistryException e) when (e.ErrorCode is SubjectNotFound or VersionNotFound or SchemaNotFound)
        {
            throw new FormatException(missing, e);
        }
        catch (SchemaRegistryException e) when (e.Status is HttpStatusCode.Conflict or HttpStatusCode.UnprocessableContent)
        {
            throw new EventHubException(
                $"The schema registry '{_name}' refuses the schema of the query's result: {_scrubber.Scrub(e.Message).TrimEnd('.')}. "
                + "Restore the result's columns, or change the subject's compatibility.");
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            throw new EventHubException(
                $"The schema registry '{_name}' cannot be reached: {_scrubber.Scrub(e.Message).TrimEnd('.')}. "
                + $"Check the registry and the settings {RegistrySettings.Section}__{_name}__*.");
        }
    }
}
